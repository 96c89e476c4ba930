package verdict

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/summary"
)

// story holds what a summary takes from a run's record instead of its verdict. It is empty in a report that was read
// from report.json.
type story struct {
	faults      []string        // sentences about what was done to the cluster, and how it reacted
	longestWait time.Duration   // of a single operation
	gapLimit    *scenario.Claim // the scenario's "no gap over", or nil
	rebalances  bool            // the scenario adds or drains OSDs

	starvation     []string // the signs that the daemons got too little CPU time, as clauses
	isHeldByFaults bool     // the faults, and not the machine, kept the clients waiting for most of the run
}

// mostDescribed is how many faults or commands a summary describes one by one.
const mostDescribed = 3

// faultWords has a sentence for each verb that a step can inject, and the name of its undo. The sentence gets the
// victims, "was" or "were", and the fault's delay.
var faultWords = map[string]struct{ happened, undo string }{
	"cut":    {"%[1]s %[2]s partitioned.", "the partition ended"},
	"delay":  {"Messages of %[1]s were delayed by %[3]v.", "the delay ended"},
	"drop":   {"%[1]s lost packets at random.", "the loss ended"},
	"fill":   {"The disk of %[1]s was filled.", "it had space again"},
	"kill":   {"%[1]s %[2]s killed.", "the restart"},
	"pause":  {"%[1]s %[2]s paused.", "the pause ended"},
	"power":  {"%[1]s lost power.", "the power returned"},
	"refuse": {"Connections of %[1]s were refused.", "they worked again"},
	"rot":    {"A bit was flipped on the disk of %[1]s.", "the fault ended"},
	"slow":   {"The disk of %[1]s was slowed by %[3]v.", "the disk recovered"},
	"stick":  {"The disk of %[1]s hung.", "the disk recovered"},
	"stop":   {"%[1]s %[2]s stopped.", "the restart"},
}

// newReport checks a run.
func newReport(recorded *record.Record) *Report {
	r, v := (*run)(recorded), Judge(recorded)
	groups := r.faultGroups()
	s := story{faults: r.describeFaults(groups, v), starvation: r.signsOfStarvation(groups, v)}
	s.rebalances = slices.ContainsFunc(r.Scenario.Steps, func(s scenario.Step) bool { return s.Do == "add" || s.Do == "drain" })
	s.isHeldByFaults = len(s.starvation) == 0 && r.isHeldByFaults(groups, v)
	for _, op := range r.connectedOps(groups) {
		s.longestWait = max(s.longestWait, op.End-op.Begin)
	}
	for i, c := range r.Scenario.Expect {
		if c.Kind == scenario.NoGapOver {
			s.gapLimit = &r.Scenario.Expect[i]
		}
	}
	return &Report{Facts: r.Facts, Verdict: v, story: s}
}

// describeFaults says what was done to the cluster, and how soon it was healthy again.
func (r *run) describeFaults(groups []faultGroup, v *Verdict) (lines []string) {
	hasNoWords := func(g faultGroup) bool { return faultWords[g.verb].happened == "" }
	isHealTold, limit := false, r.healLimit()
	var disputed *faultGroup // a fault whose own healing time is on the other side of the limit than the run's
	if len(groups) > mostDescribed || slices.ContainsFunc(groups, hasNoWords) {
		var verbs []string
		for _, g := range groups {
			verbs = append(verbs, g.verb)
		}
		lines = append(lines, summary.Faults(verbs))
	} else {
		for i := range groups {
			effect := v.Faults[i]
			isTimed := limit != nil && effect.Detect >= 0 && effect.Heal >= 0
			if isTimed && (effect.Heal > Wait(limit.Span)) != (v.Heal > Wait(limit.Span)) {
				disputed, effect.Heal = &groups[i], never
			}
			if v.Heal < 0 { // any health that a poll saw came too late, or did not last
				effect.Heal = never
			}
			var line string
			line, isHealTold = describeFault(&groups[i], effect)
			lines = append(lines, line)
		}
	}
	if slices.ContainsFunc(groups, func(g faultGroup) bool { return g.verb == "rot" }) {
		lines = append(lines, r.describeCorruption())
	}
	if commands := r.describeCommands(); commands != "" {
		lines = append(lines, commands)
	}
	if len(lines) == 0 && r.hadFault() {
		lines = append(lines, "No daemon was harmed; faults.jsonl lists what else the run did.")
	}
	switch {
	case v.Heal < 0:
		return append(lines, "The cluster was not seen healthy in the time that the run allows.")
	case len(lines) == 0:
		return []string{"No daemon was harmed."}
	case disputed != nil:
		return append(lines, fmt.Sprintf("%q counts from the end of the fault phase, which was %s after %s. "+
			"From then, the cluster took %s to be healthy.", limit, summary.Seconds(r.Facts.Undone-disputed.end),
			faultWords[disputed.verb].undo, summary.Seconds(time.Duration(v.Heal))))
	case !isHealTold:
		lines[len(lines)-1] += " " + describeHealing(v)
	}
	return lines
}

