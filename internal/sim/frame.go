package sim

import (
	"cmp"
	"slices"
	"strings"

	"zeph/internal/core/mon"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// viewer takes snapshots (frames) of a cluster without affecting it.
type viewer struct {
	c        *Cluster
	r        *Running
	messages messageLog
	homes    homes
	log      frameLog
}

// newViewer returns a viewer and starts recording messages.
func newViewer(r *Running) *viewer {
	v := &viewer{c: r.c, r: r, messages: make(messageLog)}
	r.c.w.onMessage = v.noteMessage
	return v
}

// Frame returns a snapshot of the cluster for the web UI. It includes the cluster log, starting at line number from
// (1-based), and the recent messages of pg. If pg is empty, no messages are included.
func (v *viewer) Frame(from uint64, pg string) *view.Frame {
	c := v.c
	v.log.update(v.r.story, v.r.injector.injected)
	f := &view.Frame{TimeMS: (c.w.now - c.began).Milliseconds(), Log: v.log.from(from), Messages: v.messages.of(pg)}
	f.DegradedRead = v.messages.degradedRead(pg)
	for _, m := range c.monList {
		f.Mons = append(f.Mons, m.Name)
	}
	v.askLeader(f)
	if f.Status == nil {
		f.PGStates = v.primariesStates()
	}
	f.ClientOps = v.r.clients.served.perSecond(c.w.now - c.began)
	for _, n := range slices.Concat(c.mons, c.osds) {
		f.Daemons = append(f.Daemons, v.daemon(n))
	}
	for _, cl := range v.r.clients.all {
		if cl.n.Up() {
			f.Clients = append(f.Clients, cl.waits())
		}
	}
	for _, p := range v.r.injector.partitions {
		if p.drops {
			f.Partitions = append(f.Partitions, p.side)
		}
	}
	f.Load = !v.r.clients.idle
	view.MarkSides(f.Daemons, sidesIn(f))
	f.Conclude()
	return f
}

// sidesIn returns the sides of a frame's partitions. Random faults name no side, but a daemon that they have separated
// from all others is a side by itself.
func sidesIn(f *view.Frame) (sides [][]string) {
	if len(f.Partitions) > 0 {
		return f.Partitions
	}
	for _, d := range f.Daemons {
		if len(d.CutFrom) == len(f.Daemons)-1 {
			sides = append(sides, []string{d.Name})
		}
	}
	return sides
}

// askLeader adds the monitor leader's view of the cluster to the frame. PG states are taken directly from the
// primaries, because the leader's PG states can be up to a second old.
func (v *viewer) askLeader(f *view.Frame) {
	leader := v.c.log.servingLeader()
	if leader == nil {
		return
	}
	core := leader.Core().(*mon.Core)
	if s, err := core.Look("status"); err == nil {
		f.Status = s.(*status.Status)
		f.Tree, f.PGs, f.Use = look[*status.OSDTree](core, "osd tree"), look[*status.PGList](core, "pg ls"), look[*status.OSDDF](core, "osd df")
		f.Balancer = look[*status.Balancer](core, "balancer status")
		v.updateStates(f)
		f.Home = v.homeOf(core.State().Map())
	}
}

// homes caches the OSDs to which each PG is assigned. The assignment changes only when the map does.
type homes struct {
	m    *osdmap.Map
	osds map[string][]osdmap.OSDID
}

// homeOf returns the OSDs to which a map assigns each PG.
func (v *viewer) homeOf(m *osdmap.Map) map[string][]osdmap.OSDID {
	if v.homes.m != m {
		osds, err := view.Home(m)
		if err != nil {
			panic("sim: " + err.Error()) // unreachable: the osdmap package has already validated the map
		}
		v.homes = homes{m, osds}
	}
	return v.homes.osds
}

// look runs a query on a monitor and panics on error. Queries without arguments cannot fail once the monitor has
// answered an earlier query.
func look[T any](core *mon.Core, name string) T {
	v, err := core.Look(name)
	if err != nil {
		panic("sim: " + err.Error())
	}
	return v.(T)
}

// updateStates replaces the PG states in a frame with the current ones.
func (v *viewer) updateStates(f *view.Frame) {
	counts := make(map[string]int)
	for i := range f.PGs.PGs {
		p := &f.PGs.PGs[i]
		if id, err := osdmap.ParsePGID(p.PG); err == nil {
			p.State, p.Lacking = v.c.shownState(id, p.State), v.c.lackingIn(id)
		}
		counts[p.State]++
	}
	states := make([]status.StateCount, 0, len(counts))
	for state, n := range counts {
		states = append(states, status.StateCount{State: state, Count: n})
	}
	slices.SortStableFunc(states, func(a, b status.StateCount) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.State, b.State))
	})
	f.Status.PGs.States = states
}

