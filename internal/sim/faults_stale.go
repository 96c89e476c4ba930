package sim

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/core/osd"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// The checkers of monitors that have lost epochs.
const (
	followsStale    = "an OSD follows stale monitors (I15)"
	hidesStale      = "stale monitors do not say so (I15)"
	doesNotLeadBack = "the advice does not lead back to the data (I15)"
)

const (
	// noticeTime is how long monitors may take to notice that an OSD has an epoch that they lost, if all of them reply.
	noticeTime = 8 * time.Second
	// timePerSilentMonitor is the timeout of an OSD's beacon, after which it asks the next monitor in its list.
	timePerSilentMonitor = 3 * time.Second
)

// noticeWithin returns how long the monitors may take to notice an OSD that can reach their leader. The OSD still lists
// the monitors that are no longer members, and may wait for each of them in turn.
func (c *Cluster) noticeWithin() time.Duration {
	within := noticeTime
	for _, m := range c.mons {
		if m.member.isOutside {
			within += timePerSilentMonitor
		}
	}
	return within
}

// staleWatch watches monitors that may have lost epochs. A witness is an OSD that has one of those epochs.
type staleWatch struct {
	*disaster
	base   int  // index of the last followed state that the monitors have
	isCopy bool // they started from copied directories, so they do not know that they may be stale
	// The newest epoch that an OSD can have without showing that the monitors are stale. A copy from before the
	// confirmation of a recovery has that recovery's epochs, but has forgotten that it gave them out.
	newestKnown osdmap.Epoch

	maps       map[*Node]osdView // never iterated
	mayMislead bool              // the monitors may have heard from too few witnesses, at some time
	contact    contact
	reported   bool // a violation has been reported; the next polls would repeat it
}

// osdView is the newest map that an OSD was seen with.
type osdView struct {
	m          *osdmap.Map
	node       nodeState
	isFollowed bool
	isWitness  bool
}

// nodeState changes whenever a node's disk may have another map than its running process has shown.
type nodeState struct {
	store  any
	starts int
	up     bool
}

// contact is an uninterrupted period in which a witness can talk to the leader.
type contact struct {
	witness, leader *process
	term            uint64
	since           time.Duration
	within          time.Duration // how long after since the leader must have noticed the witness
}

// begin keeps the run within the assumptions of I15. Where the monitors cannot know that they are stale, it stops the
// OSDs that are no witnesses, except for one whose disk the fault budget can spare.
func (w *staleWatch) begin() {
	w.poll()
	if w.stale == nil || !w.mayMislead {
		return
	}
	spare := w.chance(50)
	for _, o := range w.c.osds {
		switch {
		case w.maps[o].isWitness:
		case spare && w.budget.mayFail(o):
			spare = false
		default:
			o.Crash(false)
			o.isWithheld = true
		}
	}
}

// poll checks the OSDs' maps and the monitors' health. It ends the disaster if there is no witness, because the lost
// epochs then have had no effect.
func (w *staleWatch) poll() {
	if w == nil {
		return
	}
	c := w.c
	var witnesses, others []*Node
	for id, o := range c.osds {
		was := w.maps[o]
		now := w.look(o)
		switch {
		case id == c.lost || slices.Contains(w.misled, id):
		case now.isWitness:
			witnesses = append(witnesses, o)
		case now.isFollowed:
		case was.isWitness && was.node.store == now.node.store:
			w.report(followsStale, fmt.Sprintf("%s had the lost epoch %d, and now has their epoch %d",
				o.name, was.m.Epoch(), now.m.Epoch()))
		default:
			others = append(others, o)
		}
	}
	if witnesses == nil {
		w.stale = nil
		c.continueHistory(w.base + 1)
		w.end()
		return
	}
	w.mayMislead = w.mayMislead || w.isCopy || !w.areMajority(witnesses)
	for _, o := range others {
		if !w.mayMislead {
			w.report(followsStale, fmt.Sprintf("%s has their epoch %d, although most OSDs have a lost epoch",
				o.name, w.maps[o].m.Epoch()))
			continue
		}
		c.countRareState("an osd is misled by stale monitors")
		w.budget.charge(w.budget.faultsOf(o)...)
		w.misled = append(w.misled, slices.Index(c.osds, o))
		o.Crash(false)
		o.isWithheld = true
	}
	w.checkHealth(witnesses)
}

// look returns an OSD's newest durable map.
func (w *staleWatch) look(o *Node) osdView {
	v, node := w.maps[o], nodeState{o.Store(), o.starts, o.Up()}
	m := v.m
	if running, _ := o.Core().(*osd.Core); running != nil && running.Map() != nil && running.Epoch() > 0 {
		m = running.Map()
	} else if node != v.node {
		m = o.storedMap()
	}
	if m != v.m || m == nil {
		v.m, v.isFollowed = m, m == nil || w.c.isFollowed(m)
		v.isWitness = m != nil && v.isFollowed && m.Epoch() > w.newestKnown
	}
	v.node = node
	w.maps[o] = v
	return v
}

// areMajority reports whether most of the OSDs that are up or in, according to the recovered map, are witnesses.
func (w *staleWatch) areMajority(witnesses []*Node) bool {
	lead, m := 0, w.c.followed[w.base].(*mon.State).Map()
	for id, o := range m.OSDs() {
		switch {
		case !o.Up && !m.IsIn(id):
		case slices.Contains(witnesses, w.c.osds[id]):
			lead++
		default:
			lead--
		}
	}
	return lead > 0
}

// checkHealth checks that a leader that a witness can talk to reports MON_OLD_STATE, and then neither that the cluster
// is healthy nor that clients are served.
func (w *staleWatch) checkHealth(witnesses []*Node) {
	c, leader := w.c, w.c.log.servingLeader()
	k := &w.contact
	if k.witness == nil || !k.witness.alive() || !c.canReport(k.witness.n) ||
		k.leader != leader.process || k.term != c.log.term {
		*k = (contact{})
		if slices.ContainsFunc(witnesses, c.canReport) {
			witness := witnesses[slices.IndexFunc(witnesses, c.canReport)]
			*k = contact{witness.process, leader.process, c.log.term, c.clearAt(witness, leader), c.noticeWithin()}
		}
	}
	if k.witness == nil || c.w.now < k.since+k.within {
		return
	}
	got, err := leader.Core().(*mon.Core).Look("status")
	if err != nil {
		w.report(hidesStale, err.Error())
		return
	}
	s := got.(*status.Status)
	if clients := view.Judge(s).Clients.Text; !advisesRecovery(&s.Health) || clients == "Served" {
		w.report(hidesStale, fmt.Sprintf("%s has the lost epoch %d, but %v later health is %s and clients are %q",
			k.witness.n.name, w.maps[k.witness.n].m.Epoch(), k.within, s.Health.Status, clients))
	}
}

// clearAt returns when the routes from an OSD to the leader are clear. A delayed message outlasts its fault, and holds
// up the messages behind it.
func (c *Cluster) clearAt(o, leader *Node) time.Duration {
	at := c.w.now
	for _, m := range c.mons {
		for _, link := range [][2]*Node{{o, m}, {m, o}, {m, leader}, {leader, m}} {
			at = max(at, c.w.lateUntil[link])
		}
	}
	return at
}

func (w *staleWatch) report(what, text string) {
	if !w.reported {
		w.reported = true
		w.violation(what, text)
	}
}

// hasSoundLinks reports whether the links between two nodes have no fault.
func (w *World) hasSoundLinks(a, b *Node) bool {
	return w.linkFaults[a.index][b.index] == linkFaults{} && w.linkFaults[b.index][a.index] == linkFaults{}
}
