package realtime

import (
	"zeph/internal/core"
	"zeph/internal/run/lastlines"
)

// Waking the loop's goroutine for an event takes a system call and a second thread, which costs about as much as
// serving a small read. A goroutine that has just queued an event and has nothing else to do therefore borrows the
// idle loop and runs its turns itself. The mailbox ensures that only one goroutine at a time holds the loop.

// maxBorrowedTurns limits how many turns a borrower runs, so that it soon returns to its own work. A read from the page
// cache takes two turns.
const maxBorrowedTurns = 3

// borrowLoop handles the queued events on the calling goroutine, unless another goroutine holds the loop. Any events
// that are left go to the loop's own goroutine.
func (w *World) borrowLoop() {
	if !w.box.claim(false) {
		return
	}
	l, more := w.running, true
	defer func() { w.box.release(more || l.ended != nil) }()
	defer lastlines.OnPanic()
	for n := 0; more && n <= maxBorrowedTurns; n++ { // the last pass finds the mailbox empty, and sets the alarm
		more = l.pass()
	}
}

// afterBurst runs when a data session's reader has queued a burst of messages without waking the loop. If the reader is
// idle, it borrows the loop to handle them. Otherwise it wakes the loop's goroutine, which handles them while the
// reader continues reading.
func (w *World) afterBurst(idle bool) {
	if idle {
		w.borrowLoop()
	} else {
		w.box.wakeIfIdle()
	}
}

// PostAndRun is like Post, but handles the event on the calling goroutine if the loop is idle. This lowers the latency
// of a caller that has nothing else to do, whereas Post lets the loop batch the events of many callers. The caller must
// not hold a lock that Config.Other needs.
func (w *World) PostAndRun(ev core.Event) {
	w.box.add(ev)
	w.afterBurst(true)
}
