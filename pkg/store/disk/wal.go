package disk

import (
	"errors"
	"path/filepath"

	"zeph/pkg/store"
	"zeph/pkg/store/disk/internal/journal"
)

// wal is the write-ahead log: the journal, and the state file that records where the journal ends and whether it was
// closed cleanly. After Open, only the committer changes it.
type wal struct {
	*env
	views *views
	index *indexDB // holds a backup of the state

	journal      *journal.Journal
	state        *stateFile
	uncleanStops uint64   // see store.Stats; constant after Open
	warnings     []string // problems that Open recovered from; see Store.Warnings
}

// open opens the journal, and calls replay for each batch that has not been checkpointed to the index yet.
func (w *wal) open(readOnly bool, replay func(body []byte) error) error {
	id, err := w.views.shown.number(journalKey)
	if err != nil {
		return err
	}
	covered, err := w.views.shown.number(checkpointKey)
	if err != nil {
		return err
	}
	if w.state, err = readState(w.dir, id, w.cfg.recorder); err != nil {
		return err
	}
	cfg := w.cfg.journal(id)
	cfg.ReadOnly, cfg.AcceptLoss, cfg.Known = readOnly, w.cfg.acceptLoss, w.knownJournal(covered)
	cfg.HasSpace = func(n int64) bool { return w.blocks.disk() >= 2*w.blocks.kept()+uint64(n)/store.BlockSize }
	w.journal, err = journal.Open(filepath.Join(w.dir, journalName), cfg, covered, replay)
	if loss := (*journal.LossError)(nil); errors.As(err, &loss) {
		return w.lossError(loss)
	}
	return err
}

// started returns the newest batch that a checkpoint has started to write, or 0. Release 0.2 does not record it.
func (w *wal) started() uint64 {
	n, _ := w.views.shown.number(startedKey)
	return n
}

func (w *wal) lossError(loss *journal.LossError) *LossError {
	return &LossError{Dir: w.dir, Journal: loss, Partial: w.started() >= loss.First}
}

// knownJournal collects what the state file and the index record about the journal.
func (w *wal) knownJournal(covered uint64) journal.Known {
	st := w.state
	known := journal.Known{Durable: max(st.Durable, w.started())}
	if covered <= max(st.Covered, w.started()) {
		// The index has no checkpoint newer than the recorded ones, so Segments and Closed are up to date. A newer
		// checkpoint would mean that release 0.2, which does not update the state file, has used the store since the
		// state was saved.
		known.Segments, known.Closed = st.Segments[:st.Count], st.Closed
	}
	return known
}

// saveState durably records where the journal currently ends.
func (w *wal) saveState(closed bool) error {
	st := state{
		UncleanStops: w.uncleanStops, Covered: w.state.Covered, Durable: w.journal.Last(), Closed: closed, Torn: w.journal.Torn(),
	}
	inUse := w.journal.InUse()
	st.Count = uint8(copy(st.Segments[:], inUse[max(0, len(inUse)-len(st.Segments)):]))
	return w.state.save(st)
}

// noteDurable records in the state file that the newest batch is durable, before the batch is acknowledged. The file is
// synced only for the first batch of a segment. A full copy-on-write file system may reject the update, which is
// harmless, because the previously recorded batch number is still a valid lower bound.
func (w *wal) noteDurable() (err error) {
	if w.journal.StartedSegment() {
		err = w.saveState(false)
	} else {
		err = w.state.advance(w.journal.Last())
	}
	if err != nil && isRejected(err) {
		return nil
	}
	return err
}
