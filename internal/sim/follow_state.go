package sim

import (
	"reflect"
	"slices"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/core/osd"
	"zeph/internal/core/pg"
	"zeph/internal/view/pgview"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// stateInput changes whenever a node's part of a snapshot may have changed. It is cheap enough to be computed after
// every event, which a snapshot is not.
type stateInput struct {
	process        *process
	isStalled      bool
	isLeader       bool
	epoch, version uint64 // version counts the changes that are specific to the kind of node
	pending        int    // transactions that are not yet durable
	blocked        int    // outgoing links
}

// findOSDs includes the PG's members, and then the other OSDs that have a replica.
func (f *follower) findOSDs() {
	f.includeMembers()
	for _, n := range f.c.osds {
		if len(storedReplicaOf(n.disk.inspected(), f.pg).Info) > 0 {
			f.include(n)
		}
	}
}

func (f *follower) includeMembers() {
	if f.followsAll() {
		f.osds = append(f.osds, f.c.osds[len(f.osds):]...) // a step may have added some
		return
	}
	mapping := f.c.mapping(f.pg)
	for _, id := range slices.Concat(mapping.Acting, mapping.Up) {
		f.include(f.c.osds[id])
	}
}

// include shows a node from now on, if it is an OSD.
func (f *follower) include(n *Node) {
	if !slices.Contains(f.osds, n) && slices.Contains(f.c.osds, n) {
		f.osds = append(f.osds, n)
	}
}

func (f *follower) includes(id osdmap.OSDID) bool {
	return id >= 0 && int(id) < len(f.c.osds) && slices.Contains(f.osds, f.c.osds[id])
}

// replicaOn returns the PG's state machine on a node, or nil.
func (f *follower) replicaOn(n *Node) *pg.PG {
	if core, ok := n.Core().(*osd.Core); ok {
		return replicaOf(core, f.pg)
	}
	return nil
}

// epochOf returns the epoch of a daemon's own map, or 0.
func epochOf(n *Node) uint64 {
	switch core := n.Core().(type) {
	case *osd.Core:
		return uint64(core.Epoch())
	case *mon.Core:
		if state := core.State(); state != nil {
			return uint64(state.Epoch())
		}
	}
	return 0
}

// updateState takes a new snapshot if anything may have changed.
func (f *follower) updateState() {
	leader := f.c.log.Leader()
	inputs := append(f.scratch[:0], stateInput{epoch: uint64(f.c.state().Epoch()), version: f.r.clients.writes.changes,
		blocked: len(f.r.injector.partitions)})
	for n := range f.nodes {
		in := stateInput{process: n.process, isStalled: n.paused || n.hung, isLeader: n == leader, epoch: epochOf(n)}
		if p := f.replicaOn(n); p != nil {
			in.version = p.Steps()
		}
		if n.disk != nil {
			in.pending = n.disk.store.Pending()
		}
		for to := range f.nodes {
			if !f.c.w.Reaches(n, to, wire.Data) {
				in.blocked++
			}
		}
		inputs = append(inputs, in)
	}
	f.inputs, f.scratch = inputs, f.inputs
	if slices.Equal(f.inputs, f.scratch) {
		return
	}
	f.includeMembers()
	state := f.snapshot()
	switch {
	case reflect.DeepEqual(state, f.state):
		return
	case f.state != nil && reflect.DeepEqual(withoutPeriodic(state), withoutPeriodic(f.state)):
		f.note(periodic)
	case f.state != nil && reflect.DeepEqual(withoutRoutine(state), withoutRoutine(f.state)):
		f.note(routine)
	default:
		f.note(notable)
	}
	f.state = state
}

// withoutPeriodic returns a snapshot without the values whose changes do not deserve a step of their own.
func withoutPeriodic(s *pgview.Snapshot) pgview.Snapshot {
	rest := *s
	rest.Mons, rest.OSDs = slices.Clone(s.Mons), slices.Clone(s.OSDs)
	for i := range rest.Mons {
		rest.Mons[i].Epoch = 0
	}
	for i := range rest.OSDs {
		rest.OSDs[i].LeaseUS, rest.OSDs[i].OlderLeaseUS = 0, 0
		rest.OSDs[i].Activated = 0
	}
	return rest
}

// withoutRoutine is like withoutPeriodic, and also leaves out how far the newest map has spread.
func withoutRoutine(s *pgview.Snapshot) pgview.Snapshot {
	rest := withoutPeriodic(s)
	for i := range rest.OSDs {
		rest.OSDs[i].Epoch = 0
	}
	return rest
}

func (f *follower) snapshot() *pgview.Snapshot {
	c := f.c
	s := &pgview.Snapshot{Epoch: uint64(c.state().Epoch()), Blocked: f.blockedLinks()}
	for _, op := range f.r.clients.writes.recent {
		if op.pg == f.pg || f.followsAll() {
			s.Operations = append(s.Operations, op.Operation)
		}
	}
	if f.followsAll() {
		f.describeAll(s)
		return s
	}
	for _, n := range c.mons {
		p := pgview.Participant{Name: n.name, Process: string(processState(n)), Epoch: epochOf(n)}
		if n == c.log.Leader() {
			p.Role = "leader"
		}
		s.Mons = append(s.Mons, p)
	}
	for i, log := range f.logs() {
		p := f.describeOSD(f.osds[i])
		p.Log, p.Shard, p.Activated = log.entries, int(log.info.Shard), uint64(log.info.LES)
		s.OSDs = append(s.OSDs, p)
	}
	return s
}

// describeOSD describes an OSD, except for its log.
func (f *follower) describeOSD(n *Node) pgview.Participant {
	id := osdmap.OSDID(slices.Index(f.c.osds, n))
	p := pgview.Participant{Name: n.name, Process: string(processState(n)), Epoch: epochOf(n), Down: !f.c.state().Map().IsUp(id)}
	replica := f.replicaOn(n)
	switch {
	case replica == nil:
	case !replica.IsPrimary():
		p.Role = replica.State()
	default:
		p.Role, p.State = "primary", replica.State()
		if !replica.Look().Active {
			p.Phase = replica.Query().Phase
		}
		own, older := replica.LeaseLeft(n.Time())
		p.LeaseUS, p.OlderLeaseUS = f.expiry(own), f.expiry(older)
		p.LeaseLengthUS = int64(replica.History().Interval.Lease)
	}
	return p
}

// expiry returns the time at which a lease expires, or 0 if nothing is left of it.
func (f *follower) expiry(left time.Duration) int64 {
	if left == 0 {
		return 0
	}
	return f.micros(f.c.w.now + left)
}

// blockedLinks lists the blocked links between the nodes that are shown.
func (f *follower) blockedLinks() (all []pgview.BlockedLink) {
	for from := range f.nodes {
		for to := range f.nodes {
			if f.c.w.Reaches(from, to, wire.Data) {
				continue
			}
			link := pgview.BlockedLink{From: from.name, To: to.name}
			for _, p := range f.r.injector.partitions {
				if p.blocks(from, to) {
					link.Held, link.ReleaseOn, link.ReleaseFrom = p.step.Do == "hold", selectorsFor(p.near), selectorsFor(p.far)
				}
			}
			all = append(all, link)
		}
	}
	return all
}
