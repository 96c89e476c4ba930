package inproc

import "sync/atomic"

// signal lets a goroutine wait for a change that another goroutine makes. If no goroutine is waiting, calling wake
// costs only one atomic load.
type signal struct {
	waiting atomic.Bool
	token   chan struct{}
}

func newSignal() signal { return signal{token: make(chan struct{}, 1)} }

// wait blocks until wake is called, or returns immediately if still() is false. It may return spuriously, so the caller
// must recheck its condition. A wake issued after the condition has changed is never missed.
func (s *signal) wait(still func() bool) {
	s.waiting.Store(true)
	if still() {
		<-s.token
	}
	s.waiting.Store(false)
}

// wake wakes the waiting goroutine, if any. Call it after changing the condition that the goroutine is waiting on.
func (s *signal) wake() {
	if s.waiting.Load() && s.waiting.CompareAndSwap(true, false) {
		select {
		case s.token <- struct{}{}:
		default: // a wakeup is already pending
		}
	}
}
