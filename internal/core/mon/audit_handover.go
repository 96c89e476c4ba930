package mon

import (
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// The audit trail's counts exist only in the leader's memory, so it commits them before it gives up the leadership. It
// has to wait for that, because Raft drops a proposal that a transfer overtakes.

const (
	auditWait   = time.Second     // how long the leader waits for the commit
	auditClosed = 2 * time.Second // how long it leaves further counts with the OSDs, which report them again
)

// closeAudit queues the lines for everything counted so far, and reports whether there were any.
func (l *leader) closeAudit() bool {
	a, now := &l.audit, l.c.now.Mono
	a.closedUntil = now + auditClosed
	a.sumUp(now)
	a.lines = append(a.lines, a.refusals.end(now+maxPeriod)...)
	clear(a.refusals)
	hasLines := len(a.lines) > 0
	l.writeNotes()
	return hasLines
}

// linesAtShutdown returns the lines for the counts so far if no OSD is up in m. The monitors are then likely to stop all
// at once, which leaves no quorum for afterAudit.
func (a *audit) linesAtShutdown(m *osdmap.Map) []wire.LogLine {
	for id := range m.OSDs() {
		if m.IsUp(id) {
			return nil
		}
	}
	defer clear(a.uses)
	return a.useLines()
}

// turnsAway reports whether a beacon has counts that the next leader should get instead.
func (a *audit) turnsAway(now time.Duration, b *wire.Beacon) bool {
	return now < a.closedUntil && len(b.Use)+len(b.Refused) > 0
}

// afterAudit calls then once the counts are committed, that has failed, or auditWait has passed.
func (l *leader) afterAudit(then func()) {
	if !l.closeAudit() {
		then()
		return
	}
	w := &commitWait{then}
	l.enqueue(w, urgent)
	l.c.timer(w, auditWait)
	l.flush()
}

// commitWait is an intent that only waits for the outcome of its draft. It is also the key of the timer that ends the
// wait.
type commitWait struct {
	then func() // nil once it has been called
}

func (w *commitWait) end() {
	if then := w.then; then != nil {
		w.then = nil
		then()
	}
}

func (*commitWait) absorb(*leader, intent) bool   { return false }
func (w *commitWait) cancel(*leader, *wire.Error) { w.end() }

func (w *commitWait) plan(_ *leader, d *draft) verdict {
	d.onCommit = append(d.onCommit, func(osdmap.Epoch) { w.end() })
	return planned
}
