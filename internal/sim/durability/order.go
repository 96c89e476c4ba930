package durability

import (
	"cmp"
	"math"
	"slices"
)

// hit is what one failure has done to one group.
type hit struct {
	unit   int32
	shards int
	at     float64
	stale  bool // clients have written to the group since
}

func byTime(a, b hit) int { return cmp.Compare(a.at, b.at) }

func shardsOf(hits []hit) (n int) {
	for _, x := range hits {
		n += x.shards
	}
	return n
}

// hitsOn returns the failures that hold some of the OSDs down, oldest first. The next call reuses the slice.
func (h *history) hitsOn(osds []int32) []hit {
	h.hits = h.hits[:0]
	for _, osd := range osds {
		u := h.owner[osd]
		if i := slices.IndexFunc(h.hits, func(x hit) bool { return x.unit == u }); i >= 0 {
			h.hits[i].shards++
		} else if u != none {
			h.hits = append(h.hits, hit{unit: u, shards: 1, at: h.since[u]})
		}
	}
	slices.SortFunc(h.hits, byTime)
	return h.hits
}

// outstanding replays the failures that have hit a group of the given number of shards and PGs, and returns those
// from which it has not recovered yet. It overwrites hits.
//
// Each failure moves the group up in the queue, so its rebuild starts over at a random place among the PGs that are
// at least as endangered. A group of several PGs waits for the last of them.
func (h *history) outstanding(hits []hit, shards int, pgs float64) []hit {
	open := hits[:0]
	for i, latest := range hits {
		until := h.now
		if i+1 < len(hits) {
			until = hits[i+1].at
		}
		open = append(open, latest)
		if until == latest.at {
			continue
		}
		if up := shards - shardsOf(open); up >= h.pool.K {
			h.work += 2 * eventWork * len(open)
			q, place := h.queueOf(open, shards, pgs), math.Pow(h.rand.Float64(), 1/pgs)
			open = slices.DeleteFunc(open, func(x hit) bool {
				return max(latest.at, x.at+h.units[x.unit].repair.wait)+q.time(x.unit, place) <= until
			})
		}
		if shards-shardsOf(open) >= h.pool.MinSize {
			for j := range open {
				open[j].stale = true
			}
		}
	}
	return open
}

// isCasualty reports whether a group with the given failures is really short of shards, although the rebuilds may have
// reached it already. With critical, it asks whether exactly h.keep shards exist, rather than fewer.
func (h *history) isCasualty(hits []hit, shards int, pgs float64, critical bool) bool {
	left := shards
	for _, x := range h.outstanding(hits, shards, pgs) {
		// A shard that is only away cannot serve clients, and is of no use for what they have written since. It still
		// has the old data, though, which is what bad sectors threaten.
		if !h.units[x.unit].kind.isTemporary() || h.needsUp || (x.stale && !critical) {
			left -= x.shards
		}
	}
	return left < h.keep || (critical && left == h.keep)
}

// queue describes the PGs that are rebuilt no later than a group, because they have no more shards to spare.
type queue struct {
	*history
	pgs float64 // in the group
	// Divided by the size of one of the failed units, this is the chance that one of its PGs is missing the same shards.
	overlap float64
	rivals  float64 // see model.rivals
}

func (h *history) queueOf(open []hit, shards int, pgs float64) queue {
	q, missing := queue{history: h, pgs: pgs, overlap: 1}, 0
	for _, x := range open {
		for range x.shards {
			q.overlap *= h.sizeOf(x.unit)
			if missing > 0 { // each shard rules out a failure domain for the next
				q.overlap *= float64(h.pool.Size-missing) / (1 - float64(missing)/h.domainCount)
			}
			missing++
		}
	}
	q.rivals = h.rivals[min(shards-missing-h.pool.K, len(h.rivals)-1)]
	return q
}

// sizeOf returns the share of the pool's OSDs that a unit takes down.
func (h *history) sizeOf(u int32) float64 {
	if u == h.power {
		return float64(h.powerHosts) / float64(len(h.hosts))
	}
	return h.units[u].size
}

