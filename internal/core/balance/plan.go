package balance

import (
	"cmp"
	"fmt"
	"slices"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
)

// DefaultTolerance allows an OSD to exceed its share by 1 %.
const DefaultTolerance = osdmap.Whole / 100

// Options restricts a plan. With the zero value, planning continues until no move is left.
type Options struct {
	Tolerance osdmap.Ratio // 0 means DefaultTolerance
	MaxMoves  int          // 0 means no limit

	// MaxBytes limits Plan.Bytes; 0 means no limit. The plan ends before the first move that would exceed the limit. If
	// the limit is below the size of one PG, the plan is therefore empty, unless AtLeastOne is set.
	MaxBytes   uint64
	AtLeastOne bool

	// Automatic makes the plan take account of the data that is moving. If pending moves can be redirected or
	// cancelled, the plan does only that, regardless of MaxBytes. It never holds up a drain or the relief of a full OSD.
	Automatic bool

	// DropDormant lets an automatic plan move the PGs that have dormant upmap items, which it then drops.
	DropDormant bool
	// StandsIn marks an automatic plan whose moves replace the ones that CRUSH would have made. It yields to no drain.
	StandsIn bool
	// PendingOnly restricts an automatic plan to choosing where the replicas go that CRUSH moves anyway. If they move
	// because an OSD is out, the plan's items lose their effect when it is back in.
	PendingOnly bool

	SkipPools []osdmap.PoolID // pools whose PGs count towards the load, but are not moved
	Primaries bool            // also balance primaries; clients must support pg_upmap_primaries
	KeepData  bool            // move no data, so that only primaries can be balanced
	// ForCeph restricts the plan to upmaps that Ceph's monitors would not remove. Their validity check is stricter than
	// Zeph's for some CRUSH rules.
	ForCeph bool
}

func (o Options) tolerance() osdmap.Ratio { return cmp.Or(o.Tolerance, DefaultTolerance) }

// Plan is a list of changes to the upmaps of a map.
type Plan struct {
	Moves     []Move     // in order; a later move of the same PG supersedes an earlier one
	Stop      Stop       // why there are no more moves
	Obstacles []Obstacle // what the plan cannot fix, if Stop is Blocked; the fullest OSD is first
	Redirects bool       // the moves only change pending ones, and add no backfill in total
	Pinned    int        // PGs that an automatic plan has left alone because of their dormant items

	Before, After *Report

	Replicas int    // number of replicas that the plan assigns to a different OSD
	Bytes    uint64 // total size of those replicas

	// Least is a lower bound on Bytes for any plan with the same result. It is the total amount by which the OSDs'
	// initial loads exceeded their final levels. It is 0 for plans computed by Hold.
	Least uint64

	// BackfillBefore and BackfillAfter are the bytes waiting to be backfilled, before and after the plan is applied.
	BackfillBefore, BackfillAfter uint64
}

// Move replaces one upmap entry of a PG.
type Move struct {
	PG      osdmap.PGID
	Kind    Kind
	Items   []osdmap.UpmapItem // for SetItems: all items of the PG after the move; empty removes the entry
	Primary osdmap.OSDID       // for SetPrimary; NoOSD removes the entry
	Bytes   uint64             // total size of the replicas that the move reassigns
	Reason  string
	Full    osdmap.OSDID // only in the plan of a Rescue: the OSD on which the replica does not fit
}

// Kind identifies the osdmap table that a Move changes.
type Kind int

const (
	SetItems    Kind = iota // pg_upmap_items
	RemoveUpmap             // pg_upmap
	SetPrimary              // pg_upmap_primaries
)

// Command returns the Ceph command line that performs the move.
func (m *Move) Command() string {
	switch {
	case m.Kind == RemoveUpmap:
		return fmt.Sprint("ceph osd rm-pg-upmap ", m.PG)
	case m.Kind == SetPrimary && m.Primary == osdmap.NoOSD:
		return fmt.Sprint("ceph osd rm-pg-upmap-primary ", m.PG)
	case m.Kind == SetPrimary:
		return "ceph osd pg-upmap-primary " + m.Entry()
	case len(m.Items) == 0:
		return fmt.Sprint("ceph osd rm-pg-upmap-items ", m.PG)
	}
	return "ceph osd pg-upmap-items " + m.Entry()
}

// AddTo adds moves to an osdmap.Change. The change must be based on the map for which the moves were planned.
func AddTo(c *osdmap.Change, moves []Move) {
	for _, m := range moves {
		switch m.Kind {
		case SetItems:
			c.UpmapItems[m.PG] = m.Items
		case RemoveUpmap:
			c.Upmap[m.PG] = nil
		case SetPrimary:
			c.UpmapPrimary[m.PG] = m.Primary
		}
	}
}

