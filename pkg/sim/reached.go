package sim

import "slices"

// Rare lists rare states of the cores, which core.Rare counts. A set of seeds that never reaches one of them proves
// nothing about it, so a search should reach them all. The cores count more states than these. The list leaves out
// those that about two hundred seeds did not reach.
var Rare = []string{
	"osd is marked down while it runs",
	"pg asks for writes again",
	"pg finds no copy of an object",
	"pg receives a message after its pool was removed",
	"pg is down",
	"pg is refused a reservation",
	"pg backfills a member from the start",
	"pg stray is removed",
	"pg takes over a log that reaches further back",
	"pg undoes divergent entries",
	"pg waits for a second log after an unclean stop",
	"pg waits for an older lease to run out",
}

// NotReached returns the rare states that none of some runs has reached. Its argument has the sum of the runs' counts.
func NotReached(reached map[string]int) []string {
	return slices.DeleteFunc(slices.Clone(Rare), func(state string) bool { return reached[state] > 0 })
}

// countRareState counts a rare state.
func (c *Cluster) countRareState(state string) {
	if c.reached == nil {
		c.reached = make(map[string]int)
	}
	c.reached[state]++
}
