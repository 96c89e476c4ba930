package balance

import (
	"fmt"
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// balancePrimaries adjusts each replicated pool so that the number of PGs for which an OSD is primary differs from the
// OSD's fair share by at most one. This moves no data.
func (pl *planner) balancePrimaries() {
	for _, p := range pl.pools {
		if !p.CanShift() || p.skipped || pl.plan.cutShort() {
			continue
		}
		e := pl.newElection(p)
		over := func(id osdmap.OSDID) bool { return e.surplus(id) >= primaryUnit }
		under := func(id osdmap.OSDID) bool { return e.surplus(id) <= -primaryUnit }
		e.shift(over, under)
		e.shift(over, func(id osdmap.OSDID) bool { return e.surplus(id) < 0 })
		e.shift(func(id osdmap.OSDID) bool { return e.surplus(id) > 0 }, under)
		pl.addPrimaries(p, e)
		if slices.ContainsFunc(pl.osds, func(o osd) bool { return over(o.id) || under(o.id) }) {
			pl.block("pool "+p.Name, "keeps uneven primaries: Ceph changes a PG's primary only after its backfill")
		}
	}
}

// primaryUnit is the fixed-point scale for fractional primary counts: a value of primaryUnit represents one primary. It
// is divisible by every number up to 16, so shares are exact.
const primaryUnit = 720720

// election assigns the primaries of one pool. To compute each OSD's fair share of primaries, every PG is split equally
// among the OSDs that are eligible to be its primary. This guarantees that an assignment exists in which every OSD is
// within one primary of its share.
type election struct {
	seats []seat    // by PG
	led   [][]*seat // by OSD: the PGs for which it is primary
	share []int64   // by OSD, in units of 1/primaryUnit
}

// seat is the primary role of one PG.
type seat struct {
	eligible    []osdmap.OSDID
	was, holder osdmap.OSDID
}

func (e *election) surplus(id osdmap.OSDID) int64 {
	return int64(len(e.led[id]))*primaryUnit - e.share[id]
}

func (c *cluster) newElection(p *pool) *election {
	e := &election{seats: make([]seat, len(p.pgs)), led: make([][]*seat, len(c.osds)), share: make([]int64, len(c.osds))}
	for i := range p.pgs {
		g, s := &p.pgs[i], &e.seats[i]
		entry, ok := c.osdmap.UpmapPrimary(g.id)
		if !ok {
			entry = osdmap.NoOSD
		}
		if s.was = c.primaryOf(g, entry); s.was == osdmap.NoOSD {
			s.holder = s.was
			continue
		}
		s.holder, e.led[s.was] = s.was, append(e.led[s.was], s)
		for _, id := range g.osds {
			// If a rule has several take steps, only OSDs chosen by the first step may be primary, because that step
			// often selects the faster devices.
			if c.primaryOf(g, id) == id && p.rule.allows(withPrimary(g.osds, id)) {
				s.eligible = append(s.eligible, id)
			}
		}
		if !slices.Contains(s.eligible, s.was) {
			// keep the primary if an operator chose it, or if the mapping violates the rule
			s.eligible = []osdmap.OSDID{s.was}
		}
		for _, id := range s.eligible {
			e.share[id] += primaryUnit / int64(len(s.eligible))
		}
		if _, remapped := c.osdmap.PGTemp(g.id); p.rule.forCeph && (remapped || !slices.Equal(g.osds, g.start)) {
			// Skip a remapped PG, because Ceph's monitors check a new primary against the acting set, which may differ
			// from the planned mapping.
			s.eligible = nil
		}
	}
	return e
}

// primaryOf returns the up primary that a PG would have given the specified pg_upmap_primaries entry. Primary affinity
// is applied after the entry, so an OSD with a lower affinity declines the primary role for a corresponding fraction of
// its PGs.
func (c *cluster) primaryOf(p *pg, entry osdmap.OSDID) osdmap.OSDID {
	primary, seed := osdmap.NoOSD, placement.Seed(&p.pool.Pool, p.id)
	for _, id := range slices.DeleteFunc(withPrimary(p.osds, entry), c.osdmap.IsDown) {
		if crush.Weight(crush.Hash2(seed, uint32(id))>>16) < c.osdmap.PrimaryAffinity(id) {
			return id
		}
		if primary == osdmap.NoOSD {
			primary = id
		}
	}
	return primary
}

// shift transfers primary roles from donors (OSDs that satisfy gives) to takers (OSDs that satisfy takes), for as long
// as a chain of PGs connects a donor to a taker.
func (e *election) shift(gives, takes func(osdmap.OSDID) bool) {
	via := make([]*seat, len(e.led)) // by OSD: the PG through which the search reached that OSD
	for start := range osdmap.OSDID(len(e.led)) {
		// After a failed search, the marks in via are kept: none of the visited OSDs has a path to an OSD that can take
		// a primary, so later searches can skip them.
		for via[start] == nil && gives(start) {
			reached, end := e.search(start, via, takes)
			if end == osdmap.NoOSD {
				break
			}
			for id := end; id != start; {
				s, from := via[id], via[id].holder
				e.led[from] = slices.DeleteFunc(e.led[from], func(other *seat) bool { return other == s })
				s.holder, e.led[id] = id, append(e.led[id], s)
				id = from
			}
			for _, id := range reached {
				via[id] = nil
			}
		}
	}
}

// search finds a shortest chain of PGs from start to a taker (an OSD that satisfies takes). Among direct neighbors, it
// prefers the taker that is furthest below its share. It returns the OSDs that it marked in via, and the taker or
// NoOSD.
func (e *election) search(start osdmap.OSDID, via []*seat, takes func(osdmap.OSDID) bool) ([]osdmap.OSDID, osdmap.OSDID) {
	reached, end := []osdmap.OSDID{start}, osdmap.NoOSD
	via[start] = new(seat)
	for i := 0; i < len(reached) && end == osdmap.NoOSD; i++ {
		for _, s := range e.led[reached[i]] {
			for _, id := range s.eligible {
				if via[id] != nil {
					continue
				}
				via[id], reached = s, append(reached, id)
				if takes(id) && (end == osdmap.NoOSD || e.surplus(id) < e.surplus(end)) {
					end = id
				}
			}
		}
	}
	return reached, end
}

func (pl *planner) addPrimaries(p *pool, e *election) {
	had := make([]int, len(pl.osds))
	for _, s := range e.seats {
		if s.was != osdmap.NoOSD {
			had[s.was]++
		}
	}
	describe := func(id osdmap.OSDID) string {
		return fmt.Sprintf("%v %d → %d (share %d)", id, had[id], len(e.led[id]), (e.share[id]+primaryUnit/2)/primaryUnit)
	}
	for i, s := range e.seats {
		if s.holder == s.was {
			continue
		}
		g := &p.pgs[i]
		m := Move{PG: g.id, Kind: SetPrimary, Primary: s.holder}
		if s.holder == g.osds[0] {
			m.Primary = osdmap.NoOSD
		}
		m.Reason = fmt.Sprintf("primaries in this pool: %s, %s", describe(s.was), describe(s.holder))
		pl.add(m, g.osds)
	}
}
