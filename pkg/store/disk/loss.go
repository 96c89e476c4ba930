package disk

import (
	"errors"
	"fmt"

	"zeph/internal/text/shell"
	"zeph/pkg/store/disk/internal/journal"
)

// LossError reports that the journal has, or may have, lost durable transactions. The store cannot be opened until
// AcceptLoss is called. The error wraps a *JournalLoss.
type LossError struct {
	Dir     string
	Journal *JournalLoss
	Partial bool // an interrupted checkpoint has written parts of the lost transactions to the index
}

// JournalLoss says where the journal is corrupt, and which transactions it has lost.
type JournalLoss = journal.LossError

// Error describes the file, the loss and what the operator can do next.
func (e *LossError) Error() string {
	return fmt.Sprintf("%v; %s; otherwise continue without the lost writes: zeph-osd store accept-loss --data %s",
		e.Journal, replaceAdvice, shell.Quote(e.Dir))
}

// Unwrap returns the journal's error.
func (e *LossError) Unwrap() error { return e.Journal }

// LikeTornWrite reports whether only the end of the journal is unreadable. What remains is then a consistent earlier
// state, just as after a power failure.
func (e *LossError) LikeTornWrite() bool { return e.Journal.Tail && !e.Partial }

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
	if lost := s.wal.journal.Loss(); lost != nil {
		loss = s.wal.lossError(lost)
		if err = s.coverLoss(); err != nil {
			err = fmt.Errorf("directory %s: %w", dir, err)
		}
	}
	return loss, errors.Join(err, s.closeFiles(), unlock(s.lock))
}

// coverLoss writes a checkpoint that covers the lost batches, so that Open no longer looks for them.
func (s *Store) coverLoss() error {
	stops, unclean := s.wal.countStops()
	s.wal.uncleanStops = stops
	if !unclean {
		s.wal.uncleanStops++
	}
	s.views.working.set(numberRow(stopsKey, s.wal.uncleanStops))
	s.views.show()
	close(s.committerEnded) // makes the checkpoint fail on a full disk instead of waiting for space
	s.checkpoints.begin(nil)
	if err := s.checkpoints.end(<-s.checkpoints.running); err != nil {
		return err
	}
	return s.wal.saveState(true)
}
