package balance

import (
	"cmp"
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
)

// Transfer describes the replicas of a PG that recovery or backfill has yet to complete.
type Transfer struct {
	PG       osdmap.PGID
	To       []osdmap.OSDID // the members of the up set that are missing objects
	Lacking  []osdmap.OSDID // may also name acting OSDs that are missing objects, and are leaving the PG
	Left     uint64         // bytes that each of them has yet to receive
	Rejected []osdmap.OSDID // the OSDs that have rejected the data for lack of space
	Degraded bool
}

const (
	// nearLimit is how close to its limit an OSD must be for a rejection to count. Rejections outlast their cause.
	nearLimit = 16 << 20

	// displaceEffort limits the (PG, target OSD) pairs that a plan examines before it stops trying to make room.
	displaceEffort = 1_000_000
)

// Rescue is a search that finds other OSDs for the incomplete replicas that do not fit where they are mapped (protocol
// 22.6). It never moves a complete replica.
//
// A replica leaves an OSD only if it does not fit by the lower estimate of that OSD's usage, and goes to one where it
// fits by the upper estimate. So it does not move again unless the data grows, and repeated searches come to an end.
type Rescue struct {
	*planner
	spaces []space  // by OSD
	steps  []func() // what remains to be tried, in order
	effort int      // pairs examined so far

	flowing uint64 // bytes on their way to OSDs that have room, which count against Options.MaxBytes
}

// space estimates an OSD's usage once its replicas have arrived, and before any that leave it are deleted.
type space struct {
	Disk
	complete uint64 // size of the replicas that wait for nothing
	arrivals []*arrival
}

// arrival is an incomplete replica.
type arrival struct {
	pg         *pg
	at         *osd
	left       uint64 // bytes
	isDegraded bool   // its PG is
	isRejected bool
}

// estimate returns two estimates, because what an OSD receives may replace outdated objects or come on top of them.
func (s *space) estimate() (lower, upper uint64) {
	lower, upper = s.complete, s.Used
	for _, a := range s.arrivals {
		lower += a.pg.bytes
		upper += a.left
	}
	return lower, max(lower, upper)
}

func (s *space) rejects() bool {
	return slices.ContainsFunc(s.arrivals, func(a *arrival) bool { return a.isRejected })
}

// overflows reports whether some of the arrivals do not fit.
func (s *space) overflows() bool {
	lower, _ := s.estimate()
	return s.Limit > 0 && (lower >= s.Limit || s.rejects())
}

// room returns the bytes that are certain to fit in addition to the arrivals.
func (s *space) room() uint64 {
	if s.rejects() {
		return 0
	}
	_, upper := s.estimate()
	return above(s.Limit, upper)
}

// received returns the bytes that would have to be copied again if the replica went elsewhere.
func (a *arrival) received() uint64 { return above(a.pg.bytes, a.left) }

// NewRescue starts a search, or returns nil if all replicas fit. Of the options, it uses MaxMoves and MaxBytes. The
// latter limits all the data in motion, but holds back only moves that throw received data away.
func NewRescue(in Input, transfers []Transfer, opt Options) *Rescue {
	if len(transfers) == 0 {
		return nil
	}
	r := &Rescue{planner: newPlanner(in, opt)}
	r.plan.Redirects = true
	r.measure(transfers)
	var stuck []*arrival
	for i := range r.spaces {
		s := &r.spaces[i]
		if s.overflows() {
			stuck = append(stuck, s.arrivals...)
			continue
		}
		for _, a := range s.arrivals {
			r.flowing += a.left
		}
	}
	if len(stuck) == 0 {
		return nil
	}
	slices.SortStableFunc(stuck, func(a, b *arrival) int {
		return cmp.Or(
			cmp.Compare(count(b.isDegraded), count(a.isDegraded)),
			cmp.Compare(a.received(), b.received()),
			cmp.Compare(count(r.hasDormant(a.pg)), count(r.hasDormant(b.pg))),
			cmp.Compare(b.pg.bytes, a.pg.bytes),
		)
	})
	for _, remedy := range []func(*arrival){r.cancel, r.redirect, r.displace, r.revert} {
		for _, a := range stuck {
			r.steps = append(r.steps, func() {
				if r.isStuck(a) && a.pg.movable() {
					remedy(a)
				}
			})
		}
	}
	return r
}

// measure fills r.spaces.
func (r *Rescue) measure(transfers []Transfer) {
	r.spaces = make([]space, len(r.osds))
	for i := range r.spaces {
		o := &r.osds[i]
		r.spaces[i] = space{Disk: r.in.Disks[o.id], complete: o.stored + o.incoming}
	}
	for _, t := range transfers {
		p := r.pg(t.PG)
		for _, id := range t.To {
			s := &r.spaces[id]
			s.complete -= p.bytes
			s.arrivals = append(s.arrivals, &arrival{
				pg: p, at: r.osd(id), left: t.Left, isDegraded: t.Degraded,
				isRejected: slices.Contains(t.Rejected, id) && s.Used+nearLimit >= s.Limit,
			})
		}
		p.acting = slices.DeleteFunc(slices.Clone(p.acting), func(id osdmap.OSDID) bool {
			return slices.Contains(t.To, id) || slices.Contains(t.Lacking, id)
		})
	}
}

