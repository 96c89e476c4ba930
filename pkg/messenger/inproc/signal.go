package inproc

import "sync/atomic"

// signal lets a goroutine wait for a change that another goroutine makes. While no one is waiting, a wake costs only
// one atomic load.
type signal struct {
	waiting atomic.Bool
	token   chan struct{}
}

func newSignal() signal { return signal{token: make(chan struct{}, 1)} }

// wait blocks until the still callback returns false or wake is called. It may return spuriously, so the caller must
// recheck its condition. A wake issued after the condition has changed is never missed.
func (s *signal) wait(still func() bool) {
	s.waiting.Store(true)
	if still() {
		<-s.token
	}
	s.waiting.Store(false)
}

// wake wakes the waiting goroutine. Call it after making the change.
func (s *signal) wake() {
	if s.waiting.Load() && s.waiting.CompareAndSwap(true, false) {
		select {
		case s.token <- struct{}{}:
		default: // a wakeup is already pending
		}
	}
}
