package placement

import (
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// domainLimits holds, for each bucket type, how many replicas of a PG may be in one bucket of that type.
//
// The limits follow from the steps of a rule. A step that chooses n items of a type distributes the replicas over n
// buckets. Each of these buckets may hold as many replicas as the later steps choose in it. A bucket chosen by the last
// step may hold only one replica.
type domainLimits struct {
	limits    []limit
	ancestors map[crush.ItemID][]crush.ItemID // for each device, all of its ancestor buckets
	types     map[crush.ItemID]crush.TypeID
}

type limit struct {
	bucketType crush.TypeID // 0 means the device itself
	max        int          // maximum number of replicas
}

// newDomainLimits computes the limits from a pool's rule. For a rule with more than one emit step, the only limit is
// one replica per device.
func newDomainLimits(m *crush.Map, pool *osdmap.Pool) *domainLimits {
	d := &domainLimits{
		limits:    []limit{{0, 1}},
		ancestors: make(map[crush.ItemID][]crush.ItemID),
		types:     make(map[crush.ItemID]crush.TypeID),
	}
	rule, ok := m.Rule(pool.Rule)
	if !ok {
		return d
	}
	var chooses []crush.Step
	emits := 0
	for _, step := range rule.Steps {
		if step.Op.IsChoose() {
			chooses = append(chooses, step)
		}
		if step.Op == crush.OpEmit {
			emits++
		}
	}
	if emits != 1 {
		return d
	}
	most := 1
	for i := len(chooses) - 1; i >= 0; i-- {
		if kind := crush.TypeID(chooses[i].Arg2); kind != 0 {
			d.limits = append(d.limits, limit{kind, most})
		}
		n := int(chooses[i].Arg1)
		if n <= 0 {
			n += int(pool.Size)
		}
		most *= max(1, n)
	}
	d.findAncestors(m)
	return d
}

// findAncestors fills d.ancestors with the buckets above each device, and d.types with the type of each bucket.
func (d *domainLimits) findAncestors(m *crush.Map) {
	for i := range m.Buckets {
		d.types[m.Buckets[i].ID] = m.Buckets[i].Type
	}
	parents := m.Parents()
	var walk func(device, id crush.ItemID)
	walk = func(device, id crush.ItemID) {
		for _, p := range parents[id] {
			if b, _ := m.Bucket(p); b.IsShadow() || slices.Contains(d.ancestors[device], p) {
				continue
			}
			d.ancestors[device] = append(d.ancestors[device], p)
			walk(device, p)
		}
	}
	for id := range parents {
		if id.IsDevice() {
			walk(id, id)
		}
	}
}

// allows reports whether a mapping respects all limits.
func (d *domainLimits) allows(mapping []osdmap.OSDID) bool {
	for _, l := range d.limits {
		if !d.isWithin(l, mapping) {
			return false
		}
	}
	return true
}

func (d *domainLimits) isWithin(l limit, mapping []osdmap.OSDID) bool {
	count := make(map[crush.ItemID]int)
	for _, id := range mapping {
		if id == osdmap.NoOSD {
			continue
		}
		if l.bucketType == 0 {
			count[crush.ItemID(id)]++
		}
		for _, b := range d.ancestors[crush.ItemID(id)] {
			if d.types[b] == l.bucketType {
				count[b]++
			}
		}
	}
	for _, n := range count {
		if n > l.max {
			return false
		}
	}
	return true
}