// primariesStates returns the state of each PG without asking a monitor.
func (v *viewer) primariesStates() map[string]string {
	states := make(map[string]string)
	for _, id := range v.c.allPGs() {
		states[id.String()] = v.c.shownState(id, "stale")
	}
	return states
}

// shownState returns a PG's state as clients experience it. The believed argument is the state recorded by the monitor
// leader.
func (c *Cluster) shownState(id osdmap.PGID, believed string) string {
	primary := c.mapping(id).ActingPrimary
	if primary == osdmap.NoOSD {
		return believed
	}
	core := c.osdCore(primary)
	if core == nil {
		return "inactive" // the primary is dead, and the PG cannot peer until the map reflects that
	}
	state, ok := core.PGState(id)
	isBehind := core.Epoch() != c.state().Epoch() && !c.servesOnOldMap(id)
	if !ok || state == "replica" || isBehind {
		return "peering"
	}
	// A primary reports laggy only while clients need its lease, so a blocked PG would seem to heal once it is idle.
	hasDeadMember := slices.ContainsFunc(c.actingNodes(id), func(n *Node) bool { return !n.Up() })
	isBlocked := hasDeadMember || c.osds[primary].paused || c.osds[primary].hung
	if isBlocked && isActive(state) && !strings.Contains(state, "laggy") {
		return state + "+laggy"
	}
	return state
}

// lackingIn returns the members of a PG that its primary knows to be missing objects.
func (c *Cluster) lackingIn(id osdmap.PGID) []osdmap.OSDID {
	primary := c.mapping(id).ActingPrimary
	if primary == osdmap.NoOSD {
		return nil
	}
	if core := c.osdCore(primary); core != nil && core.PG(id) != nil {
		return core.PG(id).Lacking()
	}
	return nil
}

// processState returns the actual state of a process, regardless of what the monitors believe.
func processState(n *Node) view.State {
	switch {
	case !n.Up():
		return view.Dead
	case n.paused:
		return view.Paused
	case n.hung:
		return view.Hung
	}
	return view.Runs
}

// daemon returns the actual state of a daemon's process, disk and links.
func (v *viewer) daemon(n *Node) view.Daemon {
	d := view.Daemon{Name: n.name, State: processState(n), Corrupted: n.disk != nil && n.disk.wasCorrupted}
	switch {
	case n.disk != nil && n.disk.stuck, n.member != nil && n.member.stuck:
		d.Disk = "stuck"
	case n.disk != nil && n.disk.slow > 0:
		d.Disk = "slow"
	}
	w := n.w
	for _, other := range slices.Concat(v.c.mons, v.c.osds) {
		if other != n && !(w.Reaches(n, other, wire.Control) && w.Reaches(other, n, wire.Control)) {
			d.CutFrom = append(d.CutFrom, other.name)
		}
	}
	return d
}

// waits returns the web UI's view of a client, including the oldest operation that the client is waiting for.
func (cl *client) waits() view.Client {
	v := view.Client{Name: shortName(cl.n.name)}
	if ops := cl.operations(); len(ops) > 0 {
		v.Op, v.PG = ops[0].Kind.String()+" "+ops[0].Object, cl.c.pgOf(ops[0].Object).String()
		v.WaitsMS = (cl.c.w.now - ops[0].Begin).Milliseconds()
	}
	return v
}

// shortName returns a node's name as the web UI shows it: osd.3, mon.a, or w0 for a client.
func shortName(name string) string { return strings.TrimPrefix(name, "client.") }
