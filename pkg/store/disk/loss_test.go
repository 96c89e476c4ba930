package disk

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"zeph/internal/disk/blockio"
	"zeph/pkg/store"
)

// killed returns a copy of the store's directory in the state that a kill of the process would leave it in now.
func killed(t *testing.T, s *Store) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(s.dir)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// fault changes the files of a stopped store.
type fault func(dir string) error

func rewrite(name string, change func(b []byte) []byte) fault {
	return func(dir string) error {
		b, err := os.ReadFile(filepath.Join(dir, name))
		return errors.Join(err, os.WriteFile(filepath.Join(dir, name), change(b), 0o600))
	}
}

func flipAt(name string, at int) fault {
	return rewrite(name, func(b []byte) []byte { b[at] ^= 4; return b })
}

func zeroFrom(name string, at int) fault {
	return rewrite(name, func(b []byte) []byte { clear(b[at:]); return b })
}

func cutAt(name string, at int) fault { return rewrite(name, func(b []byte) []byte { return b[:at] }) }

func remove(name string) fault {
	return func(dir string) error { return os.RemoveAll(filepath.Join(dir, name)) }
}

func both(a, b fault) fault { return func(dir string) error { return errors.Join(a(dir), b(dir)) } }

// powerFailure simulates a power failure by zeroing the part of the state file that is never synced.
var powerFailure = zeroFrom(stateName, durableAt)

const page = blockio.Align

// with20Batches returns a store whose journal has batches 1 to 16 in segment 1 and batches 17 to 20 in segment 2, one
// page each. Each batch stores its batch number in a test object.
func with20Batches(t *testing.T) *Store {
	t.Helper()
	dir := t.TempDir()
	_, err := Mkfs(dir, testIdentity)
	must(t, err, cutAt("journal/1", 16*page)(dir), cutAt("journal/2", 16*page)(dir))
	s := reopen(t, dir, Config{freeSpace: func(string) (uint64, error) { return 1 << 30, nil }})
	for n := 1; n <= 20; n++ {
		writeNumber(t, s, n)
	}
	return s
}

func writeNumber(t *testing.T, s *Store, n int) {
	t.Helper()
	do(t, s, func(t *store.Txn) { t.SetAttr(store.Key{Name: "n"}, "n", []byte(strconv.Itoa(n))) })
}

// expectOpens opens the store, checks the batch number stored in the test object and the count of unclean stops, and
// closes the store.
func expectOpens(t *testing.T, dir string, number int, stops uint64) {
	t.Helper()
	s := reopen(t, dir, Config{})
	got := 0
	if attrs, _, err := s.Attrs(store.Key{Name: "n"}); err == nil {
		got, _ = strconv.Atoi(string(attrs[0].Value))
	}
	if counted := s.Stats().UncleanStops; got != number || counted != stops {
		t.Errorf("number %d after %d unclean stops, want %d after %d", got, counted, number, stops)
	}
	must(t, s.Close())
}

