package disk

import (
	"zeph/pkg/store"
)

// staged tracks a transaction's large payloads, which are written to free blocks while the transaction is queued.
// Several transactions can be staged concurrently. A nil *staged means that there are no large payloads.
type staged struct {
	ready  chan struct{}   // closed when everything is written
	pieces map[int][]piece // written block runs, keyed by operation index
	err    error
}

// stagers is the maximum number of transactions staged concurrently.
const stagers = 4

// stageLong starts writing a transaction's large payloads. It returns nil if there are none.
func (s *Store) stageLong(t *store.Txn) *staged {
	if !hasLong(t) {
		return nil
	}
	st := &staged{ready: make(chan struct{}), pieces: make(map[int][]piece)}
	go func() {
		s.staging <- struct{}{}
		st.err = st.write(s.blocks, t)
		<-s.staging
		close(st.ready)
		s.wakeCommitter()
	}()
	return st
}

func hasLong(t *store.Txn) bool {
	for i := range t.Ops {
		if _, end := longPart(&t.Ops[i]); end > 0 {
			return true
		}
	}
	return false
}

// longPart returns the range of blocks that an operation writes directly to free space, bypassing the journal.
func longPart(op *store.Op) (first, end uint64) {
	if op.Kind == store.OpWrite || op.Kind == store.OpWriteFull {
		return wholeBlocks(op.Off, uint64(len(op.Data)))
	}
	return 0, 0
}

func (st *staged) write(blocks *blockFile, t *store.Txn) error {
	for i := range t.Ops {
		op := &t.Ops[i]
		first, end := longPart(op)
		if end == 0 {
			continue
		}
		data := op.Data[first*store.BlockSize-op.Off : end*store.BlockSize-op.Off]
		pieces, err := blocks.place(objectSeed(objectKey(op.Key)), first, data, blocks.allocate)
		if err != nil {
			blocks.giveBack(st.all())
			clear(st.pieces)
			return err
		}
		st.pieces[i] = pieces
	}
	return nil
}

// wait blocks until all of the payloads are written.
func (st *staged) wait() {
	if st != nil {
		<-st.ready
	}
}

func (st *staged) isReady() bool {
	if st == nil {
		return true
	}
	select {
	case <-st.ready:
		return true
	default:
		return false
	}
}

// failure returns the staging error, or nil.
func (st *staged) failure() error {
	if st == nil {
		return nil
	}
	return st.err
}

// of returns the block runs that were staged for operation i.
func (st *staged) of(i int) []piece {
	if st == nil {
		return nil
	}
	return st.pieces[i]
}

// all returns the block runs that were staged for all operations.
func (st *staged) all() (pieces []piece) {
	if st != nil {
		for _, p := range st.pieces {
			pieces = append(pieces, p...)
		}
	}
	return pieces
}
