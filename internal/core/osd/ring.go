package osd

import (
	"cmp"
	"slices"

	"zeph/internal/core"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Ring decides which OSDs of a large cluster ping each other even while they are idle (protocol 15.17). Every OSD
// computes the same links from the osdmap, so they need no messages to agree. The zero value is ready to use, and OSDs
// on the same goroutine may share one.
//
// The OSDs that are up form a ring, ordered by a hash of their ids. Each picks a few neighbors among those that follow
// it, and accepts about as many from those that precede it. An OSD that comes or goes therefore changes only links near
// its own place, and the other OSDs keep their connections and their timers.
type Ring struct {
	crush *crush.Map
	osds  []osdmap.OSDID // sorted by id
	picks int
	links [][]osdmap.OSDID // the neighbors of each OSD in osds
}

const (
	minPicks, maxPicks = 4, 32
	candidatesPerPick  = 16
)

// picksFor returns how many neighbors each OSD picks, given mon_osd_min_down_reporters. At least half of them lie
// outside any one failure domain if the others can take that many, so enough reporters survive its failure.
func picksFor(reporters int) int { return max(minPicks, 2*min(reporters, maxPicks/2)) }

// maxPickers returns how many OSDs may pick the same one. The surplus leaves those that pick last a choice.
func maxPickers(picks int) int { return picks + picks/4 }

// neighbours returns the OSDs that are linked to the given one, in a ring of the sorted osds. The caller must not
// modify osds or the result.
func (r *Ring) neighbours(tree *crush.Map, osds []osdmap.OSDID, id osdmap.OSDID, picks int) []osdmap.OSDID {
	if r.crush != tree || r.picks != picks || !slices.Equal(r.osds, osds) {
		*r = Ring{tree, osds, picks, link(tree, osds, picks)}
	}
	if at, found := slices.BinarySearch(r.osds, id); found {
		return r.links[at]
	}
	return nil
}

// place is an OSD's entry in the ring while its links are chosen.
type place struct {
	index   int      // in the list of OSDs
	hash    uint64   // determines the order
	buckets []int    // indexes of the buckets that contain the OSD, from the root down
	picked  []*place // the neighbors that it has picked
	pickers int      // number of OSDs that have picked it
}

// link returns the neighbors of each OSD. All OSDs make one pick before any makes the next, so that they share the few
// OSDs of a small failure domain fairly.
func link(tree *crush.Map, osds []osdmap.OSDID, picks int) [][]osdmap.OSDID {
	if tree == nil {
		tree = new(crush.Map)
	}
	ring := placesOf(tree, osds)
	twice := slices.Concat(ring, ring) // so that the candidates are a slice
	candidates := min(candidatesPerPick*picks, len(ring)-1)
	links := make([][]osdmap.OSDID, len(osds))
	crowds := make(crowding, len(tree.Buckets))
	for round := range picks {
		wanted := 0
		if round == picks-1 { // only now, because such picks pass a change on to OSDs further away
			wanted = picks / 2
		}
		for i, p := range ring {
			q := crowds.pick(p, twice[i+1:][:candidates], wanted, maxPickers(picks))
			if q == nil {
				continue
			}
			p.picked = append(p.picked, q)
			q.pickers++
			links[p.index] = append(links[p.index], osds[q.index])
			links[q.index] = append(links[q.index], osds[p.index])
		}
	}
	return links
}

// placesOf returns the OSDs in the order of the ring.
func placesOf(tree *crush.Map, osds []osdmap.OSDID) []*place {
	parents := make(map[crush.ItemID]int) // the first bucket that contains an item, as the monitors count reporters
	for i := range slices.Backward(tree.Buckets) {
		if b := &tree.Buckets[i]; !b.IsShadow() {
			for _, item := range b.Items {
				parents[item.ID] = i
			}
		}
	}
	ring := make([]*place, len(osds))
	for i, id := range osds {
		p := &place{index: i, hash: core.RandFor(uint64(id), "ring").Uint64()}
		for b, ok := parents[crush.ItemID(id)]; ok; b, ok = parents[tree.Buckets[b].ID] {
			p.buckets = append(p.buckets, b)
		}
		slices.Reverse(p.buckets)
		ring[i] = p
	}
	slices.SortStableFunc(ring, func(a, b *place) int { return cmp.Compare(a.hash, b.hash) })
	return ring
}

// crowding counts, for each bucket, how many of one OSD and its picks are in it. It is all zero between two picks.
type crowding []int

// pick returns the first of the candidates that lie in the least crowded buckets, or nil if none is available. That
// spreads the neighbors over the failure domains of every level, whichever one mon_osd_reporter_subtree_level names.
//
// Among equals, it prefers an OSD with fewer than the wanted number of pickers. It skips those that have reached limit.
func (c crowding) pick(p *place, candidates []*place, wanted, limit int) (best *place) {
	c.count(p, 1)
	defer c.count(p, -1)
	for _, q := range candidates {
		if q.pickers >= limit || slices.Contains(p.picked, q) || slices.Contains(q.picked, p) {
			continue
		}
		if best == nil || cmp.Or(c.compare(q, best), min(q.pickers, wanted)-min(best.pickers, wanted)) < 0 {
			best = q
		}
	}
	return best
}

// count adds n for an OSD and for each of its picks.
func (c crowding) count(p *place, n int) {
	add := func(q *place) {
		for _, b := range q.buckets {
			c[b] += n
		}
	}
	add(p)
	for _, q := range p.picked {
		add(q)
	}
}

// compare orders two OSDs by how crowded their buckets are. The widest buckets decide first.
func (c crowding) compare(a, b *place) int {
	at := func(p *place, depth int) int {
		if depth >= len(p.buckets) {
			return 0
		}
		return c[p.buckets[depth]]
	}
	for depth := range max(len(a.buckets), len(b.buckets)) {
		if order := cmp.Compare(at(a, depth), at(b, depth)); order != 0 {
			return order
		}
	}
	return 0
}
