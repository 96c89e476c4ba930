package consensus

import (
	"sync"
	"sync/atomic"
	"time"
)

// writeTimer measures how long the present write takes (protocol 14.5). Raft does not notice that a
// disk hangs: the loop that would notice it is the one that waits for the disk.
type writeTimer struct {
	clock  runningClock
	begun  atomic.Int64 // when the write began, by the clock, plus one; 0: no write is under way
	failed atomic.Bool  // a write has failed, which counts as one that hangs for ever
	full   atomic.Bool  // the write waits for space on the disk

	started chan struct{} // has an element after a write has begun; its capacity is 1
}

func newWriteTimer() *writeTimer {
	return &writeTimer{clock: runningClock{base: time.Now()}, started: make(chan struct{}, 1)}
}

func (w *writeTimer) begin() {
	w.begun.Store(int64(w.clock.now()) + 1)
	select {
	case w.started <- struct{}{}:
	default:
	}
}

func (w *writeTimer) end() { w.begun.Store(0) }

// isRunning reports whether a write is under way.
func (w *writeTimer) isRunning() bool { return w.begun.Load() != 0 }

// hung reports whether the present write takes longer than limit, or the disk has failed.
func (w *writeTimer) hung(limit time.Duration) bool {
	return w.failed.Load() || w.full.Load() || w.age() > limit
}

// age returns how long the present write has taken, without the time in which this process was
// stopped.
func (w *writeTimer) age() time.Duration {
	now := w.clock.now()
	begun := w.begun.Load()
	if begun == 0 {
		return 0
	}
	return max(0, now-time.Duration(begun-1))
}

// runningClock is a clock that stands still while its process is stopped, for example by SIGSTOP or
// in a paused virtual machine. During a write, the process reads it at least every readEvery. So a
// longer gap between two readings is time in which the process did not run.
type runningClock struct {
	base time.Time

	mu      sync.Mutex
	last    time.Duration // latest reading, since base
	stopped time.Duration // time in which the process was stopped
}

const (
	readEvery = 125 * time.Millisecond
	maxGap    = 2 * readEvery // the longest gap that counts fully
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
