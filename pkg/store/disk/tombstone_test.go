package disk

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"zeph/internal/disk/boltmeta"
	"zeph/pkg/store"
	"zeph/pkg/store/internal/storetest"
)

// slowPurge configures a store to use a tombstone for nearly every range deletion, and to purge only one entry per
// batch.
var slowPurge = Config{eagerBytes: 1, mostPurged: 1, closePurge: -1, dirtyLimit: 8 << 10}

func TestContractWithTombstones(t *testing.T) {
	t.Parallel()
	storetest.Random(t, subjects(slowPurge), 3, 60)
}

func omapKey(i int) string { return fmt.Sprintf("%08d", i) }

// fillOmap sets n entries in an object's omap.
func fillOmap(t testing.TB, s *Store, k store.Key, n int) {
	t.Helper()
	for first := 0; first < n; first += 10_000 {
		var rows []store.Row
		for i := first; i < min(n, first+10_000); i++ {
			rows = append(rows, store.Row{Key: omapKey(i), Value: make([]byte, 40)})
		}
		do(t, s, func(t *store.Txn) { t.SetOmap(k, rows...) })
	}
}

// omapKeys lists an object's omap, and checks the count in its record.
func omapKeys(t *testing.T, s *Store, k store.Key) (keys []string) {
	t.Helper()
	for from, more := "", true; more; {
		rows, hasMore, err := s.Omap(k, from, "", 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range rows {
			keys, from = append(keys, r.Key), store.AfterRow(r.Key)
		}
		more = hasMore
	}
	if info, err := s.Stat(k); err != nil || info.OmapRows != uint64(len(keys)) {
		t.Errorf("%d entries are listed, but the record has %+v, %v", len(keys), info, err)
	}
	return keys
}

// waitPurged waits until no tombstone is left and no checkpoint is running.
func waitPurged(t testing.TB, s *Store) {
	t.Helper()
	for ; ; time.Sleep(time.Millisecond) {
		s.committing.Lock()
		done := s.views.tombstones.isEmpty() && s.checkpoints.running == nil
		s.committing.Unlock()
		if err := s.alive(); err != nil {
			t.Fatal(err)
		}
		if done {
			return
		}
	}
}

// TestLargeRemovalIsSliced removes a large omap with each kind of removal operation, and recreates the object in the
// next transaction.
func TestLargeRemovalIsSliced(t *testing.T) {
	const entries = 20_000
	for name, remove := range map[string]func(*store.Txn){
		"remove":  func(t *store.Txn) { t.Remove(keyA) },
		"replace": func(t *store.Txn) { t.Remove(keyA); t.Touch(keyA) },
		"clear":   func(t *store.Txn) { t.DeleteOmap(keyA, "", "") },
		"range":   func(t *store.Txn) { t.DeleteOmap(keyA, "0", "1") },
		"pg":      func(t *store.Txn) { t.RemovePG(pgOne, 64) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, cfg := t.TempDir(), Config{dirtyLimit: 1 << 20}
			s := openNew(t, dir, cfg)
			do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
			fillOmap(t, s, keyA, entries)
			waitPurged(t, s)
			full := s.Stats().Used

			do(t, s, remove)
			do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.SetOmap(keyA, store.Row{Key: omapKey(entries - 2)}) })
			check := func() {
				t.Helper()
				if keys := omapKeys(t, s, keyA); !slices.Equal(keys, []string{omapKey(entries - 2)}) {
					t.Errorf("the new object has %d entries", len(keys))
				}
				fsckClean(t, s)
			}
			check()
			waitPurged(t, s)
			if st := s.Stats(); st.Batches < entries/2000 {
				t.Errorf("only %d batches", st.Batches)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = reopen(t, dir, cfg)
			check()
			if used := s.Stats().Used; used > full/10 {
				t.Errorf("%d of %d bytes are still in use", used, full)
			}
		})
	}
}

// TestTombstonesSplitAndMerge interleaves range deletions, writes into deleted ranges, and restarts.
func TestTombstonesSplitAndMerge(t *testing.T) {
	t.Parallel()
	const entries = 400
	dir, r, want := t.TempDir(), rand.New(rand.NewPCG(1, 2)), map[string]bool{}
	s := openNew(t, dir, slowPurge)
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.Touch(keyA) })
	for step := range 150 {
		do(t, s, func(t *store.Txn) {
			for range 3 {
				first, stride := r.IntN(entries), r.IntN(4)
				end := first + 1 + r.IntN(entries/3)
				if stride == 0 {
					t.DeleteOmap(keyA, omapKey(first), omapKey(end))
					maps.DeleteFunc(want, func(k string, _ bool) bool { return k >= omapKey(first) && k < omapKey(end) })
					continue
				}
				for i := first; i < end; i += stride * stride * stride {
					t.SetOmap(keyA, store.Row{Key: omapKey(i)})
					want[omapKey(i)] = true
				}
			}
		})
		switch step % 30 {
		case 10:
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = reopen(t, dir, slowPurge)
		case 29:
			waitPurged(t, s)
		}
		if got := omapKeys(t, s, keyA); !slices.Equal(got, slices.Sorted(maps.Keys(want))) {
			t.Fatalf("step %d: %d entries, expected %d", step, len(got), len(want))
		}
	}
	fsckClean(t, s)
}

func TestCloseFinishesPurge(t *testing.T) {
	t.Parallel()
	s := openNew(t, t.TempDir(), Config{eagerBytes: 1, mostPurged: 1, closePurge: time.Hour})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	fillOmap(t, s, keyA, 20)
	do(t, s, func(t *store.Txn) { t.Remove(keyA) })
	if err := s.Close(); err != nil || !s.views.tombstones.isEmpty() {
		t.Errorf("%d tombstones are left, %v", s.views.tombstones.byEnd.Len(), err)
	}
}

func TestCorruptTombstoneIsRejected(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	s.committing.Lock()
	s.views.working.set(row{bucketPGs[0], tombstone{bucketOmap[0], nil, []byte("z")}.key(), []byte("has no valid hash")})
	s.views.show()
	s.committing.Unlock()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir, Config{}); !errors.Is(err, boltmeta.ErrDamaged) {
		t.Errorf("open: %v", err)
	}
}

// BenchmarkRemovePG reports the longest wait of a small write while a PG is removed and purged.
func BenchmarkRemovePG(b *testing.B) {
	for _, objects := range []int{1, 10} {
		b.Run(fmt.Sprint(objects, "x500000 omap entries"), func(b *testing.B) {
			longest := time.Duration(0)
			for b.Loop() {
				b.StopTimer()
				s := openNew(b, b.TempDir(), Config{})
				do(b, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
				for i := range objects {
					fillOmap(b, s, store.Key{Pool: 1, Hash: uint32(i), Name: "index"}, 500_000)
				}
				waitPurged(b, s)
				b.StartTimer()
				write := func(t *store.Txn) { t.RemovePG(pgOne, 64) }
				for purging := true; purging; write = func(t *store.Txn) { t.WriteFull(store.Key{Name: "other"}, zeros[:100]) } {
					started := time.Now()
					do(b, s, write)
					longest = max(longest, time.Since(started))
					s.views.mu.Lock()
					purging = !s.views.shown.tombstones.isEmpty()
					s.views.mu.Unlock()
				}
			}
			b.ReportMetric(float64(longest.Milliseconds()), "longest-ms")
		})
	}
}
