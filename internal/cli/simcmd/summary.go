package simcmd

import (
	"slices"
	"strings"

	"zeph/internal/cli/simmap"
	"zeph/internal/cli/space"
	"zeph/internal/sim"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/summary"
)

// summary returns the verdict in the words that chaos runs use.
func (r *simResult) summary() *summary.Summary {
	s := &summary.Summary{Data: summary.Intact}
	var told []string
	for _, v := range r.Violations {
		s.Worsen(classify(v))
		if !slices.Contains(told, v.What) || v.Kind == sim.Unexpected { // the details list the others
			first, _, _ := strings.Cut(v.Text, "\n")
			told, s.Problems = append(told, v.What), append(s.Problems, v.What+": "+first)
		}
	}
	if r.hasPolicyFailed() {
		s.Outcome, s.Next = summary.Broken, "fix the policy, and repeat the run with the same seed"
	}
	if r.Panic != "" {
		first, _, _ := strings.Cut(r.Panic, "\n")
		s.Problems = append(s.Problems, "panic: "+first)
		s.Worsen(summary.Broken, adviceBug)
	}
	switch {
	case len(r.Lost) > 0:
		s.Data = summary.Sacrificed
	case s.Outcome >= summary.Broken || len(r.Unchecked) > 0 || len(r.Undecided) > 0 || r.countShort(measure.Unreadable) > 0:
		s.Data = summary.Unverified
	}
	if r.Began > 0 && !r.hasPolicyFailed() {
		r.describe(s)
	}
	return s
}

// shortStates lists the states in which a real map can leave a PG, worst first.
var shortStates = []string{measure.Unreadable, measure.Inactive, measure.Undersized, measure.Remapped}

// countShort returns the number of PGs that a real map leaves in any of some states.
func (r *simResult) countShort(states ...string) int {
	if r.Measured == nil {
		return 0
	}
	return r.Measured.Map.CountAtEnd(states...)
}

// describe adds what happened in a run that has reached its end.
func (r *simResult) describe(s *summary.Summary) {
	if fit := simmap.Space(r.Measured); fit.IsShort() {
		s.Add("WARNING: %s.", space.Verdict(fit))
		s.Add("The data does not fit on the real disks. This result holds only for the simulated ones, which have no limit.")
	} else if fit != nil && !fit.Checked {
		s.Add("Whether the data fits on the real disks was not checked.")
	}
	var faults []string
	for _, share := range r.Shares { // of the steps
		faults = append(faults, slices.Repeat([]string{share.Fault}, share.Times)...)
	}
	for _, strike := range r.Strikes {
		faults = append(faults, scenario.KindLabel(strike.Kind))
	}
	line := summary.Faults(faults)
	if r.Scenario.End == scenario.Lost {
		line += " At the end, one OSD was lost permanently."
	}
	staysShort := r.countShort(shortStates...) > 0
	if len(faults) > 0 && len(r.Unchecked) == 0 && !staysShort && s.Outcome < summary.Broken {
		line += " " + summary.Healed(r.Healing)
	}
	s.Add("%s", line)
	if len(r.Unchecked) > 0 {
		s.Add("%s stayed down, after more faults than the pool is meant to survive.", summary.Count(len(r.Unchecked), "PG"))
	}
	for _, state := range shortStates {
		if n := r.countShort(state); n > 0 {
			s.Add("%s stayed %s, because the map has too few OSDs.", summary.Count(n, "PG"), state)
		}
	}
	line = "No PG was seen inactive."
	if r.countShort(measure.Unreadable, measure.Inactive) > 0 {
		line = "Some requests cannot be served until OSDs return."
	} else if r.Gap > 0 {
		line = "Some PGs were inactive for up to " + summary.Seconds(r.Gap) + "."
	} else if r.Available < 1000 {
		line = "Some PGs were briefly inactive."
	}
	if s.Data == summary.Intact && r.Counts.Done > 0 {
		line = summary.Count(r.Counts.Done, "operation") + " succeeded, and every read was correct. " + line
	}
	s.Add("%s", line)
	if n := r.Counts.Failed + r.Counts.Unknown; n > 0 {
		s.Add("%s", summary.FailedRequests(n))
	}
	if r.Measured != nil && r.Measured.Unfinished() != "" {
		s.Add("The measurements are unfinished, because %s.", r.Measured.Unfinished())
	}
}

const adviceBug = summary.ReportBug + " with the command above that reproduces it"

// classify returns the outcome that a violation causes, and the advice for it.
func classify(v sim.Violation) (summary.Outcome, string) {
	isLate := summary.IsTimeLimit(v.Claim) || v.LateStep
	switch {
	case v.Kind == sim.WrongData:
		return summary.WrongData, adviceBug
	case v.Kind == sim.Unexpected && isLate:
		return summary.TooSlow, "see in the story (--story) what took so long; virtual time does not depend on this machine"
	case v.Kind == sim.Unexpected:
		return summary.Unexpected, "compare the scenario's steps and expectations with the story (--story)"
	case v.Kind == sim.Undecided:
		return summary.Unexpected, "use more objects or fewer clients"
	}
	return summary.Broken, adviceBug
}
