package disk

import (
	"sync/atomic"
	"time"

	"zeph/pkg/store"
)

// meter counts the committer's work for Stats. Any goroutine may read it.
type meter struct {
	txns        atomic.Uint64
	batches     atomic.Uint64
	syncing     atomic.Int64 // total time spent making batches durable, in nanoseconds
	longest     atomic.Int64 // longest time spent on one batch
	checkpoints atomic.Uint64
	journal     atomic.Int64 // size of the journal in bytes; see journal.Bytes
}

// synced records that a batch became durable.
func (m *meter) synced(took time.Duration, journal int64) {
	m.batches.Add(1)
	m.syncing.Add(int64(took))
	m.longest.Store(max(m.longest.Load(), int64(took))) // no race, because there is only one writer
	m.journal.Store(journal)
}

// checkpointed records that a checkpoint is complete.
func (m *meter) checkpointed(journal int64) {
	m.checkpoints.Add(1)
	m.journal.Store(journal)
}

// read copies the counters into st.
func (m *meter) read(st *store.Stats) {
	st.Batches, st.Checkpoints, st.Journal = m.batches.Load(), m.checkpoints.Load(), uint64(m.journal.Load())
	st.SyncTime, st.LongestSync = time.Duration(m.syncing.Load()), time.Duration(m.longest.Load())
}
