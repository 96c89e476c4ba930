package learn

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

// leastClaims is the minimum number of claims in each file of lab 1.
const leastClaims = 3

// checkLoss checks lab 1. Each of its three scenarios injects a failure, and the student's answer predicts the effect
// on clients as a list of claims. Every claim must hold for every seed, and a claimed bound may be at most twice the
// worst value observed.
func checkLoss(j *grading) error {
	names := j.lab.answerFiles()
	slices.SortFunc(names, func(a, b string) int { return strings.Index(lossOrder, a) - strings.Index(lossOrder, b) })
	var all []*scenario.Scenario
	var valid []string // the file of each scenario
	var errs []error
	for _, name := range names {
		if s, err := j.scenarioWithClaims(name); err != nil {
			errs = append(errs, j.reject(fileGroup(name), name, err))
		} else {
			all, valid = append(all, s), append(valid, name)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	reports, err := j.simulate(all...)
	if err != nil {
		return err
	}
	for i, s := range all {
		runs := reports[i*len(j.Seeds):][:len(j.Seeds)]
		for k := range s.Expect {
			j.addTo(fileGroup(valid[i]), checkLossClaim(valid[i], s, &s.Expect[k], runs))
		}
	}
	return nil
}

// lossOrder lists the files of lab 1 in the order in which the task presents them.
const lossOrder = "one-osd.yaml two-of-three.yaml rack.yaml"

// scenarioWithClaims reads one of lab 1's scenario files and validates the claims in it.
func (j *grading) scenarioWithClaims(name string) (*scenario.Scenario, error) {
	f, err := j.readScenario(name, "the claims under expect:", func(s *scenario.Scenario) { s.Expect = nil })
	if err != nil {
		return nil, err
	}
	kinds := make(map[string]bool)
	for i := range f.Expect {
		kind := claimKind(&f.Expect[i])
		if kinds[kind] {
			return nil, &Problem{f.at, f.lineOf(kind), fmt.Sprintf("two claims start with %q. Use each kind once", kind)}
		}
		kinds[kind] = true
	}
	if len(f.Expect) < leastClaims {
		return nil, &Problem{f.at, f.lineOf("expect:"), fmt.Sprintf("expected at least %d claims under expect:, but found %d. %s explains what you can claim", leastClaims, len(f.Expect), TaskFile)}
	}
	return f.Scenario, nil
}

// claimKind returns the key used to detect duplicate claims, because a file may have only one claim of each kind.
func claimKind(c *scenario.Claim) string {
	if c.Kind == scenario.HealthSays {
		return string(c.Kind) + " " + c.Code
	}
	return string(c.Kind)
}

// checkLossClaim checks a claim against every run.
func checkLossClaim(file string, s *scenario.Scenario, e *scenario.Claim, runs []*sim.Report) Claim {
	c := Claim{File: file, Text: strings.Replace(e.String(), "m0s", "m", 1), Result: Holds, Runs: len(runs)}
	var first *sim.Report
	for _, r := range runs {
		if i := slices.IndexFunc(r.Violations, func(v sim.Violation) bool { return strings.HasPrefix(v.Text, e.String()+": ") }); i >= 0 {
			if first == nil {
				first = r
			}
			c.Seeds = append(c.Seeds, r.Seed)
		}
	}
	if first != nil {
		c.Result = DoesNotHold
		c.tell(first, s, retell(first))
		c.Why, c.Try = whyLost(e, first)
		return c
	}
	if limit := tightEnough(e, runs); limit != "" {
		c.Result = TooLoose
		c.Why = limit
		if e.Kind != scenario.HealthSays {
			c.Try = "Think about what clients are waiting for, and for how long. Then tighten the bound."
		}
	}
	return c
}

// whyLost explains why a claim failed in a run, and suggests what to try next.
func whyLost(e *scenario.Claim, r *sim.Report) (why, try string) {
	gap := "The longest gap in availability was " + span(r.Gap) + "."
	share := fmt.Sprintf("All objects were available %d.%d %% of the time.", r.Available/10, r.Available%10)
	switch e.Kind {
	case scenario.NoGapOver, scenario.AtLeast:
		if r.Gap > 5*time.Second {
			return gap, "Objects were unavailable until more OSDs came back. Which replicas are left, and are there enough to serve I/O?"
		}
	}
	switch e.Kind {
	case scenario.NoGapOver:
		return gap, "What are clients waiting for during the gap? Compare it with read_lease_interval (800 ms) and osd_heartbeat_grace (2 s)."
	case scenario.GapOver:
		return gap, "The gap must exceed your bound for every seed. Which replicas are left, and are there enough to serve I/O?"
	case scenario.AtLeast:
		return share, "How long are objects unavailable, and how long is the whole run?"
	case scenario.AtMost:
		return share, "Which replicas are left, and are there enough to serve I/O?"
	case scenario.Healthy:
		return "Recovery finished " + span(r.Healing) + " after the last fault ended.", "A returning OSD only has to catch up on the writes it missed. How long does that take?"
	}
	return "zeph health did not report " + e.Code + " while " + e.While.String() + ".", "Check the story to see what it reported, and when."
}

// tightEnough returns "" if a claim's bound is tight enough, and otherwise an explanation that includes the loosest
// acceptable bound.
func tightEnough(e *scenario.Claim, runs []*sim.Report) string {
	var gaps, healings []time.Duration
	var missing []int // per run: share of the time during which some objects were unavailable, in thousandths
	for _, r := range runs {
		gaps, healings, missing = append(gaps, r.Gap), append(healings, r.Healing), append(missing, 1000-r.Available)
	}
	than := func(ok bool, format string, args ...any) string {
		if ok {
			return ""
		}
		return "The claim is true, but too weak. " + fmt.Sprintf(format, args...)
	}
	bound := 1000 - int(e.Share)/10
	switch e.Kind {
	case scenario.NoGapOver:
		most := 2 * max(slices.Max(gaps), 50*time.Millisecond)
		return than(e.Span <= most, "Objects were never unavailable for more than %s, so your bound must be at most %s.", span(slices.Max(gaps)), span(most))
	case scenario.GapOver:
		least := slices.Min(gaps) / 2
		return than(e.Span >= least, "Every run had a gap of %s or more, so your bound must be at least %s.", span(slices.Min(gaps)), span(least))
	case scenario.AtLeast:
		// After a long outage, twice the missing share would be the whole run, so the available share counts too.
		worst := max(slices.Max(missing), 1)
		most := min(2*worst, 1000-(1000-worst)/2)
		return than(bound <= most, "All objects were available %s of the time or more, so your bound must be at least %s.", perMille(1000-slices.Max(missing)), perMille(1000-most))
	case scenario.AtMost:
		least := slices.Min(missing) / 2
		return than(bound >= least, "All objects were available no more than %s of the time, so your bound must be at most %s.", perMille(1000-slices.Min(missing)), perMille(1000-least))
	case scenario.HealthSays:
		repeatsCode := e.While == scenario.Condition{Of: "health", Is: e.Code}
		followsFromCode := e.While == scenario.Condition{Of: "health", Not: true, Is: "ok"}
		return than(!repeatsCode && !followsFromCode, "Its condition only repeats the warning. Name the state of an OSD or a PG.")
	case scenario.Healthy:
		most := 2 * slices.Max(healings)
		return than(e.Span <= most, "Recovery always finished within %s, so your bound must be at most %s.", span(slices.Max(healings)), span(most))
	}
	return ""
}

func perMille(n int) string {
	n = max(n, 0)
	if n%10 == 0 {
		return fmt.Sprintf("%d %%", n/10)
	}
	return fmt.Sprintf("%d.%d %%", n/10, n%10)
}

// span formats a duration for display, such as 850ms or 12.1s.
func span(d time.Duration) string {
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(10 * time.Millisecond).String()
}
