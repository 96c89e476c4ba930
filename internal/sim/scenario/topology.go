package scenario

import (
	"slices"

	"zeph/internal/text/units"
)

// numberOf parses the name of a host, rack or zone, such as h1 or 1. It returns -1 if the name is invalid.
func numberOf(kind, name string) int {
	t, err := ParseSelector(kind + " " + name)
	if err != nil || !slices.Contains([]SelectorKind{Host, Rack, Zone}, t.Kind) {
		return -1
	}
	return t.N
}

// countOf returns the number of hosts or racks that a list of their names implies.
func countOf(kind string, names []string) int {
	n := 0
	for _, name := range names {
		n = max(n, numberOf(kind, name)+1)
	}
	return n
}

// HostOf returns the number of the host of one of the initial OSDs.
func (s *Scenario) HostOf(osd int) int {
	if osd < len(s.OSDHosts) {
		return numberOf("host", s.OSDHosts[osd])
	}
	return osd % s.Hosts
}

// RackOf returns the number of a host's rack. All hosts are in rack 0 if the scenario has no racks.
func (s *Scenario) RackOf(host int) int {
	if host < len(s.HostRacks) {
		return numberOf("rack", s.HostRacks[host])
	}
	return host % max(1, s.Racks)
}

// HostLocation returns the CRUSH location of the OSDs on a host.
func (s *Scenario) HostLocation(host int) string {
	at := hostLocation(host)
	if s.Racks > 0 {
		at += " " + rackLocation(s.RackOf(host))
	}
	if s.Zones > 0 {
		at += " zone=" + ZoneName(host%s.Zones)
	}
	return at
}

// checkTopology validates the lists that assign OSDs to hosts, and hosts to racks.
func (s *Scenario) checkTopology(c *checker) {
	if len(s.OSDHosts) > 0 {
		c.want(len(s.OSDHosts) == s.OSDs, "cluster.osd_hosts", "osd_hosts: expected one host for each OSD; the cluster has %s",
			units.CountText(s.OSDs, "osd"))
		checkMembers(c, "osd_hosts", "host", s.OSDHosts, s.Hosts)
	}
	if len(s.HostRacks) == 0 {
		return
	}
	c.want(len(s.HostRacks) >= s.Hosts, "cluster.host_racks", "host_racks: expected one rack for each host; the cluster has %s",
		units.CountText(s.Hosts, "host"))
	if !checkMembers(c, "host_racks", "rack", s.HostRacks, s.Racks) || s.Zones == 0 {
		return
	}
	for host := range s.HostRacks {
		c.want(s.RackOf(host)%s.Zones == host%s.Zones, "cluster.host_racks",
			"host_racks: host h%d is in zone %s, but rack r%d is not", host, ZoneName(host%s.Zones), s.RackOf(host))
	}
}

// checkMembers checks that a list names each of n hosts or racks, and no others, and reports whether it does.
func checkMembers(c *checker, key, kind string, names []string, n int) bool {
	before := len(c.problems)
	used := make(map[int]bool)
	for _, name := range names {
		i := numberOf(kind, name)
		c.want(i >= 0 && i < n, "cluster."+key, "%s: %s %q: expected %c0 to %[4]c%d", key, kind, name, kind[0], max(0, n-1))
		used[i] = true
	}
	for i := 0; i < n && len(c.problems) == before; i++ {
		c.want(used[i], "cluster."+key, "%s: %s %c%d is empty", key, kind, kind[0], i)
	}
	return len(c.problems) == before
}