// Stop is the reason that planning stopped.
type Stop string

const (
	Done      Stop = "done"       // the goal is reached
	Blocked   Stop = "blocked"    // no move is possible; see Plan.Obstacles
	MoveLimit Stop = "move_limit" // Options.MaxMoves is reached
	ByteLimit Stop = "byte_limit" // the next move would exceed Options.MaxBytes
	Yielded   Stop = "yielded"    // the next move would compete with a drain or the relief of a full OSD
)

// cutShort reports whether the plan stopped at one of the limits in its Options.
func (p *Plan) cutShort() bool {
	return p.Stop == MoveLimit || p.Stop == ByteLimit || p.Stop == Yielded
}

// IsComplete reports whether the search has run out of moves. After redirects, it has yet to look for additional ones.
func (p *Plan) IsComplete() bool { return !p.cutShort() && !p.Redirects }

// Obstacle is an OSD that stays above its limit, a PG that Hold cannot keep in place, or a pool with uneven primaries.
type Obstacle struct {
	Subject string `json:"subject"` // such as "osd.5" or "pg 3.1a"
	Reason  string `json:"reason"`  // a sentence that starts with the subject
}

// planner records moves in a plan while it applies them to the cluster.
type planner struct {
	*cluster
	opt  Options
	plan *Plan
}

func newPlanner(in Input, opt Options) *planner {
	pl := &planner{cluster: newCluster(in, opt), opt: opt, plan: &Plan{Stop: Done}}
	pl.plan.BackfillBefore, pl.plan.Pinned = pl.backfill(), pl.awaiting
	return pl
}

// add appends a move that assigns a new mapping to a PG, and returns the move. If a limit forbids the move, add stops
// the plan and returns nil.
func (pl *planner) add(m Move, mapping []osdmap.OSDID) *Move {
	p := pl.pg(m.PG)
	next := *p
	next.osds = mapping
	was, is := p.missing(p.start), next.missing(p.start)
	bytes := pl.plan.Bytes + is*p.bytes - was*p.bytes
	isExempt := pl.plan.Redirects || (pl.opt.AtLeastOne && len(pl.plan.Moves) == 0)
	switch {
	case pl.plan.cutShort():
		return nil
	case pl.opt.MaxMoves > 0 && len(pl.plan.Moves) == pl.opt.MaxMoves:
		pl.plan.Stop = MoveLimit
		return nil
	case pl.opt.MaxBytes > 0 && bytes > max(pl.opt.MaxBytes, pl.plan.Bytes) && !isExempt:
		pl.plan.Stop = ByteLimit
		return nil
	}
	m.Bytes = next.missing(p.osds) * p.bytes
	pl.plan.Bytes, pl.plan.Replicas = bytes, pl.plan.Replicas+int(is)-int(was)
	pl.remap(p, mapping)
	pl.plan.Moves = append(pl.plan.Moves, m)
	return &pl.plan.Moves[len(pl.plan.Moves)-1]
}

// setItems adds the move that assigns a new mapping to a PG. The mapping must have passed cluster.permits.
func (pl *planner) setItems(p *pg, mapping []osdmap.OSDID) *Move {
	items, _ := itemsFor(p.raw, mapping)
	return pl.add(Move{PG: p.id, Kind: SetItems, Items: items}, mapping)
}

// block records an obstacle.
func (pl *planner) block(subject, format string, args ...any) {
	pl.plan.Obstacles = append(pl.plan.Obstacles, Obstacle{subject, subject + " " + fmt.Sprintf(format, args...)})
}

func (pl *planner) finish() *Plan {
	if pl.plan.cutShort() {
		pl.plan.Obstacles = nil
	} else if len(pl.plan.Obstacles) > 0 {
		pl.plan.Stop = Blocked
	}
	pl.plan.After, pl.plan.BackfillAfter = pl.report(), pl.backfill()
	return pl.plan
}

func (c *cluster) backfill() uint64 {
	sum := uint64(0)
	for i := range c.osds {
		sum += c.osds[i].incoming
	}
	return sum
}

// sizeOf formats the size of a PG for use in a reason string.
func (c *cluster) sizeOf(p *pg) string {
	if c.in.Bytes == nil {
		return p.id.String()
	}
	return fmt.Sprintf("%v with %s", p.id, units.SizeText(p.bytes))
}

// movable reports whether a plan may change the PG's upmap items.
func (p *pg) movable() bool { return !p.pinned && !p.isRunning && !p.pool.skipped }

// position returns the position of an OSD in the PG's mapping.
func (p *pg) position(o *osd) int { return slices.Index(p.osds, o.id) }
