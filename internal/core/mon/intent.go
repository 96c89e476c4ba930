package mon

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// An intent is a queued state change that the leader will propose. Its plan method adds the change to a draft, which is
// the next replicated log entry. If the state changes before that draft is applied, the intent is planned again in the
// next draft.
type intent interface {
	plan(l *leader, d *draft) verdict

	// absorb tries to merge a later intent into this queued one, and reports whether it did.
	absorb(l *leader, later intent) bool

	// cancel fails the requests waiting on the intent.
	cancel(l *leader, err *wire.Error)
}

// verdict is the result of intent.plan.
type verdict uint8

const (
	planned     verdict = iota // the change is in the draft
	halfPlanned                // half of the change is in the draft; the other half needs another epoch
	later                      // the change conflicts with the draft and must wait for the next one
	done                       // nothing is left to do, and the replies have been sent
)

// urgency selects when a queued intent is proposed.
type urgency uint8

const (
	gathered urgency = iota // batched with other intents and proposed after the mon_osd_gather delay
	urgent                  // proposed as soon as the core has drained its pending events
)

// leaderKey identifies a timer that the leader set in a given term.
type leaderKey struct {
	term uint64
	what string // "gather" or "joins" when a batching window closes; "again" to retry
}

// enqueue adds an intent to the queue, unless it can be merged into one that is already queued. Urgent intents are
// proposed as soon as the core has handled its pending events, unless a batching window is open (protocol 14.7).
func (l *leader) enqueue(in intent, u urgency) {
	if slices.ContainsFunc(l.queue, func(other intent) bool { return other.absorb(l, in) }) {
		return
	}
	first := len(l.queue) == 0
	l.queue = append(l.queue, in)
	if !l.ready || l.inflight != nil {
		return // the intent will be part of the next draft
	}
	if first && u == urgent {
		l.continueSent = true
		l.c.emit(core.Continue{Token: core.Token{N: l.term}})
	} else if first || (!l.gathering && !l.continueSent) {
		l.gather()
	}
}

// gather opens a batching window, during which more intents can join the queue.
func (l *leader) gather() {
	l.gathering = true
	l.c.timer(leaderKey{l.term, "gather"}, l.c.st.duration("mon_osd_gather"))
}

// continued handles a core.Continue, which arrives after all events that were pending when it was emitted.
func (l *leader) continued() {
	if l.continueSent {
		l.continueSent = false
		l.flush()
	}
}

// fired handles the expiry of a timer that was set in the current term.
func (l *leader) fired(key leaderKey) {
	switch key.what {
	case "gather":
		l.gathering = false
		l.flush()
	case "joins":
		l.joined()
	case "again":
		l.prepare()
		l.flush()
		l.answerQuestions()
	}
}

// flush builds a draft from the queued intents and proposes it. At most one draft is in flight.
func (l *leader) flush() {
	if !l.ready || l.inflight != nil {
		return
	}
	l.gathering, l.continueSent = false, false
	frozen := l.view().IsOutdated()
	if frozen {
		l.cancelChanges()
	}
	d := l.newDraft()
	queue := l.queue
	l.queue = nil
	for _, in := range queue {
		switch in.plan(l, d) {
		case planned:
			d.intents = append(d.intents, in)
		case halfPlanned, later:
			l.queue = append(l.queue, in)
		}
	}
	if !frozen {
		commanded := d.upmappedPGs()
		l.removeBadUpmaps(d)
		l.planChange(d, commanded)
		l.wakeBalancer(d)
		l.primeTemps(d)
		l.removeUselessTemps(d)
	}
	if d.empty() {
		for _, then := range d.onCommit {
			then(d.epoch())
		}
		return
	}
	e, err := d.entry()
	if err != nil {
		l.c.log(core.Error, "a change cannot be encoded", "err", err)
		d.fail(l, wire.Internal.Errorf("%v", err))
		return
	}
	l.inflight = d
	c := l.c
	c.propose(e, func(p core.Proposed) { c.proposed(l, d, p) })
}

// proposed handles the outcome of a draft that this leader proposed. The leader's term may have ended in the meantime.
func (c *Core) proposed(l *leader, d *draft, p core.Proposed) {
	holds := c.lead == l
	l.inflight = nil
	r, _ := p.Result.(Result)
	switch {
	case p.Outcome == core.Committed && r.Err == nil:
		for _, then := range d.onCommit {
			then(r.Epoch)
		}
	case p.Outcome == core.Committed && r.Stale && holds, p.Outcome == core.Refused && holds:
		l.queue = append(d.intents, l.queue...) // the entry was not applied, so requeue its intents
		if p.Outcome == core.Refused {
			c.timer(leaderKey{l.term, "again"}, 50*time.Millisecond)
			return
		}
	case p.Outcome == core.Committed && !r.Stale:
		c.log(core.Error, "a committed change cannot be applied to the map", "err", r.Err, "epoch", c.st.Epoch())
		d.fail(l, wire.Internal.Errorf("%v", r.Err))
	case p.Outcome == core.Unknown:
		d.fail(l, wire.Lost.Errorf("the leader changed while the request was in flight: %v", p.Err))
	default:
		d.fail(l, c.noLeader())
	}
	if holds && len(l.queue) > 0 {
		l.flush()
	}
}

// fail cancels all intents of the draft.
func (d *draft) fail(l *leader, err *wire.Error) {
	for _, in := range d.intents {
		in.cancel(l, err)
	}
}
