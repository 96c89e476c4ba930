package scenario

import (
	"slices"
	"strconv"
	"strings"
)

// Layout is a snapshot of the cluster, against which a step's selectors are resolved. Each runner supplies a Layout,
// and the resolution logic is shared, so a selector means the same in every runner. Daemons and clients have names such
// as osd.3 and mon.a.
type Layout struct {
	OSDs    []OSD
	Mons    []string
	Leader  string   // the monitor that is the leader; empty if there is none
	Clients []string // empty if the runner handles clients separately

	Zones [][]string // the daemons and clients in each zone

	FirstPool string                   // the name of pool 1
	PGs       []string                 // ids of all placement groups, such as 1.0
	Acting    func(pg string) []string // returns the acting set in the newest map, primary first

	Rand interface{ IntN(int) int } // picks the OSD for `any osd`
}

// OSD is an OSD in a Layout.
type OSD struct {
	Name     string
	Location string // such as host=h3 rack=r1
}

// Location returns the CRUSH location of an OSD on the given host, in a cluster with the given number of racks.
func Location(host, racks int) string {
	if racks == 0 {
		return hostLocation(host)
	}
	return hostLocation(host) + " " + rackLocation(host%racks)
}

func hostLocation(n int) string { return "host=h" + strconv.Itoa(n) }

func rackLocation(n int) string { return "rack=r" + strconv.Itoa(n) }

// Select returns the daemons and clients that match any of the selectors, without duplicates. A daemon that is named
// explicitly is returned even if it does not exist.
func (l *Layout) Select(ts ...Selector) []string {
	var all []string
	for _, t := range ts {
		for _, name := range l.selectOne(t) {
			if !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	return all
}

// Targets returns the daemons and clients that a valid step acts on. Unlike Select, it narrows a zone to the members
// that the verb applies to: `out` takes a zone's OSDs, `pause` its monitors too, and `kill` and `cut` also its clients.
func (l *Layout) Targets(s *Step) []string {
	verb, all := VerbNamed(s.Do), l.Select(s.Selectors()...)
	if !s.Selectors().Has(Zone) || verb.Name == "heal" || slices.Contains(verb.Takes, "from") {
		return all
	}
	able := l.Select(Selector{Kind: AllOSDs})
	for _, kind := range []SelectorKind{AllMons, Clients} {
		if slices.Contains(verb.On, kind) {
			able = append(able, l.selectOne(Selector{Kind: kind})...)
		}
	}
	return slices.DeleteFunc(all, func(name string) bool { return !slices.Contains(able, name) })
}

func (l *Layout) selectOne(t Selector) []string {
	switch t.Kind {
	case OneOSD, OneMon:
		return []string{t.String()}
	case Host:
		return l.osdsIn(hostLocation(t.N))
	case Rack:
		return l.osdsIn(rackLocation(t.N))
	case Zone:
		if t.N < len(l.Zones) {
			return l.Zones[t.N]
		}
	case AllOSDs:
		return l.osdsIn("")
	case AllMons:
		return l.Mons
	case Clients:
		return l.Clients
	case Leader:
		if l.Leader != "" {
			return []string{l.Leader}
		}
	case AnyOSD:
		if len(l.OSDs) > 0 {
			return []string{l.OSDs[l.Rand.IntN(len(l.OSDs))].Name}
		}
	case Primary, Replicas, Members:
		return partOf(l.Acting(t.Name), t)
	}
	return nil
}

// osdsIn returns the OSDs in a bucket such as host=h3, or all OSDs if bucket is empty.
func (l *Layout) osdsIn(bucket string) []string {
	var names []string
	for _, o := range l.OSDs {
		if bucket == "" || slices.Contains(strings.Fields(o.Location), bucket) {
			names = append(names, o.Name)
		}
	}
	return names
}

// partOf returns the members of an acting set that a selector names, such as its primary.
func partOf(acting []string, t Selector) []string {
	switch {
	case len(acting) == 0:
		return nil
	case t.Kind == Primary:
		return acting[:1]
	case t.Kind == Replicas:
		return acting[1:]
	}
	return acting[:min(t.N, len(acting))]
}

// OtherSide returns the daemons and clients on the far side of a network fault, such as a partition (`cut`). The own
// argument lists the near side, which is selected by the step's `on` key. A daemon is listed twice if the `from` key
// names it explicitly and also matches it through `others`. Clients count as `others` only if the near side has a zone.
func (l *Layout) OtherSide(s *Step, own []string) []string {
	from := l.Select(s.From...)
	if s.IsFromOthers() {
		others := append(l.osdsIn(""), l.Mons...)
		if s.Selectors().Has(Zone) {
			others = slices.Concat(l.Zones...)
		}
		from = append(from, slices.DeleteFunc(others, func(name string) bool { return slices.Contains(own, name) })...)
	}
	return from
}

// selectPGs returns the placement groups that the selectors name.
func (l *Layout) selectPGs(ts Selectors) []string {
	if ts.Has(AllPGs) {
		return l.PGs
	}
	var all []string
	for _, t := range ts {
		all = append(all, t.Name)
	}
	return all
}
