package inproc

import "sync/atomic"

// signal lets a goroutine wait for a change that another goroutine makes. While no one is waiting, a wake costs only
// one atomic load.
type signal struct {
	waiting atomic.Bool
	token   chan struct{}
}

func newSignal() signal { return signal{token: make(chan struct{}, 1)} }

// wait returns when still returns false, or after a wake. It may return spuriously, so the caller must check again. It
// never misses a wake that follows a change of the result of still.
func (s *signal) wait(still func() bool) {
	s.waiting.Store(true)
	if still() {
		<-s.token
	}
	s.waiting.Store(false)
}

// wake ends a wait. Call it after the change.
func (s *signal) wake() {
	if s.waiting.Load() && s.waiting.CompareAndSwap(true, false) {
		select {
		case s.token <- struct{}{}:
		default: // there is a token already
		}
	}
}
