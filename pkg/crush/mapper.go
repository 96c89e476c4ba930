package crush

import (
	"fmt"
	"slices"
)

// undefined marks a position for which indep is still looking for an item. It never appears in a result.
const undefined ItemID = 0x7ffffffe

// Mapper computes the devices for an input. It is immutable, and goroutines may share it if each uses its own Scratch.
type Mapper struct {
	tunables   Tunables
	maxDevices int32
	buckets    []*bucket // indexed by −1−id; nil if there is no bucket with that id
	rules      []*Rule   // by id; nil if there is no rule with that id
	sets       map[int64]*WeightSet
}

// WeightSet is a ChooseArgs converted to the form that the mapper uses for draws.
type WeightSet struct {
	args map[ItemID]*ChooseArg // by bucket; a bucket without an entry uses its own weights
}

// WeightSet returns the weight set that Ceph uses for a pool: the pool's own set, or else the default set. It returns
// nil if there is neither.
func (mp *Mapper) WeightSet(pool int64) *WeightSet {
	if set, ok := mp.sets[pool]; ok {
		return set
	}
	return mp.sets[DefaultChooseArgs]
}

// bucket is a Bucket converted to the form that the mapper uses for draws.
type bucket struct {
	id      ItemID
	kind    TypeID
	alg     Alg
	hash    Hash
	items   []ItemID
	weights []Weight

	sums   []Weight // for Alg List; see listSums
	nodes  []Weight // for Alg Tree; see treeNodes
	straws []uint32 // for Alg Straw; see strawLengths
}

// NewMapper validates a map and returns its Mapper. The map must not be modified afterwards.
func NewMapper(m *Map) (*Mapper, error) {
	if err := m.Validate(); err != nil {
		return nil, fmt.Errorf("crush map: %w", err)
	}
	mp := &Mapper{tunables: m.Tunables, maxDevices: int32(m.MaxDevices())}
	if n := len(m.Buckets); n > 0 {
		mp.buckets = make([]*bucket, -m.Buckets[n-1].ID)
	}
	for i := range m.Buckets {
		b := newBucket(&m.Buckets[i], m.Tunables.StrawCalc)
		mp.buckets[-1-b.id] = b
	}
	if n := len(m.Rules); n > 0 {
		mp.rules = make([]*Rule, m.Rules[n-1].ID+1)
	}
	for i := range m.Rules {
		mp.rules[m.Rules[i].ID] = &m.Rules[i]
	}
	mp.sets = make(map[int64]*WeightSet, len(m.ChooseArgs))
	for _, a := range m.ChooseArgs {
		set := &WeightSet{args: make(map[ItemID]*ChooseArg, len(a.Args))}
		for i := range a.Args {
			set.args[a.Args[i].Bucket] = &a.Args[i]
		}
		mp.sets[a.ID] = set
	}
	return mp, nil
}

func newBucket(src *Bucket, strawCalc int) *bucket {
	b := &bucket{id: src.ID, kind: src.Type, alg: src.Alg, hash: src.Hash}
	b.items = make([]ItemID, len(src.Items))
	b.weights = make([]Weight, len(src.Items))
	for i, it := range src.Items {
		b.items[i], b.weights[i] = it.ID, it.Weight
	}
	switch b.alg {
	case List:
		b.sums = listSums(b.weights)
	case Tree:
		b.nodes = treeNodes(b.weights)
	case Straw:
		b.straws = strawLengths(b.weights, strawCalc)
	}
	return b
}

// bucket returns the bucket with the given id, or nil if there is none.
func (mp *Mapper) bucket(id ItemID) *bucket {
	if i := -1 - int(id); i >= 0 && i < len(mp.buckets) {
		return mp.buckets[i]
	}
	return nil
}

// Query asks a Mapper which devices a rule chooses for an input.
type Query struct {
	Rule  RuleID
	X     uint32 // the input; Ceph computes it from the pool and the placement group
	Count int    // number of devices to choose

	// Reweight holds a factor for each device: One is fully in, 0 is out, and a value in between keeps that share of
	// the device's data. Devices beyond the end of the list are out.
	Reweight []Weight

	WeightSet *WeightSet // optional; must come from the same Mapper
	Trace     Tracer     // optional; receives every draw
}

// Scratch is memory that a goroutine reuses from one query to the next. The zero value is ready for use.
type Scratch struct {
	chosen, next, leaves []ItemID
	perms                map[ItemID]*permutation // see bucket.permuted
	chooser, leaf        chooser
}

