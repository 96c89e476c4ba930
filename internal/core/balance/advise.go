package balance

import (
	"cmp"
	"fmt"
	"math/bits"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Defaults of AdviceOptions.
const (
	DefaultPGsPerOSD = 100
	DefaultMinPGNum  = 32
)

const (
	// minPGBytes is the smallest PG size worth creating by a split; smaller PGs only add overhead.
	minPGBytes = 64 << 20

	// urgentFactor is the ratio of the ideal to the current pg_num at which growing a pool is worth the data movement.
	urgentFactor = 4
)

// AdviceOptions are the settings of Advise. A zero field means the default.
type AdviceOptions struct {
	PGsPerOSD uint32 // mon_target_pg_per_osd: target number of PG replicas per OSD, across all pools
	MinPGNum  uint32 // osd_pool_default_pg_num: the lowest pg_num that is ever advised
}

// Advice is the number of PGs that a pool should have.
type Advice struct {
	Pool osdmap.PoolID `json:"pool"`
	Name string        `json:"name"`
	// total size of the pool's PGs, counting only one replica or shard per PG
	Bytes  uint64 `json:"bytes"`
	PGNum  uint32 `json:"pg_num"`       // the pool's pg_num, or its target while growing
	Ideal  uint32 `json:"ideal_pg_num"` // may be below PGNum, even though PGs cannot be merged
	Urgent bool   `json:"urgent"`       // Ideal is at least 4 × PGNum, so the autoscaler warns or raises pg_num
	Reason string `json:"reason"`
}

// Advise returns advice for each pool, by ascending id.
//
// Each OSD has a budget of PGsPerOSD replicas. The budget is divided among the pools that can use the OSD, in
// proportion to the bytes that each would store there in a balanced cluster, so overlapping CRUSH roots need no special
// handling. A pool's ideal pg_num is the sum of its portions of all budgets, divided by the pool's size (replica or
// shard count) and rounded to a power of two.
func Advise(in Input, opt AdviceOptions) []Advice {
	opt.PGsPerOSD, opt.MinPGNum = cmp.Or(opt.PGsPerOSD, DefaultPGsPerOSD), cmp.Or(opt.MinPGNum, DefaultMinPGNum)
	c := newCluster(in, Options{})
	demands, totals := make([][]uint64, len(c.pools)), make([]uint64, len(c.osds))
	for i, p := range c.pools {
		demands[i] = c.demand(p)
		for id, bytes := range demands[i] {
			totals[id] += bytes
		}
	}
	all := make([]Advice, len(c.pools))
	for i, p := range c.pools {
		var osds, part uint64 // part sums the pool's fraction of each OSD's budget, in units of 1/pgUnit
		for id, bytes := range demands[i] {
			if bytes > 0 {
				osds, part = osds+1, part+mulDiv(bytes, pgUnit, totals[id])
			}
		}
		all[i] = advise(p, osds, part, opt)
	}
	return all
}

func (p *pool) bytes() (sum uint64) {
	for i := range p.pgs {
		sum += p.pgs[i].bytes
	}
	return sum
}

// demand returns the bytes that a pool would store on each OSD if its data were distributed exactly by weight.
func (c *cluster) demand(p *pool) []uint64 {
	demand, bytes := make([]uint64, len(c.osds)), p.bytes()
	for _, t := range p.rule.Takes() {
		osds, weight := c.below(&t)
		for _, o := range osds {
			demand[o.id] += max(min(bytes, 1), mulDiv(bytes, o.weight*uint64(t.Count), weight))
		}
	}
	return demand
}

func advise(p *pool, osds, part uint64, opt AdviceOptions) Advice {
	a := Advice{Pool: p.ID, Name: p.Name, Bytes: p.bytes() * uint64(p.ReadsNeed()), PGNum: p.TargetPGNum()}
	ideal := nearestPowerOfTwo(min(part*uint64(opt.PGsPerOSD)/pgUnit/uint64(p.Size), osdmap.MaxPGs))
	switch {
	case a.Bytes == 0:
		a.Reason = "has no data"
	case osds == 0:
		a.Reason = "its rule can choose no OSD"
	default:
		a.Reason = fmt.Sprintf("has %d %% of the data on %s; a PG has %s", (part*100/osds+pgUnit/2)/pgUnit,
			units.CountText(int(osds), "OSD"), units.SizeText(a.Bytes/uint64(a.PGNum)))
	}
	limited := uint32(min(ideal, powerOfTwoBelow(a.Bytes/minPGBytes)))
	a.Ideal = max(limited, opt.MinPGNum)
	switch {
	case limited < a.Ideal && a.PGNum < a.Ideal:
		a.Reason += fmt.Sprintf("; a pool should have at least %d PGs", opt.MinPGNum)
	case ideal > uint64(max(a.Ideal, a.PGNum)):
		a.Reason += fmt.Sprintf(", and should have at least %s", units.SizeText(minPGBytes))
	}
	a.Urgent = a.Ideal/urgentFactor >= a.PGNum
	return a
}

// powerOfTwoBelow returns the largest power of two that is at most n, or 0.
func powerOfTwoBelow(n uint64) uint64 { return 1 << bits.Len64(n) >> 1 }

func nearestPowerOfTwo(n uint64) uint64 { return powerOfTwoBelow(n + n/3) }

// Cost returns the bytes that would move if a pool's pg_num and pgp_num were raised to Ideal in one step, or 0 if Ideal
// is not an increase. It has to map every PG of the grown pool, which is why Advise does not call it.
func (a *Advice) Cost(in Input) (uint64, error) {
	if a.Ideal <= a.PGNum {
		return 0, nil
	}
	m, err := in.Table.Map().WithPGNum(a.Pool, a.Ideal)
	if err != nil {
		return 0, err
	}
	after, err := in.Table.Next(m)
	if err != nil {
		return 0, err
	}
	return placement.CompareTables(in.Table, after, in.Bytes).Bytes, nil
}
