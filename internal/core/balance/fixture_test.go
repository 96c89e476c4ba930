package balance

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

const (
	gib = 1 << 30
	tib = 1 << 40
)

// testRules are the CRUSH rules of all test clusters. A rule's id is its index.
var testRules = []struct{ name, steps string }{
	{"hosts", "take default; chooseleaf firstn 0 type host; emit"},
	{"hdd", "take default class hdd; chooseleaf firstn 0 type host; emit"},
	{"ssd", "take default class ssd; chooseleaf firstn 0 type host; emit"},
	{"hybrid", "take default class ssd; chooseleaf firstn 1 type host; emit; " +
		"take default class hdd; chooseleaf firstn -1 type host; emit"},
	{"two-racks", "take default; choose firstn 2 type rack; chooseleaf firstn 2 type host; emit"},
	{"stretch", "take r0; chooseleaf firstn 2 type host; emit; take r1; chooseleaf firstn 2 type host; emit"},
	{"rack-each", "take default class ssd; choose firstn 1 type rack; chooseleaf firstn 2 type host; emit; " +
		"take default class hdd; choose firstn 1 type rack; chooseleaf firstn 2 type host; emit"},
	{"osds", "take default; choose firstn 0 type osd; emit"},
	{"ec", "set_chooseleaf_tries 5; take default; chooseleaf indep 0 type host; emit"},
	{"ec-pairs", "take default class hdd; choose indep 3 type host; choose indep 2 type osd; emit"},
}

// host lists the devices of a host: weights in TiB, negative for an SSD.
type host []float64

type poolSpec struct {
	rule  string
	size  uint32
	pgs   uint32
	bytes uint64 // size of the whole pool, counting one replica or shard of each PG
}

// layout describes a cluster. Hosts are distributed over three racks.
type layout struct {
	hosts []host
	pools []poolSpec
}

func repeat[T any](n int, v T) []T { return slices.Repeat([]T{v}, n) }

func (l layout) crushText() string {
	var devices, buckets, rules strings.Builder
	racks := make([]string, 3)
	id := 0
	for h, weights := range l.hosts {
		fmt.Fprintf(&buckets, "host h%d {\nalg straw2\nhash 0\n", h)
		for _, w := range weights {
			fmt.Fprintf(&devices, "device %d osd.%d class %s\n", id, id, map[bool]string{false: "hdd", true: "ssd"}[w < 0])
			fmt.Fprintf(&buckets, "item osd.%d weight %.3f\n", id, math.Abs(w))
			id++
		}
		buckets.WriteString("}\n")
		racks[h%3] += fmt.Sprintf("item h%d\n", h)
	}
	for r, items := range racks {
		fmt.Fprintf(&buckets, "rack r%d {\nalg straw2\nhash 0\n%s}\n", r, items)
	}
	for i, r := range testRules {
		if strings.Contains(r.steps, "ssd") && !strings.Contains(devices.String(), "ssd") {
			continue
		}
		fmt.Fprintf(&rules, "rule %s {\nid %d\ntype %v\nmin_size 1\nmax_size 10\nstep %s\n}\n",
			r.name, i, poolType(r.name), strings.ReplaceAll(r.steps, "; ", "\nstep "))
	}
	return "tunable choose_local_tries 0\ntunable choose_local_fallback_tries 0\ntunable choose_total_tries 50\n" +
		"tunable chooseleaf_descend_once 1\ntunable chooseleaf_vary_r 1\ntunable chooseleaf_stable 1\n" +
		"tunable straw_calc_version 1\ntunable allowed_bucket_algs 54\n" +
		devices.String() + "type 0 osd\ntype 1 host\ntype 2 rack\ntype 3 root\n" + buckets.String() +
		"root default {\nalg straw2\nhash 0\nitem r0\nitem r1\nitem r2\n}\n" + rules.String()
}

