package realtime

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"zeph/internal/core"
	"zeph/pkg/store"
)

const (
	statsEvery = time.Second            // how often the store's statistics are sent to the core
	statsPause = 200 * time.Millisecond // minimum interval between updates after a change
	// how often to resubmit waiting transactions if no completion triggers a retry
	resubmitEvery = 50 * time.Millisecond
)

// storage passes transactions to the store, in order. Only the loop goroutine may access it, except for the atomic
// fields.
type storage struct {
	w            *World
	store        store.Store
	waiting      []submission // transactions that are waiting because the store was busy
	waitingCount atomic.Int64 // length of the waiting list

	mayHaveChanged atomic.Bool   // the statistics may have changed since they were last sent
	statsSentAt    time.Duration // when statistics were last sent, on the world's clock
}

type submission struct {
	token core.Token
	txn   *store.Txn
	err   error // why the store rejected the transaction, if it did; txn is then an empty placeholder
}

func newStorage(w *World, s store.Store) *storage { return &storage{w: w, store: s} }

func (s *storage) submit(e core.Submit) {
	sub := submission{token: e.Token, txn: e.Txn}
	if len(s.waiting) == 0 && s.try(&sub) {
		return
	}
	s.waiting = append(s.waiting, sub)
	s.push()
}

// push submits waiting transactions until the store is busy.
func (s *storage) push() {
	n := 0
	for n < len(s.waiting) && s.try(&s.waiting[n]) {
		s.waiting[n] = submission{}
		n++
	}
	if s.waiting = s.waiting[n:]; len(s.waiting) == 0 {
		s.waiting = nil
	}
	s.waitingCount.Store(int64(len(s.waiting)))
}

// try submits a transaction, and returns false if the store is too busy. If the store rejects the transaction, try
// submits an empty one in its place, so that the error is reported only after the results of earlier transactions.
func (s *storage) try(sub *submission) bool {
	for {
		this := *sub
		err := s.store.Submit(this.txn, func(err error) { s.finished(this, err) })
		switch {
		case err == nil:
			return true
		case errors.Is(err, store.ErrBusy):
			return false
		case errors.Is(err, store.ErrDead), sub.err != nil:
			s.finished(this, err)
			return true
		}
		sub.txn, sub.err = new(store.Txn), err
	}
}

// finished passes the result of a transaction to the core. It runs on one of the store's goroutines.
func (s *storage) finished(sub submission, err error) {
	if err == nil {
		err = sub.err
	}
	s.w.box.put(core.Durable{Token: sub.token, Err: err, Took: s.w.measured.end(sub.token, s.w.cfg.Clock)})
	if errors.Is(err, store.ErrDead) {
		s.w.storeFailed(err)
	}
	s.mayHaveChanged.Store(true)
}

// storeFailed stops the world, as protocol 7.4 requires: only a restart can determine which transactions were persisted.
func (w *World) storeFailed(err error) { w.fail(fmt.Errorf("the store failed: %w", err)) }

// sendChangedStats sends statistics to the core if they may have changed, at most once per statsPause.
func (s *storage) sendChangedStats(now time.Duration) {
	if now-s.statsSentAt >= statsPause && s.mayHaveChanged.Load() {
		s.sendStats()
	}
}

// sendStats sends the store's statistics to the core.
func (s *storage) sendStats() {
	s.statsSentAt = s.w.cfg.Clock()
	s.mayHaveChanged.Store(false)
	s.w.box.put(core.StoreStats{Stats: s.store.Stats()})
}
