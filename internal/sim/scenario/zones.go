package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"zeph/internal/text/units"
)

// Link sets the round-trip time between two particular zones.
type Link struct {
	// Two zones, such as [z0, z2].
	Between []string `json:"between" yaml:"between"`
	// Round-trip time between them, in place of cluster.rtt.
	RTT time.Duration `json:"rtt" yaml:"rtt"`
}

// maxRTT limits round-trip times and jitter. Beyond it, a handshake would not finish within wire.HelloTimeout.
const maxRTT = time.Second

// ZoneName returns the name of a zone's CRUSH bucket, such as z1.
func ZoneName(zone int) string { return "z" + strconv.Itoa(zone) }

// zoneNumber parses a zone such as z1 or 1. It returns -1 if the name is invalid.
func zoneNumber(name string) int { return numberOf("zone", name) }

// MonZone returns the zone of the nth monitor, counting from 0. The scenario must have zones.
func (s *Scenario) MonZone(n int) int { return s.zoneAt(s.MonZones, n) }

// ClientZone returns the zone of the nth client, counting from 0. The scenario must have zones.
func (s *Scenario) ClientZone(n int) int { return s.zoneAt(s.ClientZones, n) }

// zoneAt returns the nth zone of a list that repeats. An empty list stands for all zones.
func (s *Scenario) zoneAt(list []string, n int) int {
	if len(list) == 0 {
		return n % s.Zones
	}
	return zoneNumber(list[n%len(list)])
}

// RoundTrip returns the round-trip time between two zones, which is 0 within a zone.
func (s *Scenario) RoundTrip(a, b int) time.Duration {
	if a == b {
		return 0
	}
	if i := s.linkBetween(a, b); i >= 0 {
		return s.Links[i].RTT
	}
	return s.RTT
}

// linkBetween returns the index of the first link between two different zones, or -1.
func (s *Scenario) linkBetween(a, b int) int {
	return slices.IndexFunc(s.Links, func(l Link) bool {
		has := func(zone int) bool {
			return slices.ContainsFunc(l.Between, func(name string) bool { return zoneNumber(name) == zone })
		}
		return has(a) && has(b)
	})
}

// checkZones validates the zones, the distances between them, and the zones of monitors and clients.
func (s *Scenario) checkZones(c *checker) {
	if len(s.ZoneGraces) > 0 {
		c.want(len(s.ZoneGraces) == s.Zones, "settings.zone_graces",
			"zone_graces: expected one for each zone; the cluster has %s", units.CountText(s.Zones, "zone"))
		c.want(slices.Min(s.ZoneGraces) >= s.Grace, "settings.zone_graces",
			"zone_graces: expected at least %v, the osd_heartbeat_grace that the monitors apply", s.Grace)
	}
	if s.Zones == 0 {
		for _, k := range []struct {
			key   string
			given bool
		}{
			{"rtt", s.RTT != 0}, {"jitter", s.Jitter != 0}, {"links", s.Links != nil},
			{"mon_zones", s.MonZones != nil}, {"client_zones", s.ClientZones != nil},
		} {
			c.want(!k.given, "cluster."+k.key, "%s: requires the key cluster.zones", k.key)
		}
		return
	}
	c.want(s.Zones >= 2 && s.Zones <= s.Hosts, "cluster.zones",
		"zones %d: expected at least 2, and at most %d, the number of hosts", s.Zones, s.Hosts)
	c.want(s.Racks%s.Zones == 0, "cluster.racks", "%s: expected a multiple of %d, so that each rack is in one zone",
		units.CountText(s.Racks, "rack"), s.Zones)
	c.want(s.RTT >= 0 && s.RTT <= maxRTT, "cluster.rtt", "rtt %v: expected at most %v", s.RTT, maxRTT)
	c.want(s.Jitter >= 0 && s.Jitter <= maxRTT, "cluster.jitter", "jitter %v: expected at most %v", s.Jitter, maxRTT)
	for i, l := range s.Links {
		s.checkLink(c, i, l)
	}
	s.checkZoneNames(c, "cluster.mon_zones", s.MonZones)
	s.checkZoneNames(c, "cluster.client_zones", s.ClientZones)
	c.want(s.MonZones == nil || len(s.MonZones) == s.Mons, "cluster.mon_zones",
		"mon_zones: expected one zone for each monitor, and the cluster has %d", s.Mons)
}

// swarmZoneProblems returns the problems with zones and settings that a swarm scenario has for every seed. Where the
// seed picks a value, it assumes the most permissive one.
func (s Scenario) swarmZoneProblems() []problem {
	const plenty = 1 << 16
	s.Pools, s.Faults = slices.Clone(s.Pools), slices.Clone(s.Faults) // Fill modifies them
	s.Mons, s.OSDs, s.Grace = cmp.Or(s.Mons, len(s.MonZones), 9), cmp.Or(s.OSDs, len(s.OSDHosts), plenty), cmp.Or(s.Grace, 1)
	if len(s.Pools) == 0 {
		s.PGs = cmp.Or(s.PGs, plenty)
	}
	s.Fill()
	c := new(checker)
	s.checkZones(c)
	s.checkSettings(c)
	if s.Zones > 0 && len(s.Pools) > 0 {
		s.checkPools(c)
	}
	if s.Zones > 0 {
		s.checkSteps(c)
	}
	return c.problems
}

func (s *Scenario) checkLink(c *checker, i int, l Link) {
	path := fmt.Sprintf("cluster.links[%d]", i)
	c.want(l.RTT > 0 && l.RTT <= maxRTT, path+".rtt", "rtt %v: expected a duration above zero, up to %v", l.RTT, maxRTT)
	if !s.checkZoneNames(c, path+".between", l.Between) {
		return
	}
	if len(l.Between) != 2 || zoneNumber(l.Between[0]) == zoneNumber(l.Between[1]) {
		c.want(false, path+".between", "between: expected two different zones, such as [z0, z1]")
		return
	}
	c.want(s.linkBetween(zoneNumber(l.Between[0]), zoneNumber(l.Between[1])) == i, path+".between",
		"between: an earlier link already connects %s and %s", l.Between[0], l.Between[1])
}

// checkZoneNames checks that all names refer to existing zones, and reports whether they do.
func (s *Scenario) checkZoneNames(c *checker, path string, names []string) bool {
	before := len(c.problems)
	for _, name := range names {
		n := zoneNumber(name)
		c.want(n >= 0 && n < s.Zones, path, "zone %q: expected z0 to %s", name, ZoneName(s.Zones-1))
	}
	return len(c.problems) == before
}

// checkPerZone validates a pool that keeps several replicas or shards in each zone.
func (s *Scenario) checkPerZone(c *checker, path string, p *Pool) {
	if p.Domain != "zone" {
		c.want(false, path, "per_zone: requires failure_domain: zone")
	} else if s.Zones > 0 {
		hosts := s.Hosts / s.Zones
		c.want(p.PerZone >= 1 && p.PerZone <= hosts, path,
			"per_zone %d: expected 1 to %d, the number of hosts in the smallest zone", p.PerZone, hosts)
	}
}

// checkKind checks that a kind of random fault exists and applies to the cluster.
func (s *Scenario) checkKind(c *checker, path, name string) {
	k := KindNamed(name)
	if k == nil {
		c.want(false, path, "%v", unknownWord("fault", name, KindLabels()))
		return
	}
	c.exists(!k.NeedsZones || s.Zones > 0, path, "fault %s: requires a scenario with cluster.zones", name)
}
