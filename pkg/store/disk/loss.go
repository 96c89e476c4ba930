package disk

import (
	"errors"
	"fmt"
	"path/filepath"

	"zeph/pkg/store"
	"zeph/pkg/store/journal"
)

// LossError reports that the journal has, or may have, lost durable transactions. The store cannot be opened until
// AcceptLoss is called. The error wraps a *journal.LossError.
type LossError struct {
	Dir     string
	Journal *journal.LossError
	Partial bool // an interrupted checkpoint has written parts of the lost transactions to the index
}

// Error describes the file, the loss and what the operator can do next.
func (e *LossError) Error() string {
	return fmt.Sprintf("%v; %s; otherwise continue without the lost writes: zeph-osd store accept-loss --data %s",
		e.Journal, replaceAdvice, e.Dir)
}

// Unwrap returns the journal's error.
func (e *LossError) Unwrap() error { return e.Journal }

// LikeTornWrite reports whether only the end of the journal is unreadable. What remains is then a consistent earlier
// state, just as after a power failure.
func (e *LossError) LikeTornWrite() bool { return e.Journal.Tail && !e.Partial }

// openJournal calls replay for each batch that the index does not have yet.
func (s *Store) openJournal(readOnly bool, replay func(body []byte) error) error {
	id, err := s.shown.number(journalKey)
	if err != nil {
		return err
	}
	covered, err := s.shown.number(checkpointKey)
	if err != nil {
		return err
	}
	if s.state, err = readState(s.dir, id, s.cfg.recorder); err != nil {
		return err
	}
	cfg := s.cfg.journal(id)
	cfg.ReadOnly, cfg.AcceptLoss, cfg.Known = readOnly, s.cfg.acceptLoss, s.knownJournal(covered)
	cfg.HasSpace = func(n int64) bool { return s.blocks.disk() >= 2*s.blocks.kept()+uint64(n)/store.BlockSize }
	s.journal, err = journal.Open(filepath.Join(s.dir, journalName), cfg, covered, replay)
	if loss := (*journal.LossError)(nil); errors.As(err, &loss) {
		return s.lossError(loss)
	}
	return err
}

// started returns the newest batch that a checkpoint has started to write, or 0. Release 0.2 does not record it.
func (s *Store) started() uint64 {
	n, _ := s.shown.number(startedKey)
	return n
}

func (s *Store) lossError(loss *journal.LossError) *LossError {
	return &LossError{Dir: s.dir, Journal: loss, Partial: s.started() >= loss.First}
}

// knownJournal collects what the state file and the index record about the journal.
func (s *Store) knownJournal(covered uint64) journal.Known {
	st := s.state
	known := journal.Known{Durable: max(st.Durable, s.started())}
	if covered <= max(st.Covered, s.started()) {
		// The index has no checkpoint newer than the recorded ones, so Segments and Closed are up to date. A newer
		// checkpoint would mean that release 0.2, which does not update the state file, has used the store since the
		// state was saved.
		known.Segments, known.Closed = st.Segments[:st.Count], st.Closed
	}
	return known
}

// AcceptLoss makes a store usable again after Open has returned a *LossError. It keeps every transaction before the
// first lost one, discards all later ones, and records an unclean shutdown. It returns the loss, or nil if there was
// none. If it is interrupted, it is safe to call it again.
func AcceptLoss(dir string, cfg Config) (*LossError, error) {
	if err := checkOwner(dir); err != nil {
		return nil, err
	}
	cfg.acceptLoss = true
	s, err := openLocked(dir, cfg)
	if err != nil {
		return nil, err
	}
	var loss *LossError
	if lost := s.journal.Loss(); lost != nil {
		loss = s.lossError(lost)
		if err = s.coverLoss(); err != nil {
			err = fmt.Errorf("directory %s: %w", dir, err)
		}
	}
	return loss, errors.Join(err, s.closeFiles(), unlock(s.lock))
}

// coverLoss writes a checkpoint that covers the lost batches, so that Open no longer looks for them.
func (s *Store) coverLoss() error {
	stops, unclean := s.countStops()
	if s.uncleanStops = stops; !unclean {
		s.uncleanStops++
	}
	s.working.set(numberRow(stopsKey, s.uncleanStops))
	s.show(s.working.snapshot())
	close(s.committerEnded) // makes the checkpoint fail on a full disk instead of waiting for space
	s.beginCheckpoint(nil)
	if err := s.endCheckpoint(<-s.running); err != nil {
		return err
	}
	return s.saveState(true)
}