// time returns how long it takes to rebuild the group's shards on a unit, from a place in the queue between 0 and 1.
func (q queue) time(u int32, place float64) float64 {
	r := &q.units[u].repair
	last := r.window - r.wait
	if last <= r.first || r.mean <= r.first {
		return r.first
	}
	// Of the unit's PGs, these compete with the group: its own, PGs with the same failures, and other pools' PGs.
	own := min(1, (q.pgs-1)/max(1, q.pgCount*float64(q.pool.Size)*q.sizeOf(u)-1))
	share := 1 - (1-own)*(1-min(1, q.overlap/q.sizeOf(u)))*(1-q.rivals)
	// The exponent gives the times their known mean. It is above 1 if only a few PGs wait for the busiest disk.
	return r.first + (last-r.first)*share*math.Pow(place, max(0, last-r.mean)/(r.mean-r.first))
}

// longestGaps returns, for each of a sequence of failures, how soon the next one must follow to find the group still
// missing all of their shards.
func (h *history) longestGaps(hits []hit, shards int, pgs float64) []float64 {
	gaps := slices.Repeat([]float64{math.Inf(1)}, len(hits))
	for i := range hits {
		open := hits[:i+1]
		var q queue
		canRebuild := shards-shardsOf(open) >= h.pool.K
		if canRebuild {
			q = h.queueOf(open, shards, pgs)
		}
		for _, x := range open {
			u := &h.units[x.unit]
			gaps[i] = min(gaps[i], u.window)
			if canRebuild {
				gaps[i] = min(gaps[i], u.repair.wait+q.time(x.unit, 1))
			}
		}
		h.work += eventWork * len(open)
	}
	return gaps
}

// schedule picks the times at which the units of a pattern fail, so that they are all down at time 0, and none fails
// before -horizon. It returns them in order, with the factor by which the sample's score must be multiplied.
//
// A pattern's weight assumes that each time is uniform in its unit's window. But a group that goes first in the queue
// is only lost if the failures follow each other closely, which such times rarely do. Most samples therefore pick the
// gaps between the failures instead, and count for less. The others keep every combination of times possible.
func (h *history) schedule(g *group, shards int, p *pattern, units []int32, horizon float64) ([]hit, float64) {
	const uniformShare = 0.2
	hits := make([]hit, len(units))
	for i, u := range units {
		hits[i] = hit{unit: u, shards: h.shardsOn(u, g.osds[:shards], p)}
	}
	window := func(x hit) float64 { return min(h.units[x.unit].window, horizon) }
	// density compares the two ways of picking times, for times that both can produce.
	density := func(gaps []float64) float64 {
		ratio := 1.0
		for i, x := range hits {
			ratio *= window(x) / gaps[i] / float64(i+1)
		}
		return ratio
	}
	isMixed := density(h.longestGaps(hits, shards, g.pgs)) > 2
	if isMixed && h.rand.Float64() >= uniformShare {
		h.rand.Shuffle(len(hits), func(i, j int) { hits[i], hits[j] = hits[j], hits[i] })
		at := 0.0
		for i, gap := range slices.Backward(h.longestGaps(hits, shards, g.pgs)) {
			at -= gap * h.rand.Float64()
			hits[i].at = at
			if -at > window(hits[i]) {
				return nil, 0
			}
		}
	} else {
		for i := range hits {
			hits[i].at = -window(hits[i]) * h.rand.Float64()
		}
		slices.SortFunc(hits, byTime)
	}
	if !isMixed {
		return hits, 1
	}
	gaps, next := h.longestGaps(hits, shards, g.pgs), 0.0
	for i, x := range slices.Backward(hits) {
		if next-x.at > gaps[i] {
			return hits, 1 / uniformShare
		}
		next = x.at
	}
	return hits, 1 / (uniformShare + (1-uniformShare)*density(gaps))
}

// shardsOn returns how many of the OSDs one of a pattern's units takes down.
func (h *history) shardsOn(u int32, osds []int32, p *pattern) (n int) {
	for _, osd := range osds {
		losesPower := u == h.power && slices.Contains(p.hit, h.OSDs[osd].Host)
		inUnit := u != h.power && h.unitOf[h.units[u].kind][osd] == u
		if losesPower || inUnit {
			n++
		}
	}
	return n
}
