package disk

import (
	"testing"

	"zeph/pkg/store"
)

// TestMeter checks the operator metrics before and after a checkpoint.
func TestMeter(t *testing.T) {
	s := openNew(t, t.TempDir(), Config{dirtyLimit: 64 << 10})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	st := s.Stats()
	if st.Batches != 1 || st.Checkpoints != 0 || st.Journal == 0 || st.SyncTime <= 0 || st.LongestSync != st.SyncTime {
		t.Errorf("after one batch: %+v", st)
	}
	for n := uint64(1); s.Stats().Checkpoints == 0; n++ {
		do(t, s, func(t *store.Txn) { benchTxn(t, n, make([]byte, 4096)) })
	}
	if last := s.Stats(); last.Batches != last.Txns || last.LongestSync >= last.SyncTime {
		t.Errorf("after a checkpoint: %+v", last)
	}
}
