package placement

import (
	"fmt"
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Constraints decides which mappings a pool's rule permits. CRUSH satisfies the rule by construction, but an upmap can
// name any OSD, so it has to be checked. Constraints is immutable, and goroutines may share it.
//
// Each take … emit sequence of the rule fills consecutive positions of the mapping. The OSDs at those positions must be
// marked in, have a nonzero CRUSH weight, and lie below the bucket named by the sequence's take step, which also
// determines their device class. They must also respect each step's count: if a step chooses 2 hosts per rack, the OSDs
// in one rack may span at most 2 hosts. The OSDs do not have to be up.
type Constraints struct {
	osds  *osdmap.Map
	rule  string
	size  int
	takes []Take
}

// Take is one take … emit sequence of a rule.
type Take struct {
	Root  crush.ItemID // the bucket that the take step selects; a shadow bucket if it names a device class
	First int          // the first position of the mapping that the sequence fills
	Count int          // the number of positions that it fills

	levels  []level
	devices []device // indexed by OSD id
}

// level is one choose step. A chooseleaf step has two levels: n buckets, then one device in each.
type level struct {
	kind crush.TypeID
	n    int
}

// device describes an OSD from the point of view of one Take.
type device struct {
	path   []crush.ItemID // the root, then the item that each level chooses; nil if the rule cannot reach the OSD
	weight crush.Weight   // 0 if the OSD or a bucket above it has no weight
	domain crush.ItemID   // its lowest failure domain; never a shadow bucket
}

// NewConstraints returns the constraints of a pool's rule in a map. If the rule does not exist, the constraints permit
// no OSD.
func NewConstraints(m *osdmap.Map, pool *osdmap.Pool) *Constraints {
	c := &Constraints{osds: m, rule: fmt.Sprint(pool.Rule), size: int(pool.Size)}
	if m.Crush() == nil {
		return c
	}
	rule, ok := m.Crush().Rule(pool.Rule)
	if !ok {
		return c
	}
	c.rule = rule.Name
	var t Take
	for _, step := range rule.Steps {
		switch {
		case step.Op == crush.OpTake:
			t = Take{Root: crush.ItemID(step.Arg1), First: t.First, Count: 1}
		case step.Op.IsChoose():
			t.addStep(step, c.size)
		case step.Op == crush.OpEmit:
			if t.Count = min(t.Count, c.size-t.First); t.Count > 0 {
				t.findDevices(m)
				c.takes = append(c.takes, t)
			}
			t = Take{First: t.First + t.Count}
		}
	}
	return c
}

func (t *Take) addStep(step crush.Step, size int) {
	n := int(step.Arg1)
	if n <= 0 {
		n = max(0, n+size)
	}
	t.Count = min(t.Count*n, size)
	t.levels = append(t.levels, level{crush.TypeID(step.Arg2), n})
	if step.Op.IsLeaf() && step.Arg2 != 0 {
		t.levels = append(t.levels, level{0, 1})
	}
}

// findDevices fills t.devices by descending from the root as CRUSH does. If an item is reachable through several
// parents, the first path with nonzero weight is used.
func (t *Take) findDevices(m *osdmap.Map) {
	t.devices = make([]device, m.MaxOSD())
	weighted := make(map[crush.ItemID]bool) // for each visited item, whether its path had nonzero weight
	var visit func(id crush.ItemID, d device)
	visit = func(id crush.ItemID, d device) {
		if had, seen := weighted[id]; seen && (had || d.weight == 0) {
			return
		}
		weighted[id] = d.weight > 0
		b, isBucket := m.Crush().Bucket(id)
		kind := crush.TypeID(0)
		if isBucket {
			kind = b.Type
		}
		if done := len(d.path) - 1; id != t.Root && done < len(t.levels) && t.levels[done].kind == kind {
			d.path = append(slices.Clip(d.path), id)
			if isBucket {
				d.domain = original(b)
			}
		}
		if !isBucket {
			if len(d.path) > len(t.levels) && d.path[len(t.levels)] == id && id >= 0 && int(id) < len(t.devices) {
				if d.domain == crush.None {
					d.domain = id
				}
				t.devices[id] = d
			}
			return
		}
		for _, it := range b.Items {
			below := d
			if d.weight > 0 {
				below.weight = it.Weight
			}
			visit(it.ID, below)
		}
	}
	visit(t.Root, device{path: []crush.ItemID{t.Root}, weight: crush.One, domain: crush.None})
}

// original returns the id of the bucket that b shadows, or b's own id if it is not a shadow bucket.
func original(b *crush.Bucket) crush.ItemID {
	if b.IsShadow() {
		return b.ShadowOf
	}
	return b.ID
}

func (t *Take) device(id osdmap.OSDID) device {
	if id < 0 || int(id) >= len(t.devices) {
		return device{}
	}
	return t.devices[id]
}

// Weight returns the CRUSH weight of an OSD, or 0 if this take … emit sequence cannot choose the OSD.
func (t *Take) Weight(id osdmap.OSDID) crush.Weight { return t.device(id).weight }

// Path returns the root, followed by the item that each choose step must pick to reach an OSD, which ends with the OSD
// itself. It returns nil if the sequence cannot reach the OSD. Do not modify the result.
func (t *Take) Path(id osdmap.OSDID) []crush.ItemID { return t.device(id).path }

// IsNested reports whether the sequence puts several replicas into a bucket that it has chosen, such as two on each of
// three hosts.
func (t *Take) IsNested() bool {
	return len(t.levels) > 1 && slices.ContainsFunc(t.levels[1:], func(l level) bool { return l.n > 1 })
}

// Part returns the part of a mapping that this take … emit sequence fills.
func (t *Take) Part(mapping []osdmap.OSDID) []osdmap.OSDID {
	return mapping[min(t.First, len(mapping)):min(t.First+t.Count, len(mapping))]
}

// Takes returns, in order, the rule's take … emit sequences that fill at least one position. Do not modify them.
func (c *Constraints) Takes() []Take { return c.takes }

// Allows reports whether the rule permits a mapping. Pass the mapping before down OSDs are filtered out, as returned by
// Mapper.Upmapped. Allows does not allocate.
func (c *Constraints) Allows(mapping []osdmap.OSDID) bool {
	return c.violation(mapping).kind == noViolation
}

// Check is like Allows, but returns the reason why a mapping is not permitted.
func (c *Constraints) Check(mapping []osdmap.OSDID) error {
	v := c.violation(mapping)
	names := c.osds.Crush()
	switch v.kind {
	case noViolation:
		return nil
	case unknownOSD:
		return fmt.Errorf("%v does not exist", v.osd)
	case outOSD:
		return fmt.Errorf("%v is out", v.osd)
	case repeatedOSD:
		return fmt.Errorf("%v would hold two replicas", v.osd)
	case surplusOSD:
		return fmt.Errorf("rule %s chooses no OSD for the position of %v", c.rule, v.osd)
	case drainedOSD:
		return fmt.Errorf("%v has no CRUSH weight", v.osd)
	case foreignOSD:
		if b, ok := names.Bucket(v.take.Root); ok && b.IsShadow() {
			if d, ok := names.Device(crush.ItemID(v.osd)); ok && d.Class != b.Class {
				return fmt.Errorf("%v does not have device class %s, which rule %s requires", v.osd, b.Class, c.rule)
			}
		}
		return fmt.Errorf("rule %s takes %s, and cannot reach %v from there", c.rule, names.ItemName(v.take.Root), v.osd)
	}
	l, parent := v.take.levels[v.level], v.take.device(v.osd).path[v.level]
	b, _ := names.Bucket(parent)
	where := names.TypeName(b.Type) + " " + names.ItemName(original(b))
	if l.kind == 0 && l.n == 1 {
		return fmt.Errorf("%v and %v are both in %s, and rule %s allows one replica there", v.other, v.osd, where, c.rule)
	}
	return fmt.Errorf("with %v, the PG would use %d items of type %s in %s, and rule %s chooses %d",
		v.osd, l.n+1, names.TypeName(l.kind), where, c.rule, l.n)
}

// Domains returns the number of distinct failure domains in a permitted mapping. The take … emit sequences of a rule
// are independent, so two of them may choose the same host, in which case the count is lower than the number of OSDs.
func (c *Constraints) Domains(mapping []osdmap.OSDID) int {
	domains := make([]crush.ItemID, 0, 16)
	for i := range c.takes {
		t := &c.takes[i]
		for _, id := range t.Part(mapping) {
			if d := t.device(id); d.path != nil && !slices.Contains(domains, d.domain) {
				domains = append(domains, d.domain)
			}
		}
	}
	return len(domains)
}

type violationKind int

const (
	noViolation violationKind = iota
	unknownOSD
	outOSD
	repeatedOSD
	surplusOSD
	foreignOSD
	drainedOSD
	tooManyItems
)

// violation is the first reason found for rejecting a mapping. Check formats it as text.
type violation struct {
	kind       violationKind
	osd, other osdmap.OSDID // other is set for tooManyItems: an earlier OSD below the same bucket
	take       *Take
	level      int
}

func (c *Constraints) violation(mapping []osdmap.OSDID) violation {
	end := 0
	for i := range c.takes {
		t := &c.takes[i]
		end = t.First + t.Count
		part := t.Part(mapping)
		for at, id := range part {
			switch d := t.device(id); {
			case id == osdmap.NoOSD:
			case !c.osds.Exists(id):
				return violation{kind: unknownOSD, osd: id}
			case c.osds.IsOut(id):
				return violation{kind: outOSD, osd: id}
			case slices.Contains(mapping[:t.First+at], id):
				return violation{kind: repeatedOSD, osd: id}
			case d.path == nil:
				return violation{kind: foreignOSD, osd: id, take: t}
			case d.weight == 0:
				return violation{kind: drainedOSD, osd: id}
			}
		}
		for l := range t.levels {
			if v := t.checkLevel(part, l); v.kind != noViolation {
				return v
			}
		}
	}
	if id := firstOSD(mapping[min(end, len(mapping)):]); id != osdmap.NoOSD {
		return violation{kind: surplusOSD, osd: id}
	}
	return violation{}
}

// checkLevel checks that the OSDs respect the count of level l: below each item of the parent level, they may use at
// most that many distinct items.
func (t *Take) checkLevel(part []osdmap.OSDID, l int) violation {
	if t.levels[l].n >= len(part) {
		return violation{}
	}
	type use struct {
		parent, item crush.ItemID
		osd          osdmap.OSDID
	}
	used := make([]use, 0, 16)
	for _, id := range part {
		if id == osdmap.NoOSD {
			continue
		}
		path := t.devices[id].path
		siblings, other, known := 0, osdmap.NoOSD, false
		for _, u := range used {
			known = known || u.item == path[l+1]
			if u.parent == path[l] {
				siblings, other = siblings+1, u.osd
			}
		}
		if known {
			continue
		}
		if siblings == t.levels[l].n {
			return violation{kind: tooManyItems, osd: id, other: other, take: t, level: l}
		}
		used = append(used, use{path[l], path[l+1], id})
	}
	return violation{}
}
