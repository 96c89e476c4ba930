package mon

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// An intent is a change that the leader wants to make. It plans itself into a draft. If the state has changed before that draft
// is applied, it plans itself into the next one.
type intent interface {
	plan(l *leader, d *draft) verdict

	// absorb merges a later intent into this one, which is waiting, and reports whether that was possible.
	absorb(l *leader, later intent) bool

	// cancel fails the requests that wait for the intent.
	cancel(l *leader, err *wire.Error)
}

// verdict is the result of a plan.
type verdict uint8

const (
	planned     verdict = iota // the change is in the draft
	halfPlanned                // half of the change is in the draft; the other half needs another epoch
	later                      // the change conflicts with others in the draft
	done                       // nothing is left to do, and the askers have been answered
)

// urgency selects when a queued intent is proposed.
type urgency uint8

const (
	gathered urgency = iota // together with others, after mon_osd_gather
	urgent                  // as soon as the core has handled the events that are waiting
)

// leaderKey is the key of a timer that belongs to one term.
type leaderKey struct {
	term uint64
	what string // "gather": the time for gathering is over; "again": try again
}

// enqueue adds an intent to the queue, unless a waiting one absorbs it. Urgent intents are proposed as soon as the core has
// handled the events that are waiting, unless other intents are being gathered (protocol 14.7).
func (l *leader) enqueue(in intent, u urgency) {
	if slices.ContainsFunc(l.queue, func(other intent) bool { return other.absorb(l, in) }) {
		return
	}
	first := len(l.queue) == 0
	l.queue = append(l.queue, in)
	if !l.ready || l.inflight != nil {
		return // it is part of the next draft
	}
	if first && u == urgent {
		l.continueSent = true
		l.c.emit(core.Continue{Token: core.Token{N: l.term}})
	} else if first || !l.gathering && !l.continueSent {
		l.gather()
	}
}

// gather starts the time in which more intents can join the queue.
func (l *leader) gather() {
	l.gathering = true
	l.c.timer(leaderKey{l.term, "gather"}, l.c.st.duration("mon_osd_gather"))
}

// continued handles the return of a core.Continue: all events that were waiting then have been handled.
func (l *leader) continued() {
	if l.continueSent {
		l.continueSent = false
		l.flush()
	}
}

// fired handles a timer of this term.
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

// flush makes a draft of the queued intents, and proposes it. Only one draft is under way at a time.
func (l *leader) flush() {
	if !l.ready || l.inflight != nil {
		return
	}
	l.gathering, l.continueSent = false, false
	if l.view().IsOutdated() {
		l.cancelAll()
		return
	}
	d := newDraft(l.c.st, l.c.now.Wall)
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
	l.removeUselessTemps(d)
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

// proposed handles the outcome of a draft. Leader l made it, but its term may have ended since.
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
		l.queue = append(d.intents, l.queue...) // nothing happened: plan again
		if p.Outcome == core.Refused {
			c.timer(leaderKey{l.term, "again"}, 50*time.Millisecond)
			return
		}
	case p.Outcome == core.Committed && !r.Stale:
		c.log(core.Error, "a committed change does not fit the map", "err", r.Err, "epoch", c.st.Epoch())
		d.fail(l, wire.Internal.Errorf("%v", r.Err))
	case p.Outcome == core.Unknown:
		d.fail(l, wire.Lost.Errorf("the leader changed while the request was under way: %v", p.Err))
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
