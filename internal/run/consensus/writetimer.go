package consensus

import (
	"sync"
	"sync/atomic"
	"time"
)

// writeTimer measures how long the current write has been running (protocol 14.5). Raft cannot detect a hung disk by
// itself, because its main loop is blocked in the hung write.
type writeTimer struct {
	clock  runningClock
	begun  atomic.Int64 // clock reading when the write started, plus one; 0 if no write is running
	failed atomic.Bool  // a write has failed; the disk is treated as hung from then on
	full   atomic.Bool  // the write is waiting for disk space

	begunAt atomic.Int64 // when the latest write started, in nanoseconds since clock.base

	last, previous atomic.Int64 // durations of the two most recent writes that have completed

	started chan struct{} // signaled when a write starts; capacity 1
}

func newWriteTimer() *writeTimer {
	return &writeTimer{clock: runningClock{base: time.Now()}, started: make(chan struct{}, 1)}
}

func (w *writeTimer) begin() {
	w.begunAt.Store(int64(time.Since(w.clock.base)))
	w.begun.Store(int64(w.clock.now()) + 1)
	select {
	case w.started <- struct{}{}:
	default:
	}
}

func (w *writeTimer) end() {
	took := w.age()
	w.begun.Store(0)
	w.previous.Store(w.last.Swap(int64(took)))
}

// speed describes the recent writes, including the current one.
func (w *writeTimer) speed() diskSpeed {
	age, last, previous := w.age(), time.Duration(w.last.Load()), time.Duration(w.previous.Load())
	s := diskSpeed{latest: max(age, last), sustained: min(last, max(age, previous))}
	if w.failed.Load() || w.full.Load() {
		s.latest = forever
	}
	return s
}

// isRunning reports whether a write is in progress.
func (w *writeTimer) isRunning() bool { return w.begun.Load() != 0 }

// hung reports whether the current write has taken longer than limit, or the disk has failed.
func (w *writeTimer) hung(limit time.Duration) bool {
	return w.failed.Load() || w.full.Load() || w.age() > limit
}

// age returns how long the current write has been running, excluding time during which the process was suspended.
func (w *writeTimer) age() time.Duration {
	now := w.clock.now()
	begun := w.begun.Load()
	if begun == 0 {
		return 0
	}
	return max(0, now-time.Duration(begun-1))
}

// elapsed is like age, but includes suspensions. It therefore stays right if the goroutine that reads the clock is
// itself blocked on the disk.
func (w *writeTimer) elapsed() time.Duration {
	if !w.isRunning() {
		return 0
	}
	return w.sinceBegin()
}

// sinceBegin returns how long ago the latest write started.
func (w *writeTimer) sinceBegin() time.Duration {
	begunAt := time.Duration(w.begunAt.Load())
	return time.Since(w.clock.base) - begunAt
}

// runningClock is a clock that does not advance while the process is suspended, for example by SIGSTOP or in a paused
// virtual machine. During a write it is read at least every readEvery, so a longer gap between two readings means that
// the process was not running.
type runningClock struct {
	base time.Time

	mu      sync.Mutex
	last    time.Duration // latest reading, since base
	stopped time.Duration // total time suspended
}

const (
	readEvery = 125 * time.Millisecond
	maxGap    = 2 * readEvery // if two readings are further apart than this, the excess counts as suspended time
)

func (a *runningClock) now() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Since(a.base)
	if gap := now - a.last; gap > maxGap {
		a.stopped += gap - maxGap
	}
	a.last = max(a.last, now)
	return a.last - a.stopped
}
