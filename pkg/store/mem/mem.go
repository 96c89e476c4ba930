package mem

import (
	"fmt"

	"zeph/pkg/store"
)

// Config configures the store. Zero limits select the defaults.
type Config struct {
	Stepped    bool   // transactions stay pending until Commit is called
	Size       uint64 // capacity in bytes; 0 for no limit
	QueueBytes uint64 // size of waiting transactions at which Submit returns ErrBusy; default 128 MiB
	QueueTxns  int    // number of waiting transactions at which Submit returns ErrBusy; default 4,096

	// Filler, if set, makes the store keep only the length of data that repeats one byte. The caller must then not
	// modify the data that Read returns.
	Filler *Filler
}

// Store keeps everything in memory.
type Store struct {
	cfg        Config
	objects    []*object   // sorted by key
	pgs        []*pg       // sorted by id
	kept       []keptWrite // kept writes of all PGs, sorted
	waiting    []waiting   // submitted transactions that are not durable, in order
	delivering bool        // Commit is running done callbacks, so Submit only queues new transactions

	used    uint64 // total space used by all objects and kept writes, in bytes; see spaceOf
	writes  uint64 // number of object operations applied so far; used to generate block ids
	queued  uint64 // bytes of all waiting transactions, see Txn.Bytes
	growth  uint64 // upper bound on the bytes that the waiting transactions add; see Txn.Growth
	txns    uint64 // transactions that became durable
	damaged uint64 // reads that found corruption
	dead    string // why every call returns store.ErrDead; empty while the store is healthy
}

// waiting is a pending transaction.
type waiting struct {
	txn  *store.Txn
	done func(error)
}

// New returns an empty store.
func New(cfg Config) *Store {
	if cfg.QueueBytes == 0 {
		cfg.QueueBytes = 128 << 20
	}
	if cfg.QueueTxns == 0 {
		cfg.QueueTxns = 4096
	}
	return &Store{cfg: cfg}
}

// Submit queues the transaction. Without Config.Stepped, it also applies it.
func (s *Store) Submit(t *store.Txn, done func(error)) error {
	if err := s.admit(t); err != nil {
		return err
	}
	s.waiting = append(s.waiting, waiting{t, done})
	s.queued += t.Bytes()
	s.growth += t.Growth()
	if !s.cfg.Stepped {
		s.Commit(len(s.waiting))
	}
	return nil
}

// admit returns an error if the store cannot queue a transaction.
func (s *Store) admit(t *store.Txn) error {
	if s.dead != "" {
		return s.deadError()
	}
	if err := t.Check(); err != nil {
		return err
	}
	if len(s.waiting) > 0 && (len(s.waiting) >= s.cfg.QueueTxns || s.queued+t.Bytes() > s.cfg.QueueBytes) {
		return fmt.Errorf("%d transactions of %d bytes wait: %w", len(s.waiting), s.queued, store.ErrBusy)
	}
	if growth := t.Growth(); growth > 0 && s.Stats().Full(s.growth+growth) {
		return fmt.Errorf("%d of %d bytes used, %d more wait: %w", s.used, s.cfg.Size, s.growth, store.ErrFull)
	}
	return nil
}

// Pending returns the number of transactions that are not yet durable.
func (s *Store) Pending() int { return len(s.waiting) }

// Commit makes up to n pending transactions durable, in order, and calls their done callbacks.
func (s *Store) Commit(n int) {
	if s.delivering {
		return // called from a done callback; the outer Commit continues with the queue
	}
	s.delivering = true
	for ; len(s.waiting) > 0 && (n > 0 || !s.cfg.Stepped); n-- {
		next := s.take()
		next.done(s.carryOut(next.txn))
	}
	s.delivering = false
}

// take removes the first waiting transaction from the queue.
func (s *Store) take() waiting {
	next := s.waiting[0]
	s.waiting = s.waiting[1:]
	s.queued -= next.txn.Bytes()
	s.growth -= next.txn.Growth()
	return next
}

// carryOut applies a transaction and returns its outcome.
func (s *Store) carryOut(t *store.Txn) error {
	if err := t.Against(state{s}); err != nil {
		return err
	}
	w, keeps := t.Keeps()
	if keeps {
		s.keep(w)
	}
	for i := range t.Ops {
		op := &t.Ops[i]
		if op.Kind.OnObject() && !keeps {
			s.dropKeptOf(op.Key)
		}
		s.apply(op)
	}
	s.txns++
	return nil
}

// Cached returns the store itself, because everything is in memory.
func (s *Store) Cached() store.Reader { return s }

// Stats returns current statistics.
func (s *Store) Stats() store.Stats {
	return store.Stats{
		Size: s.cfg.Size, Used: s.used,
		Queued: len(s.waiting), InFlight: s.queued,
		Txns: s.txns, Damaged: s.damaged,
	}
}

// Close makes all waiting transactions durable. Every later call returns store.ErrDead until Restart.
func (s *Store) Close() error {
	if s.dead != "" {
		return s.deadError()
	}
	s.Commit(len(s.waiting))
	s.dead = "closed"
	return nil
}

// Failure implements store.Store.
func (s *Store) Failure() error {
	if s.dead == "" {
		return nil
	}
	return s.deadError()
}

func (s *Store) deadError() error { return fmt.Errorf("%s: %w", s.dead, store.ErrDead) }

var _ store.Store = (*Store)(nil)
