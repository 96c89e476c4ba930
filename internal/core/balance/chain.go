package balance

import (
	"cmp"
	"slices"
)

// maxHops limits the length of a chain. Longer ones save little more, and each hop makes a PG peer.
const maxHops = 4

// A chain's price puts backfills first. Upmap items come next, so that a free choice leads back to CRUSH's.
const (
	backfillPrice = 32
	restartPrice  = 8 // for discarding what a backfill has copied
	itemPrice     = 3
	hopPrice      = 1
)

// chain is a sequence of moves in one pool, in which each OSD passes another PG on to the next. It shifts one PG's load
// from the first OSD to the last, and leaves those in between about as full as they were. A value describes the last
// hop, and is immutable.
type chain struct {
	before *chain // nil in the empty chain, whose "to" is the first OSD
	pg     *pg
	to     *osd

	// The totals of all hops. The last two are negative if the chain cancels more than it adds.
	hops      int
	price     int
	backfills int
	bytes     int64 // to be backfilled
}

// extended returns the chain with one more hop. A nil target stands for any OSD that neither has the PG's data nor is
// CRUSH's choice.
func (c *chain) extended(p *pg, to *osd) chain {
	at := p.position(c.to)
	backfills, items := count(p.holds(p.acting, at, c.to.id)), count(p.holds(p.raw, at, c.to.id))
	restarts := count(p.isStarted && backfills == 0)
	if to != nil {
		backfills -= count(p.holds(p.acting, at, to.id))
		items -= count(p.holds(p.raw, at, to.id))
	}
	return chain{
		before: c, pg: p, to: to, hops: c.hops + 1,
		price:     c.price + backfills*backfillPrice + restarts*restartPrice + items*itemPrice + hopPrice,
		backfills: c.backfills + backfills,
		bytes:     c.bytes + int64(backfills)*int64(p.bytes),
	}
}

// backward iterates over the hops, starting with the last.
func (c *chain) backward(yield func(*chain) bool) {
	for hop := c; hop.before != nil && yield(hop); {
		hop = hop.before
	}
}

// repeats reports whether the last hop has the same PG or target as an earlier one.
func (c *chain) repeats() bool {
	for hop := range c.before.backward {
		if hop.pg == c.pg || hop.to == c.to {
			return true
		}
	}
	return false
}

// compareFills is loadChange.compareFills for the chain's OSDs.
func (c *chain) compareFills() int {
	change := make(loadChange, maxHops+1)
	for hop := range c.backward {
		change.move(hop.pg, hop.before.to, hop.to)
	}
	return change.compareFills()
}

// loadChange has the bytes that some moves add to the load of each OSD.
type loadChange map[*osd]int64

func (change loadChange) move(p *pg, from, to *osd) {
	change[from] -= int64(p.load())
	change[to] += int64(p.load())
}

// compareFills compares the OSDs' fills after the moves with their fills before, fullest first. A negative result means
// that the moves make them more even.
func (change loadChange) compareFills() int {
	var before, after []uint64
	for o, bytes := range change {
		before, after = append(before, o.fill), append(after, o.fillAt(o.load+uint64(bytes)))
	}
	descending := func(a, b uint64) int { return cmp.Compare(b, a) }
	slices.SortFunc(before, descending)
	slices.SortFunc(after, descending)
	return slices.Compare(after, before)
}