// Map appends at most q.Count devices for a query to dst, in order. If there are not enough devices, firstn rules
// return fewer, and indep rules put None in the positions that they cannot fill. An unknown rule returns no devices.
// Once dst and the Scratch are large enough, Map allocates no memory.
//
// If the rule's last choose step selects a bucket type, the result contains buckets.
func (mp *Mapper) Map(dst []ItemID, s *Scratch, q Query) []ItemID {
	if q.Rule < 0 || int(q.Rule) >= len(mp.rules) || mp.rules[q.Rule] == nil || q.Count <= 0 {
		return dst
	}
	s.chosen = slices.Grow(s.chosen[:0], q.Count)
	s.next = slices.Grow(s.next[:0], q.Count)
	s.leaves = slices.Grow(s.leaves[:0], q.Count)
	run := run{mp: mp, s: s, q: q, settings: newSettings(mp.tunables)}
	full := len(dst) + q.Count
	for _, step := range mp.rules[q.Rule].Steps {
		if q.Trace != nil {
			q.Trace.Step(step)
		}
		switch {
		case step.Op == OpTake:
			run.take(ItemID(step.Arg1))
		case step.Op.IsChoose():
			run.choose(step)
		case step.Op == OpEmit:
			left := full - len(dst)
			dst = append(dst, s.chosen[:min(left, len(s.chosen))]...)
			s.chosen = s.chosen[:0]
		default:
			run.settings.apply(step)
		}
	}
	return dst
}

// settings are the tunables in effect while a rule runs; the rule's steps may override them. The tries fields count all
// attempts, including the first.
type settings struct {
	tries         int // descents for each position
	leafTries     int // chooseleaf descents below each chosen bucket; 0 selects the default, see leafTriesFor
	localTries    int
	localFallback int
	descendOnce   bool
	varyR         int
	stable        bool
}

func newSettings(t Tunables) settings {
	return settings{
		tries:         t.TotalTries + 1, // the tunable does not count the first attempt
		localTries:    t.LocalTries,
		localFallback: t.LocalFallbackTries,
		descendOnce:   t.DescendOnce != 0,
		varyR:         t.VaryR,
		stable:        t.Stable != 0,
	}
}

func (s *settings) apply(step Step) {
	v := int(step.Arg1)
	switch {
	case step.Op == OpSetChooseTries && v > 0:
		s.tries = v
	case step.Op == OpSetChooseleafTries && v > 0:
		s.leafTries = v
	case step.Op == OpSetLocalTries && v >= 0:
		s.localTries = v
	case step.Op == OpSetLocalFallback && v >= 0:
		s.localFallback = v
	case step.Op == OpSetVaryR && v >= 0:
		s.varyR = v
	case step.Op == OpSetStable && v >= 0:
		s.stable = v != 0
	}
}

// leafTriesFor returns the number of descents that chooseleaf makes below each bucket that it has found.
func (s *settings) leafTriesFor(op Op) int {
	switch {
	case s.leafTries > 0:
		return s.leafTries
	case op.IsFirstn() && !s.descendOnce:
		return s.tries
	}
	return 1
}

// run is one execution of a rule for one input.
type run struct {
	mp       *Mapper
	s        *Scratch
	q        Query
	settings settings
}

// take replaces the working set with id. If the map has no such item, the step is ignored.
func (r *run) take(id ItemID) {
	if r.mp.bucket(id) == nil && (id < 0 || int32(id) >= r.mp.maxDevices) {
		return
	}
	r.s.chosen = append(r.s.chosen[:0], id)
}

// choose replaces each chosen bucket with items drawn from below it.
func (r *run) choose(step Step) {
	s := r.s
	if len(s.chosen) == 0 {
		return
	}
	n := int(step.Arg1)
	if n <= 0 {
		n += r.q.Count // n ≤ 0 is relative to the query's count
	}
	c := r.chooser(step, n)
	s.next, s.leaves = s.next[:0], s.leaves[:0]
	for _, id := range s.chosen {
		from := r.mp.bucket(id)
		if n <= 0 || from == nil { // devices, and holes left by an indep step, have no children
			continue
		}
		at, left := len(s.next), r.q.Count-len(s.next)
		var filled int
		if step.Op.IsFirstn() {
			filled = c.firstn(from, s.next[at:at+left], s.leaves[at:at+left])
		} else {
			filled = min(n, left)
			c.indep(from, 0, 0, s.next[at:at+filled], s.leaves[at:at+filled])
		}
		s.next, s.leaves = s.next[:at+filled], s.leaves[:at+filled]
	}
	if step.Op.IsLeaf() {
		s.next, s.leaves = s.leaves, s.next
	}
	s.chosen, s.next = s.next, s.chosen
}

// chooser returns the chooser for a step. For chooseleaf, a nested chooser finds a device below each bucket that the
// outer one accepts.
func (r *run) chooser(step Step, n int) *chooser {
	c, leaf := &r.s.chooser, &r.s.leaf
	*c = chooser{
		mp: r.mp, perms: &r.s.perms,
		x: r.q.X, reweight: r.q.Reweight, set: r.q.WeightSet, trace: r.q.Trace,
		n: n, wantType: TypeID(step.Arg2), settings: r.settings,
	}
	if !step.Op.IsLeaf() {
		return c
	}
	*leaf = *c
	leaf.isLeaf, leaf.wantType = true, 0
	leaf.tries = r.settings.leafTriesFor(step.Op)
	c.leaf = leaf
	return c
}