// TestJournalLoss corrupts the journal of a killed store. The store must report each loss, and keep all older writes
// once the loss is accepted.
func TestJournalLoss(t *testing.T) {
	t.Parallel()
	s := with20Batches(t)
	first, err := os.ReadFile(filepath.Join(s.dir, "journal/1"))
	must(t, err)
	for _, tt := range []struct {
		name  string
		fault fault
		text  string
		kept  int
		tail  bool
	}{
		{"bit in the last batch", flipAt("journal/2", 3*page+50), "journal/2 is corrupt: batch 20 is lost", 19, true},
		{"zeroed tail", zeroFrom("journal/2", page), "journal/2 is corrupt: batches 18 to 20 are lost", 17, true},
		{"zeroed journal", both(zeroFrom("journal/1", 0), zeroFrom("journal/2", 0)), "batches 1 to 20 are lost", 0, true},
		{"bit in the middle", flipAt("journal/1", 4*page+50), "journal/1 is corrupt: batches 5 to 20 are lost", 4, false},
		{"older segment deleted", remove("journal/1"), "journal/1 is missing: batches 1 to 20 are lost", 0, false},
		{"directory deleted", remove("journal"), "journal is missing or empty", 0, false},
		{"deleted", both(powerFailure, remove("journal/2")), "journal/2 is missing: batch 17 is lost", 16, false},
		{"truncated", both(powerFailure, cutAt("journal/2", 2*page)), "to 8192 bytes: batches from 19 on may be lost", 18, false},
		{"replaced", both(powerFailure, rewrite("journal/2", func([]byte) []byte { return first })), "no longer starts with batch 17", 16, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := killed(t, s)
			must(t, tt.fault(dir))
			for range 2 { // open twice, because a failed start must not destroy the evidence of the loss
				_, err := Open(dir, Config{})
				loss := (*LossError)(nil)
				if !errors.As(err, &loss) || !strings.Contains(err.Error(), tt.text) || loss.LikeTornWrite() != tt.tail {
					t.Fatalf("want a loss with %q and tail %v, got: %v", tt.text, tt.tail, err)
				}
			}
			if loss, err := AcceptLoss(dir, Config{}); loss == nil || err != nil {
				t.Fatalf("accepted %v: %v", loss, err)
			}
			expectOpens(t, dir, tt.kept, 1)
			again := reopen(t, dir, Config{})
			writeNumber(t, again, 100)
			expectOpens(t, killed(t, again), 100, 2)
		})
	}
}

// TestHarmlessFaults checks that a store opens after faults that lose no batch.
func TestHarmlessFaults(t *testing.T) {
	t.Parallel()
	s := with20Batches(t)
	swap := func(dir string) error {
		a, b := filepath.Join(dir, "journal/1"), filepath.Join(dir, "journal/2")
		return errors.Join(os.Rename(a, a+"0"), os.Rename(b, a), os.Rename(a+"0", b))
	}
	try := func(stops uint64, faults map[string]fault) {
		for name, fault := range faults {
			t.Run(name, func(t *testing.T) {
				dir := killed(t, s)
				must(t, fault(dir))
				expectOpens(t, dir, 20, stops)
				if files, err := os.ReadDir(filepath.Join(dir, journalName)); err != nil || len(files) < 2 {
					t.Errorf("segments: %v, %v", files, err)
				}
			})
		}
	}
	try(1, map[string]fault{
		"spare segment deleted": remove("journal/3"),
		"unused end truncated":  cutAt("journal/2", 5*page),
		"names swapped":         swap,
		"state deleted":         remove(stateName),
	})
	must(t, s.Close())
	try(0, map[string]fault{
		"closed, directory deleted": remove("journal"),
		"closed, segment emptied":   cutAt("journal/2", 0),
		"closed, first state bad":   flipAt(stateName, 9),
		"closed, second state bad":  flipAt(stateName, page+9),
	})
	s = reopen(t, s.dir, Config{})
	writeNumber(t, s, 20)
	try(1, map[string]fault{
		"covered segment deleted": remove("journal/1"),
		"covered batch corrupt":   flipAt("journal/2", 50),
	})
}

// TestUncleanStops checks that every unclean shutdown is detected, and that their count never decreases.
func TestUncleanStops(t *testing.T) {
	t.Parallel()
	idle := killed(t, openNew(t, t.TempDir(), Config{}))
	if in, err := look(t, killed(t, reopen(t, idle, Config{}))).Inspect(); err != nil || !in.Unclean || in.Stops != 2 {
		t.Errorf("killed twice without a write: %+v, %v", in, err)
	}

	dir := killed(t, with20Batches(t))
	must(t, both(powerFailure, flipAt("journal/2", 3*page+50))(dir)) // indistinguishable from a torn write
	s := reopen(t, dir, Config{})
	if text := fmt.Sprint(s.Warnings()); !strings.Contains(text, "discarded the incomplete batch 20") {
		t.Errorf("warnings: %s", text)
	}
	must(t, s.Close())
	expectOpens(t, dir, 19, 1)
	_, err := Compact(t.Context(), dir, func(string, uint64, uint64) {})
	loss, acceptErr := AcceptLoss(dir, Config{})
	if must(t, err, acceptErr); loss != nil {
		t.Errorf("accepted %v", loss)
	}
	expectOpens(t, dir, 19, 1)
	must(t, zeroFrom(stateName, 0)(dir))
	expectOpens(t, dir, 19, 2)
}

