package sim

import "slices"

// Rare lists rarely reached daemon states, which core.Rare counts. A state that no seed reaches is untested, so a
// search over many seeds is expected to reach every state in this list. The daemons count other states too, but those
// are omitted because they are too rare for a search of about 200 seeds to reach.
var Rare = []string{
	"osd is marked down while it runs",
	"pg asks for writes again",
	"pg finds no copy of an object",
	"pg receives a message after its pool was removed",
	"pg is down",
	"pg is refused a reservation",
	"pg moves while nothing has failed",
	"pg backfills a member from the start",
	"pg stray is removed",
	"pg takes over a log that reaches further back",
	"pg undoes divergent entries",
	"pg waits for a second log after an unclean stop",
	"pg waits for an older lease to run out",
}

// rareErasure is like Rare, for states that only runs with an erasure pool can reach.
var rareErasure = []string{
	"pg cannot restore a shard by undoing a write",
	"pg decodes a shard",
	"pg has two members with the same shard number",
	"pg peers again to undo writes in doubt",
	"pg stray undoes a write to uncover a shard",
}

// NotReached returns the rare states that a set of runs never reached, given the sum of their counts.
func NotReached(reached map[string]int) []string { return without(Rare, reached) }

// NotReachedWithErasure is like NotReached, for runs with erasure pools.
func NotReachedWithErasure(reached map[string]int) []string {
	return without(slices.Concat(Rare, rareErasure), reached)
}

func without(states []string, reached map[string]int) []string {
	return slices.DeleteFunc(slices.Clone(states), func(state string) bool { return reached[state] > 0 })
}

// countRareState counts a rare state.
func (c *Cluster) countRareState(state string) {
	if c.reached == nil {
		c.reached = make(map[string]int)
	}
	c.reached[state]++
}
