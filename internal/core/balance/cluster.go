package balance

import (
	"math"
	"math/bits"
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Input is the state of a cluster.
type Input struct {
	Table *placement.Table
	Bytes placement.Bytes       // size of one replica or shard of a PG; nil if unknown
	Disks map[osdmap.OSDID]Disk // optional; listed OSDs are not filled beyond backfillfull_ratio

	// For Options.Automatic, Running has the PGs that a plan leaves alone, usually because of their backfill. Started has
	// the PGs whose backfill has copied something, which a plan changes only if nothing else does as well.
	Running, Started map[osdmap.PGID]bool

	// Previous has the mappings of the last epoch, if Table is for one that is still being drafted. They say where the
	// data is, because the draft has no pg_temp for its own changes yet.
	Previous *placement.Table
}

// Disk is the capacity and the current usage of an OSD, in bytes.
type Disk struct {
	Size, Used uint64
	Limit      uint64 // the usage at which the OSD stops accepting recovery; 0 if only backfillfull_ratio is known
}

// minLoad is the minimum load that a PG contributes, in bytes.
const minLoad = 1 << 20

// cluster is a mutable model of the cluster on which moves are tried out.
type cluster struct {
	in      Input
	osdmap  *osdmap.Map
	osds    []osd // by id
	pools   []*pool
	groups  []*group
	scratch []osdmap.OSDID // backing array for the slice that cluster.moved returns

	hasUrgent bool // see isUrgent; only in automatic plans
	awaiting  int  // see Plan.Pinned
}

type osd struct {
	id       osdmap.OSDID
	weight   uint64 // CRUSH weight × reweight, in 16.16 fixed point; 0 if it is out or no rule can choose it
	group    *group // nil if weight is 0
	pgs      []*pg
	load     uint64
	fill     uint64
	share    uint64
	limit    uint64
	stored   uint64 // size of the PGs in whose acting set it is
	incoming uint64 // bytes assigned to the OSD that have not arrived yet

	needsRelief bool // its disk is nearfull or worse; only in automatic plans
	hasFilled   bool // the plan takes PGs from it for the sake of a much emptier OSD
}

type pool struct {
	osdmap.Pool
	rule    *rule
	pgs     []pg
	skipped bool    // see Options.SkipPools
	surplus []int64 // by OSD: the number of this pool's PGs on the OSD minus its fair share, in units of 1/pgUnit

	hasPending bool // a PG has a move that can still be changed; only in automatic plans
}

// pgUnit is the fixed-point scale for fractional PG counts: a value of pgUnit represents one PG.
const pgUnit = 1 << 16

type pg struct {
	id     osdmap.PGID
	pool   *pool
	bytes  uint64
	raw    []osdmap.OSDID // the mapping that CRUSH computes, before upmaps
	start  []osdmap.OSDID // the mapping before the plan, including OSDs that are down
	osds   []osdmap.OSDID // the mapping after the moves planned so far; the slice is replaced, never modified in place
	acting []osdmap.OSDID // the OSDs that have the PG's data, including OSDs that are down
	pinned bool           // upmap items cannot move this PG

	isRunning, isStarted bool // see Input
}

func (p *pg) load() uint64 { return max(p.bytes, minLoad) }

// maxSlack is the most that an OSD adds to the size of a part when it decides whether the part fits.
const maxSlack = 1 << 20

// roomNeeded returns how far below its limit an OSD must be to accept a replica.
func (p *pg) roomNeeded() uint64 { return p.bytes + min(p.bytes/4, maxSlack) + 1 }

// holds reports whether mapping contains the given OSD at the given position. The position matters only in pools where
// it determines the shard, as in Ceph's erasure-coded pools; in other pools, the OSD may be anywhere in the mapping.
func (p *pg) holds(mapping []osdmap.OSDID, at int, id osdmap.OSDID) bool {
	if !p.pool.ShardsByPosition() {
		return slices.Contains(mapping, id)
	}
	return at < len(mapping) && mapping[at] == id
}

// missing returns how many replicas in the PG's current mapping are absent from the other mapping.
func (p *pg) missing(other []osdmap.OSDID) uint64 {
	n := uint64(0)
	for at, id := range p.osds {
		if id != osdmap.NoOSD && !p.holds(other, at, id) {
			n++
		}
	}
	return n
}

func newCluster(in Input, opt Options) *cluster {
	m := in.Table.Map()
	c := &cluster{in: in, osdmap: m, osds: make([]osd, m.MaxOSD())}
	for i := range c.osds {
		c.osds[i].id = osdmap.OSDID(i)
	}
	rules := newRules(m, opt.ForCeph)
	for p := range m.Pools() {
		c.addPool(&pool{Pool: p, rule: rules.of(&p), skipped: slices.Contains(opt.SkipPools, p.ID)})
	}
	for _, p := range c.pools {
		for i := range p.pgs {
			c.account(&p.pgs[i], +1)
		}
	}
	if opt.Automatic {
		c.notePending(opt)
	}
	return c
}

func (c *cluster) addPool(p *pool) {
	c.pools = append(c.pools, p)
	p.surplus = make([]int64, len(c.osds))
	for _, t := range p.rule.Takes() {
		for i := range c.osds {
			o := &c.osds[i]
			if w := uint64(t.Weight(o.id)) * uint64(c.osdmap.Weight(o.id)); w > 0 {
				o.weight = max(o.weight, w/uint64(crush.One), 1)
			}
		}
	}
	for seed, m := range c.in.Table.Pool(p.ID) {
		g := pg{id: osdmap.PGID{Pool: p.ID, Seed: uint32(seed)}, pool: p, raw: m.Raw}
		g.start = c.in.Table.Mapper().Upmapped(g.id, m.Raw)
		g.osds, g.acting = g.start, c.holders(&g)
		if c.in.Bytes != nil {
			g.bytes = c.in.Bytes(g.id)
		}
		for _, id := range g.acting {
			if o := c.osd(id); o != nil {
				o.stored += g.bytes
			}
		}
		_, g.pinned = c.osdmap.Upmap(g.id)
		p.pgs = append(p.pgs, g)
	}
}

// holders returns the OSDs that have a PG's data, including OSDs that are down.
func (c *cluster) holders(p *pg) []osdmap.OSDID {
	if temp, ok := c.osdmap.PGTemp(p.id); ok {
		return temp
	}
	if t := c.in.Previous; t != nil {
		if was, existed := t.PG(p.id); existed {
			return t.Mapper().Upmapped(p.id, was.Raw)
		}
	}
	return p.start
}

// osd returns the OSD with the given id, or nil if id is NoOSD (an unfilled position in a mapping) or beyond max_osd.
func (c *cluster) osd(id osdmap.OSDID) *osd {
	if id < 0 || int(id) >= len(c.osds) {
		return nil
	}
	return &c.osds[id]
}

// pg returns the PG with the given id, which must exist.
func (c *cluster) pg(id osdmap.PGID) *pg {
	at := slices.IndexFunc(c.pools, func(p *pool) bool { return p.ID == id.Pool })
	return &c.pools[at].pgs[id.Seed]
}

// account adds a PG to its OSDs' totals if sign is +1, and subtracts it if sign is −1.
func (c *cluster) account(p *pg, sign int64) {
	for at, id := range p.osds {
		o := c.osd(id)
		if o == nil {
			continue
		}
		o.load += uint64(sign) * p.load()
		o.fill = o.fillAt(o.load)
		if !p.holds(p.acting, at, id) {
			o.incoming += uint64(sign) * p.bytes
		}
		p.pool.surplus[id] += sign * pgUnit
		if sign > 0 {
			o.pgs = append(o.pgs, p)
		} else {
			i := slices.Index(o.pgs, p)
			o.pgs = slices.Delete(o.pgs, i, i+1)
		}
	}
}

// remap changes a PG's mapping.
func (c *cluster) remap(p *pg, mapping []osdmap.OSDID) {
	c.account(p, -1)
	p.osds = slices.Clone(mapping)
	c.account(p, +1)
}

// fillAt returns the fill (load per unit of weight) that the OSD would have with the given load.
func (o *osd) fillAt(load uint64) uint64 { return mulDiv(load, uint64(crush.One), o.weight) }

// excess returns the load above the OSD's limit.
func (o *osd) excess() uint64 { return above(o.load, o.limit) }

// hasRoom reports whether an OSD stays below its limit after receiving a PG. Data that leaves the OSD does not
// count, because it is only deleted after backfill. An OSD that still has the PG may keep it, unless it needs relief.
func (c *cluster) hasRoom(o *osd, p *pg) bool {
	disk, known := c.in.Disks[o.id]
	if !known || slices.Contains(p.acting, o.id) {
		return !o.needsRelief
	}
	if disk.Limit > 0 {
		return max(disk.Used, o.stored)+o.incoming+p.roomNeeded() <= disk.Limit
	}
	ratio := c.osdmap.Ratios().BackfillFull
	return ratio == 0 || disk.Used+o.incoming+p.bytes < mulDiv(disk.Size, uint64(ratio), uint64(osdmap.Whole))
}

// mulDiv returns a×b/c without intermediate overflow. The result saturates if it is too large or c is 0.
func mulDiv(a, b, c uint64) uint64 {
	hi, lo := bits.Mul64(a, b)
	if hi >= c {
		return math.MaxUint64
	}
	q, _ := bits.Div64(hi, lo, c)
	return q
}

// above returns the amount by which a exceeds b, or 0.
func above(a, b uint64) uint64 { return a - min(a, b) }
