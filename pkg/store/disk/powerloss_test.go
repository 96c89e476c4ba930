package disk

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"zeph/internal/disk/blockio/powerloss"
	"zeph/internal/test/testenv"
	"zeph/pkg/store"
)

// crashesEnv sets how often TestPowerLoss cuts the power:
//
//	ZEPH_TEST_CRASHES=5000 go test -run TestPowerLoss -timeout 1h ./pkg/store/disk
const crashesEnv = "ZEPH_TEST_CRASHES"

// TestPowerLoss cuts the power at random moments while a store writes, and in some cases again during the next open.
// The store must then have a prefix of the transactions, including every acknowledged one. Checkpoints are small and
// frequent.
func TestPowerLoss(t *testing.T) {
	t.Parallel()
	placed := soakWorkload("short writes to new blocks", shortTxn)
	placed.longRun = 2
	for _, work := range []workload{soakWorkload("all writes", soakTxn), soakWorkload("short writes", shortTxn), placed} {
		t.Run(work.name, func(t *testing.T) { cutPower(t, work, crashCount(t)/2) })
	}
}

func crashCount(t *testing.T) int {
	crashes := testenv.Size(t, 4, 30)
	if text := os.Getenv(crashesEnv); text != "" {
		var err error
		if crashes, err = strconv.Atoi(text); err != nil {
			t.Fatalf("%s=%s: %v", crashesEnv, text, err)
		}
	}
	return crashes
}

// workload is a named sequence of transactions; txn generates the nth one.
type workload struct {
	name string
	txn  func(n uint64) *store.Txn
	// check verifies that the store holds a prefix of the transaction sequence that extends at least to transaction
	// acked, and returns the prefix's length.
	check   func(t *testing.T, s *Store, acked uint64) uint64
	longRun uint64 // see Config
}

// soakWorkload returns a workload that is checked against a soakModel.
func soakWorkload(name string, txn func(n uint64) *store.Txn) workload {
	return workload{name: name, txn: txn, check: func(t *testing.T, s *Store, acked uint64) uint64 {
		t.Helper()
		return (&soakModel{txn: txn, objects: make([]soakObject, soakObjects)}).check(t, s, acked)
	}}
}

// shortTxn is like soakTxn, but its writes are short enough to go through the journal, so only checkpoints sync the
// block file.
func shortTxn(n uint64) *store.Txn {
	t := soakTxn(n)
	for i := range t.Ops {
		if op := &t.Ops[i]; op.Kind == store.OpWrite || op.Kind == store.OpWriteFull {
			op.Data = op.Data[:min(len(op.Data), 5*store.BlockSize)]
		}
	}
	return t
}

func cutPower(t *testing.T, work workload, crashes int) {
	dir := filepath.Join(t.TempDir(), "osd.3")
	s := openNew(t, dir, Config{})
	do(t, s, func(txn *store.Txn) { txn.MakePG(pgOne, 1) })
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	recording := recordRun(t, dir, work, 250)
	draw := rand.New(rand.NewPCG(uint64(crashes), 1))
	for range crashes {
		at := recording.first + draw.IntN(recording.Len()-recording.first+1)
		left := t.TempDir()
		acked, err := recording.Leave(left, at, draw)
		if err != nil {
			t.Fatal(err)
		}
		if draw.IntN(3) != 0 { // the power fails again while the store recovers and writes a little more
			second := recordRun(t, left, work, 20)
			left = t.TempDir()
			again, err := second.Leave(left, second.first+draw.IntN(second.Len()-second.first+1), draw)
			if err != nil {
				t.Fatal(err)
			}
			acked = max(acked, again)
		}
		checkLeft(t, work, left, acked, at)
	}
	// Drop all unsynced writes right after each checkpoint commit. This shows whether the blocks were durable before
	// the index entries that refer to them.
	commits := recording.Commits()
	for i := len(commits) - 1; i > 0 && commits[i] > recording.first; i -= max(1, len(commits)/testenv.Size(t, 2, 10)) {
		left := t.TempDir()
		acked, err := recording.Leave(left, commits[i], nil)
		if err != nil {
			t.Fatal(err)
		}
		checkLeft(t, work, left, acked, commits[i])
	}
}

// checkLeft verifies, and then removes, the directory left by a power failure after the given I/O event. acked is the
// last transaction acknowledged before the failure.
func checkLeft(t *testing.T, work workload, left string, acked uint64, event int) {
	t.Helper()
	s := reopen(t, left, Config{})
	last := work.check(t, s, acked)
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	if t.Failed() {
		t.Fatalf("event %d: %d was acknowledged, the store is at %d", event, acked, last)
	}
	if err := os.RemoveAll(left); err != nil {
		t.Fatal(err)
	}
}

// recorded is a recording of a store's I/O. Everything up to the event with index first is known to be durable.
type recorded struct {
	*powerloss.Recording
	first int
}

// recordRun opens a store, applies the next n transactions, several at a time, and closes it. The store is small, so
// that it soon reuses freed blocks.
func recordRun(t *testing.T, dir string, work workload, n int) recorded {
	t.Helper()
	r := recorded{Recording: powerloss.New(dir)}
	if err := r.Begin(dbName); err != nil {
		t.Fatal(err)
	}
	r.first = r.Len()
	s := reopen(t, dir, Config{
		Size: 32 << 20, recorder: r, dirtyLimit: 100 << 10, sliceRows: 50, eagerBytes: 1, mostPurged: 1, closePurge: -1,
		longRun: work.longRun,
	})
	last, err := soakLast(s)
	if err != nil {
		t.Fatal(err)
	}
	slots := make(chan struct{}, 4)
	for next := last + 1; next <= last+uint64(n); next++ {
		slots <- struct{}{}
		err := s.Submit(work.txn(next), func(err error) {
			if err != nil {
				t.Errorf("transaction %d: %v", next, err)
			}
			r.Mark(next)
			<-slots
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return r
}
