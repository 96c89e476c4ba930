package durability

import (
	"encoding/binary"
	"math"
	"slices"
)

// none stands for no unit, group or host.
const none = -1

// unit is something that fails as a whole.
type unit struct {
	kind         Cause
	osds         []int32 // nil for the power supply, which takes other hosts each time
	rate, window float64
	size         float64 // share of the pool's OSDs
	repair       repair  // its window differs from the unit's if the failure is temporary
}

// group is the PGs on one copyset, which are lost together.
type group struct {
	osds   []int32
	intact int     // as in PG
	count  float64 // how many groups this one stands for; 1 unless the PGs are unlisted
	pgs    float64 // how many PGs it has
	bytes  float64 // of user data

	// The next three describe the unreadable sectors on any k shards.
	flawed    float64 // -ln of the probability that there is none
	flaws     float64 // how many are expected
	flawsRate float64 // how many appear in a year
}

func (g *group) isDegraded() bool { return g.intact < len(g.osds) }

// flawChance returns the probability that the group cannot be rebuilt from its last k shards.
func (g *group) flawChance() float64 { return -math.Expm1(-g.flawed) }

// model is one pool in the form that sampling needs.
type model struct {
	*Cluster
	pool     *Pool
	hosts    [][]int32 // the OSDs of each host
	units    []unit
	unitOf   [unitKinds][]int32 // by kind and OSD; nil if the kind never fails
	power    int32              // the unit of the power supply
	groups   []group
	groupsOf [][]int32 // by OSD
	bytes    float64   // of user data
	healed   float64   // when the shards that are missing now will be back

	pgCount, domainCount float64
	// By the number of shards that a PG can still spare: the share of a rebuild that belongs to other pools, and is at
	// least as urgent because they have little redundancy.
	rivals []float64
}

func newModel(c *Cluster, p *Pool, r *Risks) *model {
	m := &model{Cluster: c, pool: p, hosts: c.members(HostLoss), groupsOf: make([][]int32, len(c.OSDs))}
	m.units, m.power = []unit{{kind: PowerFailure}}, 0
	m.pgCount, m.domainCount = p.Unlisted+float64(len(p.PGs)), float64(max(int(slices.Max(p.Domain))+1, p.Size))
	if p.Unlisted > 0 {
		m.addShapes(r)
		return m
	}
	index := make(map[string]int, len(p.PGs))
	var key []byte
	for _, pg := range p.PGs {
		osds := slices.Clone(pg.OSDs)
		slices.Sort(osds[:pg.Intact])
		slices.Sort(osds[pg.Intact:])
		key = append(key[:0], byte(pg.Intact))
		for _, osd := range osds {
			key = binary.LittleEndian.AppendUint32(key, uint32(osd))
		}
		i, known := index[string(key)]
		if !known {
			i = len(m.groups)
			index[string(key)] = i
			m.groups = append(m.groups, group{osds: osds, intact: pg.Intact, count: 1})
			for _, osd := range osds {
				m.groupsOf[osd] = append(m.groupsOf[osd], int32(i))
			}
		}
		m.addPG(&m.groups[i], pg.Bytes, r)
	}
	return m
}

// addPG adds a PG with shards of the given size to a group.
func (m *model) addPG(g *group, shard float64, r *Risks) {
	data := shard * float64(m.pool.K)
	g.pgs++
	g.bytes += data
	m.bytes += data * g.count
	rate := 0.0
	for _, osd := range g.osds {
		rate += r.SectorErrors * data / max(m.OSDs[osd].Capacity, shard, 1) / float64(len(g.osds))
	}
	// A scrub clears all shards of a PG at once, and the last one was anywhere from 0 to a whole interval ago.
	oldest, onRead := rate*years(r.Scrub), r.BitErrors*8*data
	aged := oldest / 2
	if oldest > 1e-6 { // below that, the exact form only adds rounding errors
		aged = -math.Log(-math.Expm1(-oldest) / oldest)
	}
	g.flawed += aged + onRead
	g.flaws += oldest/2 + onRead
	g.flawsRate += rate
}

// addUnits adds the units of one kind.
func (m *model) addUnits(kind Cause, r *Risks, members [][]int32, repairs []repair) {
	if kind == PowerFailure {
		m.units[m.power] = unit{kind: kind, rate: r.PowerFailures, window: repairs[0].window, repair: repairs[0]}
		return
	}
	m.unitOf[kind] = slices.Repeat([]int32{none}, len(m.OSDs))
	usable := 0
	for _, domain := range m.pool.Domain {
		if domain >= 0 {
			usable++
		}
	}
	for i, osds := range members {
		u := unit{kind: kind, osds: osds, rate: r.rate(kind), window: years(r.Downtime)}
		if kind == RackOutage { // the monitors do not mark a whole rack out
			u.repair = repair{wait: u.window, window: u.window}
		} else {
			u.repair = repairs[i]
		}
		switch {
		case !kind.isTemporary():
			u.window = u.repair.window
		// A long outage ends early if the data is rebuilt elsewhere. That needs k shards, which a PG that has only
		// just dropped below min_size has if min_size is above k.
		case m.pool.MinSize > m.pool.K && !u.repair.fatal && !u.repair.stuck:
			u.window = min(u.window, u.repair.window)
		}
		inPool := 0
		for _, osd := range osds {
			m.unitOf[kind][osd] = int32(len(m.units))
			if m.pool.Domain[osd] >= 0 {
				inPool++
			}
		}
		u.size = float64(max(inPool, 1)) / float64(max(usable, 1)) // an OSD that is being drained still has shards
		m.units = append(m.units, u)
	}
}

// copysets returns the number of distinct sets of OSDs that hold a PG.
func (m *model) copysets() int {
	if m.pool.Unlisted > 0 {
		return m.expectedCopysets()
	}
	if !slices.ContainsFunc(m.groups, func(g group) bool { return g.isDegraded() }) {
		return len(m.groups)
	}
	sets := make([][]int32, len(m.groups))
	for i, g := range m.groups {
		sets[i] = slices.Sorted(slices.Values(g.osds))
	}
	slices.SortFunc(sets, slices.Compare)
	return len(slices.CompactFunc(sets, slices.Equal))
}