// Run is like Search.Run. The plan has only its moves, their size, and the reason why it stops.
func (r *Rescue) Run(effort int) *Plan {
	for start := r.effort; len(r.steps) > 0 && !r.plan.cutShort(); r.steps = r.steps[1:] {
		if r.effort-start >= effort {
			return nil
		}
		r.steps[0]()
	}
	return r.plan
}

func (r *Rescue) isStuck(a *arrival) bool {
	s := &r.spaces[a.at.id]
	return s.overflows() && slices.Contains(s.arrivals, a)
}

// cancel leaves a replica on the OSD that it was to move from, which takes room from no other PG.
func (r *Rescue) cancel(a *arrival) {
	if to := r.formerOSD(a); to != nil {
		r.send(a, to)
	}
}

// redirect sends a replica to the OSD with the most room.
func (r *Rescue) redirect(a *arrival) {
	if to := r.roomiest(a); to != nil && r.canAfford(a) {
		r.send(a, to)
	}
}

// displace gives a replica the room of another one, which has not started to arrive and can go elsewhere.
func (r *Rescue) displace(a *arrival) {
	if !r.canAfford(a) {
		return
	}
	for i := range r.osds {
		to, s := &r.osds[i], &r.spaces[i]
		if r.effort >= displaceEffort || s.overflows() || !r.mayGo(a, to) {
			continue
		}
		_, upper := s.estimate()
		for _, other := range s.arrivals {
			makesRoom := upper-other.left+a.pg.roomNeeded() <= s.Limit
			if !makesRoom || other.received() > 0 || !other.pg.movable() {
				continue
			}
			if next := cmp.Or(r.formerOSD(other), r.roomiest(other)); next != nil {
				r.send(other, next)
				r.send(a, to)
				return
			}
		}
	}
}

// revert cancels all moves of a PG, even those off a full OSD. The rule may forbid cancelling only one of them, and a
// move that cannot finish holds up both the balancer and the growth of pools.
func (r *Rescue) revert(a *arrival) {
	p := a.pg
	mapping := slices.Clone(p.acting)
	if len(mapping) != len(p.osds) || slices.ContainsFunc(mapping, r.osdmap.IsDown) {
		return
	}
	p.settle(mapping)
	if !r.isSafe(p, mapping) {
		return
	}
	for _, id := range p.osds {
		if r.osd(id) != nil {
			r.spaces[id].forget(p)
		}
	}
	if m := r.setItems(p, mapping); m != nil {
		m.Full = a.at.id
		m.Reason = fmt.Sprintf("stays where it is, because %v has no room", m.Full)
	}
}

func (s *space) forget(p *pg) {
	s.arrivals = slices.DeleteFunc(s.arrivals, func(a *arrival) bool { return a.pg == p })
}

// formerOSD returns an OSD that is about to give up a complete replica of the PG but could keep it, or nil.
func (r *Rescue) formerOSD(a *arrival) *osd {
	for _, id := range a.pg.acting {
		if o := r.osd(id); o != nil && r.spaces[id].room() > 0 && r.mayGo(a, o) {
			return o
		}
	}
	return nil
}

// roomiest returns the OSD with the most room among those that can take a replica, or nil.
func (r *Rescue) roomiest(a *arrival) (best *osd) {
	r.effort += len(r.osds)
	least := a.pg.roomNeeded()
	for i := range r.osds {
		if room := r.spaces[i].room(); room >= least && r.mayGo(a, &r.osds[i]) {
			best, least = &r.osds[i], room+1
		}
	}
	return best
}

func (r *Rescue) mayGo(a *arrival, to *osd) bool {
	r.effort++
	return r.osdmap.IsUp(to.id) && !slices.Contains(a.pg.osds, to.id) && r.canMove(a.pg, a.at, to)
}

// canAfford reports whether the budget allows a replica to start over. One always may if nothing else can move.
func (r *Rescue) canAfford(a *arrival) bool {
	isWithinBudget := r.opt.MaxBytes == 0 || r.flowing+a.pg.bytes <= r.opt.MaxBytes
	return a.received() == 0 || r.flowing == 0 || isWithinBudget
}

// send adds the move of a replica to the plan, unless that has reached Options.MaxMoves.
func (r *Rescue) send(a *arrival, to *osd) {
	p := a.pg
	m := r.setItems(p, r.moved(p, p.position(a.at), to.id))
	if m == nil {
		return
	}
	r.spaces[a.at.id].forget(p)
	verb := "stays on"
	if !slices.Contains(p.acting, to.id) {
		verb = "goes to"
		s := &r.spaces[to.id]
		s.arrivals = append(s.arrivals, &arrival{pg: p, at: to, left: p.bytes, isDegraded: a.isDegraded})
		r.flowing += p.bytes
	}
	m.Full = a.at.id
	m.Reason = fmt.Sprintf("%s %v, because %v has no room", verb, to.id, m.Full)
}
