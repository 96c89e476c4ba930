package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// These steps do what an operator does by hand. Two of them ask a guard first, and check that its yes stays true.

const (
	guardIsWrong = "a guard's yes does not hold"

	// guardPatience is how long PGs may peer after a step that a guard has allowed.
	guardPatience = 20 * time.Second
)

// command sends a step's command once.
func (st *stepRun) command(s *scenario.Step) {
	st.effect.awaitReplies(1)
	st.operator.repeatCommand(func(err error) (retry bool) {
		st.effect.noteReply(err)
		return false
	}, s.To, s.Command().Args...)
}

func idsArgument(nodes ...*Node) wire.Setting {
	var ids []string
	for _, o := range nodes {
		ids = append(ids, idOf(o))
	}
	return wire.Setting{Name: "ids", Value: strings.Join(ids, ",")}
}

func (st *stepRun) stop(o *Node) {
	st.c.hold(o)
	o.Put(core.Stop{})
}

// stopIfSafe stops OSDs if ok-to-stop agrees.
func (st *stepRun) stopIfSafe(_ *scenario.Step, nodes []*Node) (undo func()) {
	c := st.c
	// The monitors take a moment to learn of a stop, so an operator waits for that before asking about the next one.
	isUnnoticed := func(o *Node) bool { return c.state().Map().IsUp(osdmap.OSDID(slices.Index(c.osds, o))) }
	answer, err := lookAtLeader[*status.OkToStop](c, "osd ok-to-stop", idsArgument(nodes...))
	if err != nil || !answer.OK || slices.ContainsFunc(c.held, isUnnoticed) {
		st.noEffect("nothing is stopped, because ok-to-stop does not agree")
		st.effect.isRejected = err == nil && !answer.OK
		return nil
	}
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(o *Node) bool { return slices.Contains(c.held, o) })
	for _, o := range nodes {
		st.stop(o)
	}
	waiting := slices.DeleteFunc(c.allPGs(), func(id osdmap.PGID) bool { return !scenario.HasWord(c.pgState(id), "active") })
	st.checkServing(nodes, waiting, c.w.now+guardPatience)
	return func() {
		for _, o := range nodes {
			st.release(o)
		}
	}
}

// checkServing checks that each of some PGs is active at some time before the deadline while the OSDs are down.
func (st *stepRun) checkServing(stopped []*Node, waiting []osdmap.PGID, deadline time.Duration) {
	c := st.c
	c.w.After(time.Second, func() {
		waiting = slices.DeleteFunc(waiting, func(id osdmap.PGID) bool { return scenario.HasWord(c.pgState(id), "active") })
		switch {
		case len(waiting) == 0 || slices.ContainsFunc(stopped, (*Node).Up):
		case c.w.now < deadline:
			st.checkServing(stopped, waiting, deadline)
		default:
			st.violation(guardIsWrong, "ok-to-stop agreed, but then pg "+c.describeState(waiting[0]))
		}
	})
}

// purgeAll purges each OSD when that is safe. If the step is meant to be rejected, it only asks the guard.
func (st *stepRun) purgeAll(s *scenario.Step, nodes []*Node) (undo func()) {
	const why = "safe-to-destroy does not agree"
	if s.Outcome != scenario.Rejected {
		st.effect.await(len(nodes), why+" before the run ends")
		st.effect.isPending = true
		for _, o := range nodes {
			st.purgeWhenSafe(o)
		}
		return nil
	}
	switch answer, err := lookAtLeader[*status.SafeToDestroy](st.c, "osd safe-to-destroy", idsArgument(nodes...)); {
	case err != nil:
		st.noEffect(err.Error())
	case answer.Safe:
		st.noEffect("safe-to-destroy agrees")
	default:
		st.noEffect("nothing is purged, because " + why)
		st.effect.isRejected = true
	}
	return nil
}

// purgeWhenSafe waits for safe-to-destroy, and then stops an OSD and erases its disk, as the guard's yes allows. The
// fault budget is not charged, so any data that this loses is a violation.
func (st *stepRun) purgeWhenSafe(o *Node) {
	c := st.c
	answer, err := lookAtLeader[*status.SafeToDestroy](c, "osd safe-to-destroy", idsArgument(o))
	switch {
	case c.faultsEnded:
	case err != nil || !answer.Safe || slices.Contains(c.held, o):
		st.effect.isRejected = err == nil && !answer.Safe
		if err == nil && answer.Safe {
			st.effect.why = "another step keeps " + o.name + " stopped"
		}
		c.w.After(time.Second, func() { st.purgeWhenSafe(o) })
	default:
		st.story.narrate("sim", "safe-to-destroy agrees, so "+o.name+" is stopped and purged")
		st.effect.why = "the run ended before " + o.name + " was purged"
		st.stop(o)
		c.w.After(time.Second, func() { st.purge(o, c.w.now+guardPatience) })
	}
}

// purge purges a stopped OSD, and starts it with an empty disk. The monitors may reject that while PGs peer or are
// degraded, but not for longer than guardPatience while all PGs merely move.
func (st *stepRun) purge(o *Node, deadline time.Duration) {
	c := st.c
	st.operator.command(func(d objecter.Done) {
		isDegraded := func(id osdmap.PGID) bool {
			state := c.pgState(id)
			return scenario.HasWord(state, "degraded") || scenario.HasWord(state, "undersized")
		}
		st.effect.noteReply(d.Err)
		entry, _ := c.state().Map().OSD(osdmap.OSDID(slices.Index(c.osds, o)))
		if slices.ContainsFunc(c.allPGs(), isDegraded) {
			deadline = c.w.now + guardPatience
		}
		switch {
		case d.Err == nil:
			o.Crash(false)
			o.Wipe()
			c.mkfs(slices.Index(c.osds, o))
		case c.faultsEnded || (entry.Weight > 0 && hasCrushWeight(c.state().Map(), o)): // its removal has been undone
		case c.w.now < deadline:
			c.w.After(time.Second, func() { st.purge(o, deadline) })
			return
		default:
			st.violation(guardIsWrong, fmt.Sprintf("safe-to-destroy agreed, but the purge is rejected: %v", d.Err))
		}
		st.release(o)
	}, "osd purge", "id", idOf(o), "yes", "true")
}

func hasCrushWeight(m *osdmap.Map, o *Node) bool {
	id, _ := o.entity.Number(wire.OSD)
	weight, _ := softstate.CrushWeight(m.Crush(), osdmap.OSDID(id))
	return weight > 0
}
