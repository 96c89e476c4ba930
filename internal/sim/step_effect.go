package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"zeph/internal/sim/scenario"
	"zeph/pkg/wire"
)

const (
	stepWithoutEffect = "a step has no effect"
	stepNotRejected   = "a step is not rejected"
)

// effect records what has come of a step. Most steps take effect at once. One that sends commands or waits for a guard
// consists of parts, which take effect later or never.
type effect struct {
	wanted, achieved int     // numbers of parts
	why              string  // the latest reason for which a part has had no effect
	obstacle         string  // why the step could not act on what it selected; empty if it could
	isRejected       bool    // the monitors have rejected a part
	isPending        bool    // the step has started something that may take effect later
	isCounted        bool    // the narrator has counted the step as a fault
	strike           *Strike // the random fault of a strike step
}

// await declares that the step has parts, none of which has taken effect yet.
func (e *effect) await(parts int, why string) { e.wanted, e.achieved, e.why = parts, 0, why }

// awaitReplies is like await, for commands.
func (e *effect) awaitReplies(commands int) {
	e.await(commands, "the run ended before the reply came")
	e.isPending = true
}

// noteReply records the reply to a command.
func (e *effect) noteReply(err error) {
	if err == nil {
		e.achieved++
		return
	}
	e.why = err.Error()
	e.isRejected = e.isRejected || errors.Is(err, wire.Denied)
}

func (e *effect) isComplete() bool {
	return !e.isNone() && e.achieved >= e.wanted
}

// isNone reports whether the step has done nothing that could count as a fault.
func (e *effect) isNone() bool {
	return e.obstacle != "" || e.achieved == 0 || (e.strike != nil && len(e.strike.actions) == 0)
}

// reason says why the effect is not complete.
func (e *effect) reason() string { return cmp.Or(e.obstacle, e.why) }

// noEffect records why a step has had no effect.
func (st *stepRun) noEffect(why string) {
	st.effect.await(1, why)
	st.operator.setback = why
	st.story.narrate("sim", why)
}

// obstacleTo returns why a step cannot act on the nodes that it has selected, or "".
func (st *stepRun) obstacleTo(s *scenario.Step, nodes []*Node) string {
	c, l := st.c, st.layout()
	for _, t := range slices.Concat(s.Selectors(), s.From) {
		switch {
		case slices.Contains([]scenario.SelectorKind{scenario.AnyOSD, scenario.Others, scenario.PG, scenario.AllPGs}, t.Kind):
		case s.Do == "add": // its host may be new
		case t.Kind == scenario.Clients && (s.Do == "hold" || s.Do == "release"): // see sidesOf
		case len(c.nodesNamed(l.Select(t))) == 0:
			return fmt.Sprintf("nothing matches %q", t)
		}
	}
	isRunning := func(o *Node) bool { return o.Up() || !slices.Contains(c.held, o) } // or will be restarted
	isStopped := func(o *Node) bool { return !o.Up() || slices.Contains(c.held, o) }
	isStalled := func(o *Node) bool { return o.paused || o.hung }
	// A random fault may have ended what an earlier step started, so the steps that end a fault are not to blame then.
	isScripted := !c.cfg.HasRandomFaults()
	switch {
	case slices.Contains([]string{"kill", "stop", "safe-stop", "pause", "hang"}, s.Do) && !slices.ContainsFunc(nodes, isRunning):
		return "an earlier step has already stopped " + selectorsFor(nodes)
	case s.Do == "start" && isScripted && !slices.ContainsFunc(nodes, isStopped):
		return "no step has stopped " + selectorsFor(nodes)
	case s.Do == "resume" && isScripted && !slices.ContainsFunc(nodes, isStalled):
		return "no step has paused " + selectorsFor(nodes)
	case s.Do == "heal" && isScripted && len(st.partitions) == 0:
		return "no link is broken"
	}
	return ""
}

// withoutEffect returns the indexes of the steps that were taken, but have not had their whole effect so far.
func (t *timeline) withoutEffect() (indexes []int) {
	for i, e := range t.effects {
		if !e.isComplete() {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// checkEffects reports each step whose outcome differs from the scenario's, and takes the steps that have had no effect
// at all out of the count of faults.
func (t *timeline) checkEffects() {
	followsDropped := false // Options.Steps has dropped an earlier step, on which this one may depend
	for i, e := range t.effects {
		s, kept := &t.c.cfg.Steps[i], t.c.opt.Steps
		followsDropped = followsDropped || (kept != nil && !slices.Contains(kept, i+1))
		isFault := !scenario.VerbNamed(s.Do).NoFault || e.strike != nil
		if isFault && e.isNone() {
			t.injector.withoutEffect++
		}
		switch {
		case e.isCounted && e.isNone():
			t.narrator.uncountFault(s.Do)
		case !e.isCounted && !e.isNone() && s.Outcome == scenario.Rejected:
			t.narrator.countFault(s.Do)
		}
		switch {
		case s.Outcome == scenario.AnyOutcome || followsDropped:
		case s.Outcome == "" && !e.isComplete():
			t.injector.violationOf(Unexpected, stepWithoutEffect, fmt.Sprintf("step %d, %s: %s; %s", i+1, s, e.reason(), adviceFor(e)))
		case s.Outcome == scenario.Rejected && !e.isRejected:
			why := "the monitors agreed"
			if !e.isComplete() {
				why = e.reason()
			}
			t.injector.violationOf(Unexpected, stepNotRejected, fmt.Sprintf("step %d, %s: %s", i+1, s, why))
		}
	}
}

func adviceFor(e *effect) string {
	if e.isRejected {
		return "if the step is meant to be rejected, add outcome: " + scenario.Rejected
	}
	return "if the step may have no effect, add outcome: " + scenario.AnyOutcome
}