// TestStoreWithoutState opens directories that have no state file, as written by release 0.2.
func TestStoreWithoutState(t *testing.T) {
	t.Parallel()
	asOld := func(s *Store, faults ...fault) string {
		dir := killed(t, s)
		must(t, remove(stateName)(dir))
		deleteRow(t, dir, bucketSelf, stopsKey)
		deleteRow(t, dir, bucketSelf, startedKey)
		for _, fault := range faults {
			must(t, fault(dir))
		}
		return dir
	}
	s := with20Batches(t)
	expectOpens(t, asOld(s), 20, 1)
	must(t, s.Close())
	expectOpens(t, asOld(s), 20, 0)

	closed, err := os.ReadFile(filepath.Join(s.dir, stateName))
	must(t, err)
	s = reopen(t, s.dir, Config{})
	writeNumber(t, s, 21)
	for _, at := range []int{0, 8, 16, 50} { // magic, number, id and body of the only batch since the checkpoint
		expectOpens(t, asOld(s, flipAt("journal/2", 4*page+at)), 20, 1)
	}
	// Simulate release 0.2 being killed after it opened a cleanly stopped store. That release does not update the state
	// file, so the file still records the clean stop.
	between := killed(t, s)
	must(t, rewrite(stateName, func([]byte) []byte { return closed })(between))
	expectOpens(t, between, 21, 1)
}

// afterCommit calls a function after each index commit.
type afterCommit func()

func (afterCommit) Wrote(string, int64, []byte) {}
func (afterCommit) Resized(string, int64)       {}
func (afterCommit) Synced(string)               {}
func (afterCommit) Committing(string)           {}
func (f afterCommit) Committed(string)          { f() }

// TestLossBehindCheckpoint loses a journal batch after an interrupted checkpoint has written part of its changes.
func TestLossBehindCheckpoint(t *testing.T) {
	t.Parallel()
	s := with20Batches(t)
	var dir string
	s.cfg.sliceRows, s.cfg.recorder = 2, afterCommit(func() {
		if dir == "" {
			dir = killed(t, s)
		}
	})
	do(t, s, func(t *store.Txn) { t.Write(store.Key{Name: "a"}, 0, bytes.Repeat([]byte("a"), 10)) })
	must(t, s.Close())
	must(t, both(powerFailure, zeroFrom("journal/2", 4*page))(dir))
	_, err := Open(dir, Config{})
	if loss := (*LossError)(nil); !errors.As(err, &loss) || !loss.Partial || loss.LikeTornWrite() {
		t.Errorf("got %v", err)
	}
}

// TestOverwrittenByLostBatch loses a journal batch whose blocks are already in the block file. The OSD's metadata
// objects must stay readable, because the OSD cannot start without them. For a client's object, the new data must not
// be returned as if it were the older version.
func TestOverwrittenByLostBatch(t *testing.T) {
	t.Parallel()
	s, own := openNew(t, t.TempDir(), Config{}), store.Key{Name: "super"}
	do(t, s, func(t *store.Txn) {
		t.MakePG(pgOne, 1)
		t.WriteFull(own, []byte("old"))
		t.WriteFull(keyA, []byte("old"))
	})
	must(t, s.Close())
	s = reopen(t, s.dir, Config{})
	do(t, s, func(t *store.Txn) { t.WriteFull(own, []byte("lost")); t.WriteFull(keyA, []byte("lost")) })
	dir := killed(t, s)
	must(t, remove(journalName)(dir))
	_, err := AcceptLoss(dir, Config{})
	must(t, err)
	s = reopen(t, dir, Config{})
	if got, _, err := s.Read(nil, own, 0, 10); err != nil || string(got) != "old" {
		t.Errorf("the OSD's own object: %q, %v", got, err)
	}
	if got, _, err := s.Read(nil, keyA, 0, 10); !isCorruption(err) {
		t.Errorf("a client's object: %q, %v", got, err)
	}
}
