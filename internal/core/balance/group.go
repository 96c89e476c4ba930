package balance

import (
	"cmp"
	"math/big"
	"slices"
	"strings"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// group is a set of OSDs that should be equally full. They would be if each rule's data could be divided freely among
// the OSDs under the rule's root buckets.
type group struct {
	osds   big.Int // bit set
	roots  []*root // the CRUSH roots whose data belongs on this group's OSDs
	load   uint64
	weight uint64
}

// root is a bucket that a CRUSH rule's take step starts from.
type root struct {
	id   crush.ItemID
	osds big.Int // bit set of the OSDs under this bucket that have nonzero weight
	load uint64
}

func (g *group) fill() uint64 { return mulDiv(g.load, uint64(crush.One), g.weight) }

// name returns the names of the group's roots, such as "default~ssd".
func (g *group) name(m *crush.Map) string {
	var names []string
	for _, r := range g.roots {
		names = append(names, m.ItemName(r.id))
	}
	slices.Sort(names)
	return strings.Join(names, "+")
}

// setShares divides the OSDs into groups, and computes each OSD's fair share of the load and its load limit.
//
// CRUSH roots may overlap: most clusters with a rule for each device class also have a small pool that spans all
// devices. The OSDs of such a cluster cannot all reach the same fill, because most data cannot move between classes.
// Instead, the OSDs of the root with the highest load per unit of weight form a group, and the process repeats with the
// remaining roots and OSDs.
func (c *cluster) setShares(tolerance osdmap.Ratio) {
	var taken big.Int
	for roots := c.roots(); len(roots) > 0; {
		var next *group
		for _, r := range roots {
			if g := c.groupOf(r, roots, &taken); next == nil || g.fill() > next.fill() {
				next = g
			}
		}
		roots = slices.DeleteFunc(roots, func(r *root) bool { return slices.Contains(next.roots, r) })
		taken.Or(&taken, &next.osds)
		c.addGroup(next)
	}
	slices.SortFunc(c.groups, func(a, b *group) int {
		return cmp.Compare(a.name(c.osdmap.Crush()), b.name(c.osdmap.Crush()))
	})
	for _, g := range c.groups {
		for i := range c.osds {
			if g.osds.Bit(i) == 1 {
				o := &c.osds[i]
				o.group, o.share = g, mulDiv(g.load, o.weight, g.weight)
				o.limit = mulDiv(o.share, uint64(osdmap.Whole+tolerance), uint64(osdmap.Whole))
			}
		}
	}
}

// groupOf returns a group made of the OSDs under r that do not belong to a group yet. The group's load is the total
// load of all roots whose ungrouped OSDs are all in the new group.
func (c *cluster) groupOf(r *root, roots []*root, taken *big.Int) *group {
	g := new(group)
	g.osds.AndNot(&r.osds, taken)
	for i := range c.osds {
		g.weight += uint64(g.osds.Bit(i)) * c.osds[i].weight
	}
	var elsewhere big.Int
	for _, other := range roots {
		if elsewhere.AndNot(&other.osds, taken).AndNot(&elsewhere, &g.osds).Sign() == 0 {
			g.roots = append(g.roots, other)
			g.load += other.load
		}
	}
	return g
}

// addGroup adds a group, merging it with any earlier groups that are emptier and can take some of its data.
func (c *cluster) addGroup(g *group) {
	for {
		at := slices.IndexFunc(c.groups, func(old *group) bool {
			return old.fill() <= g.fill() && slices.ContainsFunc(g.roots, func(r *root) bool {
				return new(big.Int).And(&r.osds, &old.osds).Sign() != 0
			})
		})
		if at < 0 {
			c.groups = append(c.groups, g)
			return
		}
		old := c.groups[at]
		c.groups = slices.Delete(c.groups, at, at+1)
		g.osds.Or(&g.osds, &old.osds)
		g.roots, g.load, g.weight = append(g.roots, old.roots...), g.load+old.load, g.weight+old.weight
	}
}

// roots returns the CRUSH roots that have OSDs, with their loads. As a side effect, it subtracts each OSD's fair share
// of a pool's PGs from that OSD's entry in pool.surplus.
func (c *cluster) roots() []*root {
	var roots []*root
	for _, p := range c.pools {
		for _, t := range p.rule.Takes() {
			r := c.rootOf(p, &t)
			at := slices.IndexFunc(roots, func(old *root) bool { return old.id == r.id && old.osds.Cmp(&r.osds) == 0 })
			if at >= 0 {
				roots[at].load += r.load
			} else if r.osds.Sign() != 0 {
				roots = append(roots, r)
			}
		}
	}
	return roots
}

func (c *cluster) rootOf(p *pool, t *placement.Take) *root {
	r := &root{id: t.Root}
	replicas := uint64(0)
	for i := range p.pgs {
		for _, id := range t.Part(p.pgs[i].osds) {
			if o := c.osd(id); o != nil && o.weight > 0 {
				r.load += p.pgs[i].load()
				replicas++
			}
		}
	}
	osds, weight := c.below(t)
	for _, o := range osds {
		r.osds.SetBit(&r.osds, int(o.id), 1)
		p.surplus[o.id] -= int64(mulDiv(replicas*pgUnit, o.weight, weight))
	}
	return r
}

// below returns the OSDs that a rule's take step can choose, and the sum of their weights.
func (c *cluster) below(t *placement.Take) (osds []*osd, weight uint64) {
	for i := range c.osds {
		if o := &c.osds[i]; o.weight > 0 && t.Weight(o.id) > 0 {
			osds, weight = append(osds, o), weight+o.weight
		}
	}
	return osds, weight
}
