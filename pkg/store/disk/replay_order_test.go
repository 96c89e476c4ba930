package disk

import (
	"bytes"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"zeph/pkg/store"
)

// expectData checks an object's data and closes the store.
func expectData(t *testing.T, s *Store, k store.Key, want []byte) {
	t.Helper()
	if got, _, err := s.Read(nil, k, 0, uint64(len(want))); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s does not have the expected data (error: %v)", k.Name, err)
	}
	must(t, s.Close())
}

// onBlockWrite calls a function for each write to the block file.
type onBlockWrite struct {
	afterCommit
	call func()
}

func (r onBlockWrite) Wrote(name string, _ int64, _ []byte) {
	if filepath.Base(name) == blockName {
		r.call()
	}
}

// TestSmallBlocksFollowTheJournal kills a store when it starts to overwrite a block in place. The journal must already
// hold the new data, so that a replay can repair a torn write.
func TestSmallBlocksFollowTheJournal(t *testing.T) {
	t.Parallel()
	dir, crashed, cfg := t.TempDir(), t.TempDir(), byHand
	var armed atomic.Bool
	cfg.recorder = onBlockWrite{func() {}, func() {
		if armed.Swap(false) {
			if err := os.CopyFS(crashed, os.DirFS(dir)); err != nil {
				t.Error(err)
			}
		}
	}}
	s := openWithObjects(t, dir, cfg, 0)
	k, data := benchKey(0), noise(store.BlockSize, 2)
	do(t, s, func(t *store.Txn) { t.Write(k, 0, noise(store.BlockSize, 1)) })
	armed.Store(true)
	do(t, s, func(t *store.Txn) { t.Write(k, 0, data) })
	must(t, s.Close())
	expectData(t, reopen(t, crashed, byHand), k, data)
}

// TestReplayedBlocksAreNotReused replays a small write to an object that has since been removed. Its block looks free,
// but a second replay would overwrite whatever is stored there in the meantime.
func TestReplayedBlocksAreNotReused(t *testing.T) {
	t.Parallel()
	dir, cfg := t.TempDir(), Config{reviewEvery: time.Hour} // Set no size limit, so that nothing triggers a checkpoint.
	s := openWithObjects(t, dir, cfg, 0)
	do(t, s, func(t *store.Txn) { t.Write(benchKey(0), 0, noise(store.BlockSize, 1)) })
	do(t, s, func(t *store.Txn) { t.Remove(benchKey(0)) })
	s = reopen(t, killed(t, s), cfg)
	data := noise(1<<20, 2) // too large to go through the journal
	do(t, s, func(t *store.Txn) { t.Write(benchKey(1), 0, data) })
	expectData(t, reopen(t, killed(t, s), cfg), benchKey(1), data)
}
