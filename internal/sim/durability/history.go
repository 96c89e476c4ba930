package durability

import (
	"math/rand/v2"
	"slices"
)

// failure is a unit that is down.
type failure struct {
	unit  int32
	until float64
}

// history is the state of one sample: which OSDs are down, and why.
type history struct {
	*model
	rand       *rand.Rand
	keep       int  // a group with fewer shards is a casualty
	sectors    bool // so is one with exactly that many, if one of them is flawed
	needsUp    bool // shards that are only away count as missing
	powerHosts int  // how many hosts a power failure takes
	fewest     int  // with fewer OSDs down, there is no casualty

	now      float64
	early    bool      // the shards that were missing at the start still are
	failures []failure //
	isFailed []bool    // by unit
	since    []float64 // by unit: when it last failed
	down     []int32   // OSDs, in the order in which they went down
	recent   int       // index in down of the first OSD that the latest event took
	latest   int32     // the unit of the latest event, or none if all failures count as one event
	owner    []int32   // by OSD: the unit that took it down, or none

	hostOrder []int32 // a permutation of the hosts, from which power failures draw
	visited   []int   // by group: the value of visit when casualties last looked at it
	visit     int
	hits      []hit // see hitsOn
	work      int   // elementary steps so far: a measure of time that is the same on every machine
}

// eventWork is the work of picking and applying an event, apart from its OSDs.
const eventWork = 20

func newHistory(m *model, r *rand.Rand) *history {
	h := &history{model: m, rand: r, isFailed: make([]bool, len(m.units)), visited: make([]int, len(m.groups))}
	h.owner, h.since = slices.Repeat([]int32{none}, len(m.OSDs)), make([]float64, len(m.units))
	for host := range m.hosts {
		h.hostOrder = append(h.hostOrder, int32(host))
	}
	return h
}

// advance ends the failures whose windows are over at time t.
func (h *history) advance(t float64) {
	before := len(h.failures)
	h.failures = slices.DeleteFunc(h.failures, func(f failure) bool {
		h.isFailed[f.unit] = f.until > t
		return f.until <= t
	})
	h.work += eventWork + before
	if len(h.failures) == before {
		return
	}
	h.work += len(h.down)
	h.down = slices.DeleteFunc(h.down, func(osd int32) bool {
		if !h.isFailed[h.owner[osd]] {
			h.owner[osd] = none
		}
		return h.owner[osd] == none
	})
}

// begin records that a unit fails at time t. It reports false if the unit is already down.
func (h *history) begin(u int32, t float64) bool {
	if h.isFailed[u] {
		return false
	}
	h.isFailed[u], h.since[u], h.failures = true, t, append(h.failures, failure{u, t + h.units[u].window})
	return true
}

// strike takes the OSDs of a unit down. A power failure takes the hosts that p says, and random others.
func (h *history) strike(u int32, p *pattern) {
	if u != h.power {
		h.take(u, h.units[u].osds)
		return
	}
	for _, host := range p.hit {
		h.take(u, h.hosts[host])
	}
	order := h.hostOrder
	for left := h.powerHosts - len(p.hit); left > 0; order = order[1:] {
		i := h.rand.IntN(len(order))
		order[0], order[i] = order[i], order[0]
		if !slices.Contains(p.hit, order[0]) && !slices.Contains(p.spared, order[0]) {
			h.take(u, h.hosts[order[0]])
			left--
		}
	}
}

func (h *history) take(u int32, osds []int32) {
	h.work += len(osds)
	for _, osd := range osds {
		if h.owner[osd] == none {
			h.owner[osd], h.down = u, append(h.down, osd)
		}
	}
}

// apply moves on to time t and lets a unit fail. It reports false if the unit is already down.
func (h *history) apply(u int32, t float64, p *pattern) bool {
	h.advance(t)
	if !h.begin(u, t) {
		return false
	}
	h.now, h.early, h.recent, h.latest = t, t < h.healed, len(h.down), u
	h.strike(u, p)
	return true
}

// holders returns the OSDs that would have a shard of the group now, if nothing had failed.
func (h *history) holders(g *group) []int32 {
	if h.early {
		return g.osds[:g.intact]
	}
	return g.osds
}

// count returns how many shards a group has left, and how many the latest event took.
func (h *history) count(g *group) (left, taken int) {
	h.work += len(g.osds)
	for _, osd := range h.holders(g) {
		if owner := h.owner[osd]; owner == none {
			left++
		} else if owner == h.latest || h.latest == none {
			taken++
		}
	}
	return left, taken
}

// isShort is isCasualty for a group's current failures.
func (h *history) isShort(g *group, critical bool) bool {
	holders := h.holders(g)
	return h.isCasualty(h.hitsOn(holders), len(holders), g.pgs, critical)
}

// casualties returns how many groups other than except the latest event has cost, and the cause for the last of them.
// It may stop counting at limit.
func (h *history) casualties(except int32, limit int) (n int, cause Cause) {
	if len(h.down) < h.fewest {
		return 0, 0
	}
	if h.pool.Unlisted > 0 {
		return h.unlistedCasualties()
	}
	h.visit++
	for _, osd := range h.down[h.recent:] {
		for _, i := range h.groupsOf[osd] {
			if h.visited[i] == h.visit || i == except {
				continue
			}
			h.visited[i] = h.visit
			g := &h.groups[i]
			switch left, taken := h.count(g); {
			case taken == 0 || left > h.keep:
				continue
			case left < h.keep && h.isShort(g, false):
				cause = h.worstKind(h.holders(g))
			case left == h.keep && h.sectors && h.rand.Float64() < g.flawChance() && h.isShort(g, true):
				cause = SectorError
			default:
				continue
			}
			if h.early && g.isDegraded() {
				cause = Degraded
			}
			if n++; n >= limit {
				return n, cause
			}
		}
	}
	return n, cause
}

// worstKind returns the largest kind of unit that holds one of the OSDs down.
func (h *history) worstKind(osds []int32) (kind Cause) {
	for _, osd := range osds {
		if u := h.owner[osd]; u != none {
			kind = max(kind, h.units[u].kind)
		}
	}
	return kind
}

// isOwnedBy reports whether the units that have taken the group's shards are exactly the given ones.
func (h *history) isOwnedBy(g *group, units []int32) bool {
	holders := h.holders(g)
	for _, u := range units {
		if !slices.ContainsFunc(holders, func(osd int32) bool { return h.owner[osd] == u }) {
			return false
		}
	}
	return !slices.ContainsFunc(holders, func(osd int32) bool {
		return h.owner[osd] != none && !slices.Contains(units, h.owner[osd])
	})
}
