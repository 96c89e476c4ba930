package sim

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/scenario"
)

// noZone is the zone of a node that has no added latency to any other node and is unaffected by zone faults. In a run
// without zones, every node has it. Otherwise only the operator and the checkers' own clients do.
const noZone = -1

// geography holds the distances between zones. The zero value describes a run without zones.
type geography struct {
	rtt    [][]time.Duration // round-trip times, indexed by the two zones
	jitter time.Duration     // maximum random addition to the latency of a message between zones
}

func geographyOf(s *scenario.Scenario) geography {
	g := geography{jitter: s.Jitter}
	for a := range s.Zones {
		g.rtt = append(g.rtt, make([]time.Duration, s.Zones))
		for b := range s.Zones {
			g.rtt[a][b] = s.RoundTrip(a, b)
		}
	}
	return g
}

// longestRoundTrip returns an upper bound on the round-trip time that the distance between zones adds.
func (g geography) longestRoundTrip() (most time.Duration) {
	for _, row := range g.rtt {
		most = max(most, slices.Max(row)+2*g.jitter)
	}
	return most
}

// areApart reports whether two nodes are in different zones.
func areApart(a, b *Node) bool { return a.zone != b.zone && a.zone != noZone && b.zone != noZone }

// randomDistance returns the inter-zone latency of a message.
func (w *World) randomDistance(r *core.Rand, from, to *Node) time.Duration {
	if !areApart(from, to) {
		return 0
	}
	return w.zones.rtt[from.zone][to.zone]/2 + randomDuration(r, 0, w.zones.jitter)
}

// randomQuorumTrip returns the inter-zone latency of a commit: the round-trip time from this member to the farthest
// member of the nearest reachable majority.
func (m *member) randomQuorumTrip() time.Duration {
	w := m.l.w
	var trips []time.Duration
	for _, o := range m.l.members {
		if m.reaches(o) {
			trips = append(trips, w.randomDistance(m.l.random(), m.n, o.n)+w.randomDistance(m.l.random(), o.n, m.n))
		}
	}
	slices.Sort(trips)
	return trips[min(len(m.l.members)/2, len(trips)-1)]
}

// placeInZones assigns the monitors and the workload's clients to their zones. OSDs get theirs when they are added.
func (cs *clientSet) placeInZones() {
	for i, n := range cs.c.mons {
		n.zone = cs.c.cfg.MonZone(i)
	}
	clients := cs.nodes()
	for _, t := range cs.tenants {
		clients = append(clients, t.n)
	}
	for i, n := range clients {
		n.zone = cs.c.cfg.ClientZone(i)
	}
}

// nodesByZone returns the daemons and clients in each zone, excluding duplicate OSD daemons (twins).
func (c *Cluster) nodesByZone() [][]*Node {
	all := make([][]*Node, c.cfg.Zones)
	for _, n := range c.w.nodes {
		if n.zone != noZone && !n.isTwin {
			all[n.zone] = append(all[n.zone], n)
		}
	}
	return all
}

// zoneOutage cuts the power to all daemons in one zone, and later restarts them in a random order.
func zoneOutage(f *fault) {
	back := randomDuration(f.rand, 500*time.Millisecond, 10*time.Second)
	for _, n := range pick(f.rand, f.c.nodesByZone()...) {
		if n.disk != nil || n.member != nil {
			n.Crash(true)
			f.after(back, back+time.Second, func() { f.c.restart(n) })
		}
	}
}

// zonePartition partitions one zone, including its clients, from one other zone or from all of them.
func zonePartition(f *fault) {
	zones := f.c.nodesByZone()
	i := f.rand.IntN(len(zones))
	own := zones[i]
	others := slices.Delete(zones, i, i+1)
	far := slices.Concat(others...)
	if f.chance(50) {
		far = pick(f.rand, others...)
	}
	f.partitionBetween(own, far, f.chance(75), 500*time.Millisecond, 10*time.Second)
}

// fitZones adapts a generated run to the zones of the given scenario: it ensures that there are enough hosts for the
// pools, raises timeouts that are too short for the inter-zone latency, and adds zone faults. Values that the given
// scenario sets are left alone.
func fitZones(generated, given *scenario.Scenario) {
	if given.Mons == 0 && given.MonZones != nil {
		generated.Mons = len(given.MonZones)
	}
	if given.OSDs == 0 && given.OSDHosts == nil {
		generated.OSDs = max(generated.OSDs, given.Hosts, given.Racks, given.Zones*hostsPerZone(given))
	}
	if given.Hosts == 0 && given.OSDHosts == nil {
		generated.Hosts = generated.OSDs
	}
	if len(given.Pools) > 0 { // Clear the generated PG count and sizes, so that Fill takes them from the first pool.
		generated.PGs, generated.Size, generated.MinSize = 0, 0, 0
	}
	trip := geographyOf(given).longestRoundTrip()
	switch {
	case given.Grace != 0:
	case len(given.ZoneGraces) > 0:
		generated.Grace = slices.Min(given.ZoneGraces)
		generated.Heartbeat = cmp.Or(given.Heartbeat, generated.Grace/4)
	default:
		generated.Grace = max(generated.Grace, 10*trip)
	}
	// The "pool" fault may cut the lease to a quarter of its length, and even that must be longer than a round trip.
	if given.Lease == 0 {
		generated.Lease = min(max(generated.Lease, 8*trip), time.Minute)
	}
	if given.Faults == nil && given.Steps == nil && !given.SetsZero("faults") {
		for _, kind := range []string{"zone-outage", "zone-partition"} {
			generated.Faults = append(generated.Faults, scenario.Fault{Kind: kind, Every: 10 * time.Second})
		}
	}
	if given.End == "" && generated.End == scenario.Lost && !hasSpareInEachZone(generated) {
		generated.End = scenario.Healed
	}
}

// hostsPerZone returns the maximum number of hosts that a PG needs in a single zone.
func hostsPerZone(s *scenario.Scenario) int {
	most := 1
	for _, p := range s.Pools {
		most = max(most, p.PerZone)
	}
	return most
}

// hasSpareInEachZone reports whether every zone has a host that can take over from a lost one.
func hasSpareInEachZone(s *scenario.Scenario) bool { return s.Hosts >= s.Zones*(hostsPerZone(s)+1) }
