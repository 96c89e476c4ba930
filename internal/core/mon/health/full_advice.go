package health

import (
	"slices"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// spaceAdvice returns the steps for OSDs that are short of space, starting with a diagnostic command.
func spaceAdvice(v *softstate.View, ids []osdmap.OSDID) []advice {
	next := []advice{run("zeph osd df")}
	if v.BalancerWouldRelieve(ids) {
		next = append(next, say("other OSDs have room, so let the balancer move data to them").
			run("zeph balancer on"))
	}
	duties := v.Duties(ids)
	// Name only one OSD, because each is judged on the assumption that the others keep their data.
	if i := slices.IndexFunc(ids, func(id osdmap.OSDID) bool { return duties[id].CanStartOver() }); i >= 0 {
		return append(next,
			say("%v is full of obsolete data: its PGs need only %s, and are complete on other OSDs; stop it, "+
				"and give up its store", ids[i], units.SizeText(duties[ids[i]].Bytes)).
				run("zeph osd replace %d --yes", ids[i]),
			say("then start %v with an empty data directory", ids[i]))
	}
	if len(ids) == 0 {
		return append(next, say("add OSDs or delete data"))
	}
	next = append(next, say("make space on %v: delete data that you do not need; deletes still work", ids[0]))
	next = append(next, snapAdvice(v)...)
	next = append(next, gcAdvice("POOL"))
	rules := rulesOf(v.Map)
	next = append(next, growthAdvice(v, rules, ids))
	if !rules.dependOn(func(id osdmap.OSDID) bool { return id == ids[0] }) {
		next = append(next,
			say("if %v is fuller than the others, see what balancing would gain", ids[0]).
				run("zeph balancer eval"))
	}
	return next
}

// gcAdvice points to the chunks that interrupted uploads have left in a pool, which no listing shows.
func gcAdvice(pool string) advice {
	return say("see if uploads that were interrupted over an hour ago still take space").
		run("zeph gc %s --dry-run", pool)
}

// growthAdvice says where new OSDs would relieve the given ones.
func growthAdvice(v *softstate.View, rules poolRules, ids []osdmap.OSDID) advice {
	var domains []string
	for _, id := range ids[:min(len(ids), maxDetails)] {
		if name := fixedDomain(v, rules, id); name != "" && !slices.Contains(domains, name) {
			domains = append(domains, name)
		}
	}
	if len(domains) == 0 {
		return say("add OSDs; data will rebalance onto them")
	}
	kind, _, _ := strings.Cut(domains[0], " ")
	return say("add an OSD to %s, or add a %s; "+
		"every %[2]s holds a replica, so a new disk relieves only its own %[2]s",
		strings.Join(domains, " and to "), kind)
}

// fixedDomain returns the lowest bucket above an OSD whose data cannot move elsewhere, such as "host h1". It returns ""
// if that is true only of a bucket that holds all replicas.
func fixedDomain(v *softstate.View, rules poolRules, id osdmap.OSDID) string {
	for _, at := range v.Tree.Location(id) {
		kind, name, _ := strings.Cut(at, "=")
		if rules.dependOn(func(other osdmap.OSDID) bool { return v.Tree.Name(other, kind) == name }) {
			return kind + " " + name
		}
	}
	return ""
}

// poolRules holds the distinct placement constraints of a map's pools.
type poolRules struct {
	m     *osdmap.Map
	rules map[[2]int64]*placement.Constraints // by rule id and pool size
}

func rulesOf(m *osdmap.Map) poolRules {
	r := poolRules{m, make(map[[2]int64]*placement.Constraints)}
	for pool := range m.Pools() {
		if key := [2]int64{int64(pool.Rule), int64(pool.Size)}; r.rules[key] == nil {
			r.rules[key] = placement.NewConstraints(m, &pool)
		}
	}
	return r
}

// dependOn reports whether some, but not all, replicas of a pool have no place outside a group of OSDs.
func (r poolRules) dependOn(isInGroup func(osdmap.OSDID) bool) bool {
	for _, rule := range r.rules {
		without := rule.Capacity(func(id osdmap.OSDID) bool { return r.m.IsIn(id) && !isInGroup(id) }).Most
		if 0 < without && without < rule.Capacity(r.m.IsIn).Most {
			return true
		}
	}
	return false
}
