package balance

import (
	"errors"
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// rule decides which mappings the PGs of a pool may have.
type rule struct {
	*placement.Constraints
	isNested bool // see placement.Take.IsNested
	forCeph  bool
	steps    []cephStep // empty unless forCeph is set
}

// cephStep is a choose step as Ceph's monitors check it. They apply each step to the whole mapping rather than to the
// positions below one bucket. As a result, they drop some valid upmaps if the rule has nested steps or several take
// steps.
type cephStep struct {
	leaf    bool
	n       int
	buckets map[osdmap.OSDID]crush.ItemID // by OSD: its ancestor bucket of the type that the step chooses
}

// rules is a cache that lets pools with the same CRUSH rule and size share one *rule.
type rules struct {
	osdmap  *osdmap.Map
	forCeph bool
	known   map[[2]int]*rule
}

func newRules(m *osdmap.Map, forCeph bool) *rules { return &rules{m, forCeph, make(map[[2]int]*rule)} }

func (rs *rules) of(p *osdmap.Pool) *rule {
	key := [2]int{int(p.Rule), int(p.Size)}
	if rs.known[key] == nil {
		r := &rule{Constraints: placement.NewConstraints(rs.osdmap, p), forCeph: rs.forCeph}
		r.isNested = slices.ContainsFunc(r.Takes(), func(t placement.Take) bool { return t.IsNested() })
		if rs.forCeph && len(r.Takes()) > 0 {
			r.steps = cephSteps(rs.osdmap.Crush(), p)
		}
		rs.known[key] = r
	}
	return rs.known[key]
}

// takeAt returns the take … emit sequence that fills a position, or nil.
func (r *rule) takeAt(at int) *placement.Take {
	for i := range r.Takes() {
		if t := &r.Takes()[i]; at < t.First+t.Count {
			return t
		}
	}
	return nil
}

func cephSteps(m *crush.Map, p *osdmap.Pool) []cephStep {
	r, _ := m.Rule(p.Rule)
	var roots []crush.ItemID
	for _, s := range r.Steps {
		if s.Op == crush.OpTake {
			roots = append(roots, crush.ItemID(s.Arg1))
		}
	}
	slices.Sort(roots) // an OSD below several roots belongs to the one with the lowest id
	var steps []cephStep
	for _, s := range r.Steps {
		if !s.Op.IsChoose() || s.Arg2 == 0 {
			continue
		}
		step := cephStep{leaf: s.Op.IsLeaf(), n: int(s.Arg1), buckets: make(map[osdmap.OSDID]crush.ItemID)}
		if step.n <= 0 {
			step.n += int(p.Size)
		}
		for _, root := range roots {
			step.findBuckets(m, crush.TypeID(s.Arg2), root, 0)
		}
		steps = append(steps, step)
	}
	return steps
}

// findBuckets fills s.buckets for the devices under the item id. found is the item's ancestor bucket of type kind, or 0
// if it has none.
func (s *cephStep) findBuckets(m *crush.Map, kind crush.TypeID, id, found crush.ItemID) {
	b, ok := m.Bucket(id)
	if !ok {
		if s.buckets[osdmap.OSDID(id)] == 0 {
			s.buckets[osdmap.OSDID(id)] = found
		}
		return
	}
	if found == 0 && b.Type == kind {
		found = id
	}
	for _, it := range b.Items {
		s.findBuckets(m, kind, it.ID, found)
	}
}

func (s *cephStep) allows(mapping []osdmap.OSDID) bool {
	used := make([]crush.ItemID, 0, 16)
	for _, id := range mapping {
		switch b := s.buckets[id]; {
		case b == 0:
		case !slices.Contains(used, b):
			used = append(used, b)
		case s.leaf:
			return false
		}
	}
	return s.leaf || len(used) <= s.n
}

// cephKeeps reports whether Ceph's monitors would keep an upmap that produces this mapping. The mapping must already be
// permitted by the rule.
func (r *rule) cephKeeps(mapping []osdmap.OSDID) bool {
	if slices.Contains(mapping, osdmap.NoOSD) {
		return false
	}
	for i := range r.steps {
		if !r.steps[i].allows(mapping) {
			return false
		}
	}
	// If a take step names a device instead of a bucket, Ceph's check does not advance to the next position in the
	// mapping.
	for _, t := range r.Takes() {
		if t.Root.IsDevice() {
			continue
		}
		n := min(t.Count, len(mapping))
		if slices.ContainsFunc(mapping[:n], func(id osdmap.OSDID) bool { return t.Weight(id) == 0 }) {
			return false
		}
		mapping = mapping[n:]
	}
	return true
}

var errCephDrops = errors.New("the monitors of Ceph would drop the upmap, although the rule permits its result")

func (r *rule) allows(mapping []osdmap.OSDID) bool {
	return r.Allows(mapping) && (!r.forCeph || r.cephKeeps(mapping))
}

func (r *rule) check(mapping []osdmap.OSDID) error {
	if err := r.Check(mapping); err != nil || r.allows(mapping) {
		return err
	}
	return errCephDrops
}
