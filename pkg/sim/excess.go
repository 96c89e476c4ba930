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

// isBeyondBudget reports whether an object may lose acknowledged writes.
func (c *Cluster) isBeyondBudget(object string) bool { return c.budget.exposed[object] != nil }

// exceedBudget records that the run has exceeded the fault budget.
func (c *Cluster) exceedBudget(why string) {
	if c.budget.why == "" {
		c.budget.why = why
		c.w.Note("nemesis", "beyond the budget", why)
		c.narrate("sim", "beyond the fault budget: "+why)
	}
}

// exceedFor takes an object out of the budget because of fault f.
func (c *Cluster) exceedFor(object string, f *diskFault, why string) {
	c.exceedBudget(why)
	if !c.isBeyondBudget(object) {
		c.budget.exposed[object] = &exposure{c.w.now - c.began, f.node.name}
	}
}

// exceedInPG takes the objects that two faults both affect out of the budget.
func (c *Cluster) exceedInPG(f, earlier *diskFault) {
	why := fmt.Sprintf("%v, while pg %s already had %v", f, c.pgName(f.span.PG), earlier)
	c.exceedBudget(why)
	c.budget.mayStayDown = true
	if f.node == nil {
		f, earlier = earlier, f
	}
	for _, name := range c.names {
		if c.affects(f, name) && c.affects(earlier, name) {
			c.exceedFor(name, f, why)
			c.budgetOf(name).lastCovered = nil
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
func (c *Cluster) followsFromExcess(what string, about subject) bool {
	switch {
	case c.budget.why == "" || !cites(what, losses...):
		return false
	case about.object != "":
		return c.isBeyondBudget(about.object)
	case about.pg != osdmap.PGID{} && cites(what, "I4"): // a log may lose the entries of exposed objects
		return slices.ContainsFunc(c.names, func(name string) bool { return c.isBeyondBudget(name) && c.pgOf(name).Pool == about.pg.Pool })
	}
	return c.budget.mayStayDown
}

// splitHistory divides the history into the part that must be linearizable, and the complete histories of the objects
// that have left the budget.
func (c *Cluster) splitHistory() (within, beyond []history.Operation) {
	if c.budget.why == "" {
		return c.history, nil
	}
	for i, op := range c.history {
		if e := c.budget.exposed[op.Object]; e != nil {
			within, beyond = append(within, history.UpTo(c.history[i:i+1], c.began+e.at)...), append(beyond, op)
		} else {
			within = append(within, op)
		}
	}
	return within, beyond
}

// judgeCoveredWrites checks the objects that lost writes which had no redundancy. Such an object must not fall back
// behind its last write that did (I1). Erasure pools are exempt, because each write replaces the older shards.
func (c *Cluster) judgeCoveredWrites(ops []history.Operation) {
	for _, read := range ops {
		last := c.budgetOf(read.Object).lastCovered
		if last == nil || c.poolOf(read.Object).K > 0 || read.Kind != history.Read || read.Begin < last.End {
			continue
		}
		explains := func(w history.Operation) bool {
			if w.Object != read.Object || w.Kind == history.Read || w.Outcome != history.Unknown && w.End < last.Begin {
				return false
			}
			if read.Outcome == history.Missing {
				return w.Kind == history.Remove
			}
			return w.Value == read.Value
		}
		isOK := slices.ContainsFunc(ops, explains)
		if last.Kind == history.Append {
			isOK = strings.Contains(read.Value, last.Value)
		}
		if !isOK && read.Outcome != history.Unknown {
			text := fmt.Sprintf("%v, after %v was acknowledged with redundancy", &read, last)
			c.violations = append(c.violations, newViolation(read.End, writeIsGone, text, c.objectSubject(read.Object)))
			return
		}
	}
}
