package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/history"
	"zeph/pkg/osdmap"
)

// excess records where a run has exceeded the fault budget. Only the affected objects may lose writes, and each loss is
// reported.
type excess struct {
	why     string               // the first reason; empty while the run is within the budget
	exposed map[string]*exposure // by object; never iterated
	// Some PG has had more than one fault, so it may never become clean again.
	mayStayDown bool
}

// exposure records when an object left the budget, and because of which OSD's disk.
type exposure struct {
	at  time.Duration
	osd string
}

// isBeyond reports whether an object may lose acknowledged writes.
func (b *budget) isBeyond(object string) bool { return b.exposed[object] != nil }

// exceed records that the run has exceeded the fault budget.
func (b *budget) exceed(why string) {
	if b.why == "" {
		b.why = why
		b.c.w.Note("nemesis", "beyond the budget", why)
		b.story.narrate("sim", "beyond the fault budget: "+why)
	}
}

// exceedFor takes an object out of the budget because of fault f.
func (b *budget) exceedFor(object string, f *diskFault, why string) {
	b.exceed(why)
	if !b.isBeyond(object) {
		b.exposed[object] = &exposure{b.c.w.now - b.c.began, f.node.name}
	}
}

// exceedInPG takes the objects that two faults both affect out of the budget.
func (b *budget) exceedInPG(f, earlier *diskFault) {
	why := fmt.Sprintf("%v, while pg %s already had %v", f, b.c.pgName(f.span.PG), earlier)
	b.exceed(why)
	b.mayStayDown = true
	if f.node == nil {
		f, earlier = earlier, f
	}
	for _, name := range b.c.names {
		if b.affects(f, name) && b.affects(earlier, name) {
			b.exceedFor(name, f, why)
			b.of(name).lastCovered = nil
		}
	}
}

// losses lists the invariants that losing data, or waiting for lost data, can violate. The other invariants must hold
// no matter what is destroyed: no daemon aborts, no map epoch goes backwards, no read returns data that was never
// written, and replicas agree.
var losses = []string{"I1", "I2", "I3", "I4", "I5", "I7", "I10", "I11", "I12", "I13", "I14"}

// cites reports whether a checker's name cites one of the invariants.
func cites(what string, invariants ...string) bool {
	return slices.ContainsFunc(invariants, func(rule string) bool {
		return strings.Contains(what, "("+rule+")") || strings.Contains(what, "("+rule+",")
	})
}

// followsFromExcess reports whether a checker's finding is a consequence of exceeding the budget, rather than a bug.
func (b *budget) followsFromExcess(what string, about subject) bool {
	switch {
	case b.why == "" || !cites(what, losses...):
		return false
	case about.object != "":
		return b.isBeyond(about.object)
	case about.pg != osdmap.PGID{} && cites(what, "I4"): // a log may lose the entries of exposed objects
		return slices.ContainsFunc(b.c.names, func(name string) bool { return b.isBeyond(name) && b.c.pgOf(name).Pool == about.pg.Pool })
	}
	return b.mayStayDown
}

// splitHistory divides the history into the part that must be linearizable, and the complete histories of the objects
// that have left the budget.
func (b *budget) splitHistory() (within, beyond []history.Operation) {
	if b.why == "" {
		return b.ledger.history, nil
	}
	for i, op := range b.ledger.history {
		if e := b.exposed[op.Object]; e != nil {
			within, beyond = append(within, history.UpTo(b.ledger.history[i:i+1], b.c.began+e.at)...), append(beyond, op)
		} else {
			within = append(within, op)
		}
	}
	return within, beyond
}