func poolType(rule string) osdmap.PoolType {
	if strings.HasPrefix(rule, "ec") {
		return osdmap.Erasure
	}
	return osdmap.Replicated
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// build returns the cluster with all OSDs up and in. Its pools have the ids 1, 2, … and the names p1, p2, …
func (l layout) build(seed uint64) Input {
	c, _, err := crush.ParseText([]byte(l.crushText()))
	m := edited(osdmap.New(osdmap.UUID{1}, 0), func(change *osdmap.Change) {
		change.Crush, change.MaxOSD = must(c, err), new(int32(c.MaxDevices()))
		change.Require = osdmap.FeatureUpmapPrimaries
		for i, p := range l.pools {
			rule, _ := c.RuleNamed(p.rule)
			change.Pools = append(change.Pools, osdmap.Pool{
				ID: osdmap.PoolID(i + 1), Name: fmt.Sprint("p", i+1), Type: poolType(p.rule), Size: p.size, MinSize: 1,
				PGNum: p.pgs, PGPNum: p.pgs, Rule: rule.ID, ObjectHash: osdmap.HashRJenkins, Flags: osdmap.PoolHashPSPool,
			})
		}
	})
	return Input{Table: must(placement.NewTable(must(placement.AllUpIn(m)))), Bytes: l.sizes(seed)}
}

// sizes generates the sizes of PGs, as if objects of 4 MiB were hashed into them.
func (l layout) sizes(seed uint64) placement.Bytes {
	const object = 4 << 20
	rng, sizes := rand.New(rand.NewPCG(seed, 0)), make(map[osdmap.PGID]uint64)
	for i, p := range l.pools {
		mean := float64(p.bytes) / object / float64(p.pgs)
		for pg := range p.pgs {
			objects := max(0, mean+rng.NormFloat64()*math.Sqrt(mean))
			sizes[osdmap.PGID{Pool: osdmap.PoolID(i + 1), Seed: pg}] = uint64(objects) * object
		}
	}
	return func(pg osdmap.PGID) uint64 { return sizes[pg] }
}

func edited(m *osdmap.Map, edit func(*osdmap.Change)) *osdmap.Map {
	c := m.Next(0)
	edit(c)
	return must(m.Apply(c))
}

// with returns a copy of the input that uses the osdmap m.
func (in Input) with(m *osdmap.Map) Input {
	in.Table = must(in.Table.Next(m))
	return in
}

func (in Input) edit(edit func(*osdmap.Change)) Input { return in.with(edited(in.Table.Map(), edit)) }

func (in Input) imagine(plan string) Input {
	return in.with(must(placement.Imagine(in.Table.Map(), plan)))
}

func (in Input) apply(moves []Move) Input {
	return in.edit(func(c *osdmap.Change) { AddTo(c, moves) })
}

// each iterates over all PGs.
func (in Input) each(yield func(osdmap.PGID, placement.Mapping) bool) {
	for p := range in.Table.Map().Pools() {
		for seed, m := range in.Table.Pool(p.ID) {
			if !yield(osdmap.PGID{Pool: p.ID, Seed: uint32(seed)}, m) {
				return
			}
		}
	}
}

// beforeBackfill returns the cluster after the edits in plan, with pg_temps that keep each PG on the OSDs that
// currently hold its data.
func (in Input) beforeBackfill(plan string) Input {
	next := in.imagine(plan)
	return next.edit(func(c *osdmap.Change) {
		for pg, was := range in.each {
			if now, _ := next.Table.PG(pg); len(was.Acting) > 0 && !slices.Equal(was.Acting, now.Up) {
				c.PGTemp[pg] = was.Acting
			}
		}
	})
}

// afterBackfill returns the cluster without pg_temps.
func (in Input) afterBackfill() Input {
	return in.edit(func(c *osdmap.Change) {
		for pg := range in.Table.Map().AllPGTemps() {
			c.PGTemp[pg] = nil
		}
	})
}

// small has six equal OSDs and two pools, one ten times the size of the other.
var small = layout{repeat(3, host{1, 1}), []poolSpec{{"hosts", 3, 32, tib}, {"hosts", 3, 32, tib / 10}}}

// mixed has 54 OSDs of 2 to 16 TiB on eight hosts, and six pools.
var mixed = layout{
	[]host{
		repeat(8, 2.0), repeat(8, 4.0), repeat(8, 4.0), {2, 2, 4, 4, 8, 8}, repeat(6, 8.0), repeat(6, 8.0),
		{8, 8, 8, 16, 16, 16}, {4, 4, 8, 8, 16, 16},
	},
	[]poolSpec{
		{"hosts", 3, 1024, 40 * tib}, {"hosts", 3, 512, 12 * tib}, {"hosts", 3, 256, 15 * tib},
		{"hosts", 3, 128, tib}, {"hosts", 3, 64, 100 * gib}, {"hosts", 3, 32, gib},
	},
}

// uniform has 88 equal OSDs and one pool.
var uniform = layout{repeat[host](11, repeat(8, 3.6)), []poolSpec{{"hosts", 3, 4096, 60 * tib}}}

// classes is a cluster with two device classes, and one pool for every kind of CRUSH rule.
var classes = layout{
	repeat(9, host{4, 4, 8, -1, -2}),
	[]poolSpec{
		{"hdd", 3, 256, 8 * tib}, {"ssd", 3, 128, tib}, {"hybrid", 3, 128, 2 * tib}, {"two-racks", 4, 64, tib / 2},
		{"stretch", 4, 64, tib / 2}, {"rack-each", 4, 32, tib / 4}, {"ec", 5, 64, tib / 2}, {"ec-pairs", 6, 64, tib},
	},
}

func fullest(r *Report) Deviation {
	most := Deviation(0)
	for _, g := range r.Groups {
		most = max(most, g.Fullest.Deviation)
	}
	return most
}

// verify recomputes the PG mappings to check that a complete plan from Optimize keeps its guarantees. It returns the
// cluster after the plan is applied.
func verify(t *testing.T, in Input, opt Options, plan *Plan) Input {
	t.Helper()
	after := in.apply(plan.Moves)
	if got := Eval(after); !slices.Equal(got.OSDs, plan.After.OSDs) {
		t.Fatalf("the map after the plan has\n%v\nbut the plan predicts\n%v", got.OSDs, plan.After.OSDs)
	}
	for _, fix := range Review(after.Table) {
		if fix.Kind != SetPrimary && slices.ContainsFunc(plan.Moves, func(m Move) bool {
			return m.PG == fix.PG && m.Kind == SetItems
		}) {
			t.Errorf("Review removes what the plan set for %v: %s", fix.PG, fix.Reason)
		}
	}
	for _, m := range plan.Moves {
		if m.Reason == "" || slices.Contains(opt.SkipPools, m.PG.Pool) {
			t.Errorf("move %+v has no reason, or is in a pool that is left out", m)
		}
	}
	limit := Deviation(max(opt.Tolerance, DefaultTolerance))
	if over := fullest(plan.After) > limit; over && len(plan.Obstacles) == 0 || (plan.Stop == Blocked) != (len(plan.Obstacles) > 0) {
		t.Errorf("fullest OSD at %v, stop %q, obstacles %v", fullest(plan.After), plan.Stop, plan.Obstacles)
	}
	if strings.Contains(fmt.Sprint(plan.Obstacles), "only after its backfill") && opt.ForCeph {
		opt.Primaries = false
	}
	if again := Optimize(after, opt); len(again.Moves) > 0 {
		t.Errorf("a second plan has %d moves, first %+v", len(again.Moves), again.Moves[0])
	}
	return after
}

// joinLike returns the edits that add a copy of the fullest OSD's host, as a sibling of that host.
func joinLike(in Input) (plan string) {
	m := in.Table.Map()
	parent := func(id crush.ItemID) *crush.Bucket {
		b, _ := m.Crush().Bucket(m.Crush().Parents()[id][0])
		return b
	}
	model := parent(crush.ItemID(Eval(in).Groups[0].Fullest.ID))
	above := parent(model.ID)
	for i, it := range model.Items {
		d, _ := m.Crush().Device(it.ID)
		plan += fmt.Sprintf("osd add %d %v %s host=new %s=%s;", m.MaxOSD()+i, it.Weight, d.Class, m.Crush().TypeName(above.Type), above.Name)
	}
	return plan
}