// describeHealing says how soon the cluster was healthy. The time after the fault phase alone would mislead if the
// cluster did most of its healing before that phase ended.
func describeHealing(v *Verdict) string {
	slowest := v.Heal
	for _, f := range v.Faults {
		slowest = max(slowest, f.Heal)
	}
	longest, last := summary.Seconds(time.Duration(slowest)), summary.Seconds(time.Duration(v.Heal))
	if longest == last {
		return summary.Healed(time.Duration(v.Heal))
	}
	return fmt.Sprintf("The cluster took up to %s to be healthy after a fault, and %s after the fault phase.",
		longest, last)
}

// describeCorruption says whether the cluster found flipped bits. The samples do not show which ones it found.
func (r *run) describeCorruption() string {
	inconsistent, isReported := map[string]bool{}, false
	for _, s := range r.Samples {
		isReported = isReported || slices.Contains(s.Health, "OSD_TOO_MANY_REPAIRS")
		for pg, state := range s.PGs {
			if scenario.HasWord(state, "inconsistent") {
				inconsistent[pg] = true
			}
		}
	}
	switch {
	case len(inconsistent) > 0:
		return "The cluster found corruption, and marked " + summary.Count(len(inconsistent), "PG") + " inconsistent."
	case isReported:
		return "The cluster found corruption, and reported it as OSD_TOO_MANY_REPAIRS."
	}
	return "The cluster was not seen to report any corruption."
}

// healLimit returns the scenario's "healthy within", or nil.
func (r *run) healLimit() *scenario.Claim {
	isLimit := func(c scenario.Claim) bool { return c.Kind == scenario.Healthy }
	if i := slices.IndexFunc(r.Scenario.Expect, isLimit); i >= 0 {
		return &r.Scenario.Expect[i]
	}
	return nil
}

// describeFault describes one fault, and reports whether the text says when the cluster had healed.
func describeFault(g *faultGroup, effect FaultEffect) (text string, isHealTold bool) {
	words := faultWords[g.verb]
	if g.first.Power {
		words = faultWords["power"]
	}
	victims, were := slices.Compact(slices.Sorted(slices.Values(g.daemons))), "was"
	if len(victims) > 1 {
		were = "were"
	}
	who := summary.List(victims)
	if len(victims) > mostDescribed {
		who = summary.Count(len(victims), "daemon")
	}
	text = fmt.Sprintf(words.happened, who, were, g.first.Delay)
	noticed := summary.Seconds(time.Duration(effect.Detect))
	switch {
	case effect.Detect < 0:
		return text, false
	case !slices.ContainsFunc(victims, func(name string) bool { return strings.HasPrefix(name, "osd.") }):
		return text + " Another monitor took over after " + noticed + ".", false
	case effect.Heal < 0:
		return text + " The cluster noticed after " + noticed + ".", false
	}
	healed := summary.Seconds(time.Duration(effect.Heal))
	return fmt.Sprintf("%s The cluster noticed after %s, and was healthy %s after %s.", text, noticed, healed, words.undo), true
}

// describeCommands returns a sentence about the steps that changed the cluster without harming a daemon, or "".
func (r *run) describeCommands() string {
	idle := map[int]bool{}
	for _, m := range r.Marks {
		idle[m.Idle] = true
	}
	var steps []string
	for _, m := range r.Marks {
		if m.Step < 1 || m.Step > len(r.Scenario.Steps) || idle[m.Step] {
			continue
		}
		step := &r.Scenario.Steps[m.Step-1]
		if scenario.VerbNamed(step.Do).ByCommand || step.Do == "add" {
			steps = append(steps, fmt.Sprintf("%q", step))
		}
	}
	switch {
	case len(steps) == 0:
		return ""
	case len(steps) > mostDescribed:
		return "As the operator, the run gave " + summary.Count(len(steps), "command") + "."
	}
	return "As the operator, the run did " + summary.List(steps) + "."
}
