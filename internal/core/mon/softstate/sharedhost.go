package softstate

import (
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// SharedHosts is a pool in which some PGs have several replicas on one host, because separate take … emit sequences of
// its CRUSH rule have chosen that host. Such a mapping satisfies the rule, since the sequences are independent.
type SharedHosts struct {
	Pool     osdmap.Pool
	PGs      int // number of such PGs
	AllOnOne int // how many of them have no replica on another host

	// The first such PG, and two of its OSDs that share a host.
	PG   osdmap.PGID
	OSDs [2]osdmap.OSDID
}

// SharedHosts returns the pools in which separate take steps put several replicas of a PG on one host.
func (p *Mappings) SharedHosts() []SharedHosts { return p.examineRules().shared }

// SharesHosts reports whether separate take steps put several replicas on one host in a sample of a pool's PGs. It does
// not map them all, because the leader is blocked meanwhile.
func SharesHosts(m *osdmap.Map, pool *osdmap.Pool) bool {
	const sample = 256
	takes := placement.NewConstraints(m, pool).Takes()
	if len(takes) < 2 {
		return false
	}
	mapper, err := placement.New(m)
	if err != nil {
		return false
	}
	hosts, found := hostsOf(m), SharedHosts{}
	var s placement.Scratch
	for seed := range min(pool.PGNum, sample) {
		pg := pool.PGOf(seed)
		found.add(pg, mapper.Upmapped(pg, mapper.Map(&s, pool, pg).Raw), takes, hosts)
	}
	return found.PGs > 0
}

// findSharedHosts examines all PGs of a pool. Like badPGs, it includes OSDs that are down, and ignores pg_temp.
func findSharedHosts(t *placement.Table, pool *osdmap.Pool, takes []placement.Take, hosts hostIndex) SharedHosts {
	found := SharedHosts{Pool: *pool}
	for seed, at := range t.Pool(pool.ID) {
		pg := pool.PGOf(uint32(seed))
		found.add(pg, t.Mapper().Upmapped(pg, at.Raw), takes, hosts)
	}
	return found
}

// add counts a PG if two of its OSDs are from different take steps and share a host.
func (s *SharedHosts) add(pg osdmap.PGID, osds []osdmap.OSDID, takes []placement.Take, hosts hostIndex) {
	for i := range takes {
		earlier := osds[:min(takes[i].First, len(osds))]
		for _, id := range takes[i].Part(osds) {
			at := slices.IndexFunc(earlier, func(other osdmap.OSDID) bool { return hosts.same(id, other) })
			if at < 0 {
				continue
			}
			if s.PGs == 0 {
				s.PG, s.OSDs = pg, [2]osdmap.OSDID{earlier[at], id}
			}
			s.PGs++
			isElsewhere := func(other osdmap.OSDID) bool { return other != osdmap.NoOSD && !hosts.same(id, other) }
			if !slices.ContainsFunc(osds, isElsewhere) {
				s.AllOnOne++
			}
			return
		}
	}
}

// hostIndex holds the host of each OSD, indexed by OSD id. An OSD that is in no host is its own.
type hostIndex []crush.ItemID

func hostsOf(m *osdmap.Map) hostIndex {
	tree, hosts := new(Tree).Of(m.Crush()), make(hostIndex, m.MaxOSD())
	_, hasHosts := m.Crush().TypeNamed("host")
	for id := range hosts {
		hosts[id] = tree.Domain(osdmap.OSDID(id), "host")
		if parent, ok := tree.parents[crush.ItemID(id)]; ok && !hasHosts { // the map has another name for them
			hosts[id] = parent
		}
	}
	return hosts
}

func (h hostIndex) same(a, b osdmap.OSDID) bool { return h.has(a) && h.has(b) && h[a] == h[b] }

func (h hostIndex) has(id osdmap.OSDID) bool { return id >= 0 && int(id) < len(h) }
