package sim

import (
	"slices"
	"strings"
	"time"

	"zeph/pkg/history"
)

// excess records that the fault budget was exceeded.
type excess struct {
	why string // empty while the run is within budget
	at  time.Duration
}

// isBeyondBudget reports whether more was destroyed than the cluster is guaranteed to survive.
func (c *Cluster) isBeyondBudget() bool { return c.excess.why != "" }

// exceedBudget records that the fault budget has been exceeded. From then on, violations of the data-loss invariants
// (see the losses variable) are ignored.
func (c *Cluster) exceedBudget(why string) {
	if !c.isBeyondBudget() {
		c.w.Note("nemesis", "beyond the budget", why)
		c.excess = excess{why, c.w.now}
	}
}

// historyWithinBudget returns the history up to the point at which the fault budget was exceeded. The history is
// truncated slightly before the recorded time, because the checkers notice an exceeded budget only after a short delay.
func (c *Cluster) historyWithinBudget() []history.Operation {
	if !c.isBeyondBudget() {
		return c.history
	}
	return history.UpTo(c.history, c.excess.at-2*lookEvery)
}

// losses lists the invariants that may be violated once the fault budget is exceeded. Each of them can be broken by
// losing data, or by waiting for data that was lost. The other invariants must hold no matter what is destroyed: no
// daemon aborts, no map epoch goes backwards, no read returns data that was never written, and replicas agree.
var losses = []string{"I1", "I2", "I3", "I4", "I5", "I7", "I10", "I11", "I12", "I13"}

// isExcusable reports whether a violation can be ignored, because it is a form of data loss and the fault budget has
// been exceeded.
func (c *Cluster) isExcusable(what string) bool {
	return c.isBeyondBudget() && slices.ContainsFunc(losses, func(rule string) bool {
		return strings.Contains(what, "("+rule+")") || strings.Contains(what, "("+rule+",")
	})
}
