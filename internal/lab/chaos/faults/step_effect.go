package faults

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// errNoEffect marks the error of a step that found nothing to act on.
var errNoEffect = errors.New("it has no effect")

// noEffect returns the error for a step that the scenario is wrong about.
func noEffect(format string, args ...any) error {
	return cause.Errorf(record.Unmet, "%w: %s", errNoEffect, fmt.Sprintf(format, args...))
}

// checkOutcome compares the result of a step with the outcome that the scenario asks for. number counts from 1.
func (sc *script) checkOutcome(number int, s *scenario.Step, err error) {
	isRejected := errors.Is(err, client.ErrDenied)
	isIdle := isRejected || errors.Is(err, errNoEffect) || errors.Is(err, errNoMatch) || errors.Is(err, client.ErrNotFound)
	isExpected := (s.Outcome == scenario.AnyOutcome && isIdle) || (s.Outcome == scenario.Rejected && isRejected)
	switch {
	case isExpected:
		sc.journal.logMark(record.Mark{Text: fmt.Sprintf("as the scenario allows, %v: %v", s, err), Idle: number})
		return
	case isIdle:
		sc.journal.mark(record.Mark{What: "say", Text: "the step has no effect", Idle: number})
	case err == nil && s.Outcome == scenario.Rejected:
		err = cause.Errorf(record.Unmet, "it is not rejected: the monitors agreed")
	}
	if isRejected {
		err = cause.Errorf(record.Unmet, "%w", err)
	}
	if err != nil {
		sc.journal.FailIn(record.InStep, "step %d, %v: %v", number, s, err)
	}
}

// obstacleTo returns an error if earlier steps have left a step nothing to do to the daemons that it may select.
func (sc *script) obstacleTo(s *scenario.Step, daemons []string) error {
	if s.Selectors().Has(scenario.Clients) { // they restart by themselves
		return nil
	}
	isRunning := func(name string) bool { return !sc.tracker.hasStepFault(name, "kill", "stop") }
	after := scenario.VerbNamed(s.Do).After
	hasFaultToEnd := func(name string) bool { return sc.tracker.hasStepFault(name, after...) }
	switch {
	case slices.Contains([]string{"kill", "stop", "pause"}, s.Do) && !slices.ContainsFunc(daemons, isRunning):
		return noEffect("an earlier step has already stopped %s", strings.Join(daemons, ", "))
	case s.Do == "heal": // see script.heal
	case after == nil || sc.scenario.HasRandomFaults(): // a random fault may have ended what an earlier step started
	case !slices.ContainsFunc(daemons, hasFaultToEnd):
		return noEffect("none of these is in effect on %s: %s", strings.Join(daemons, ", "), strings.Join(after, ", "))
	}
	return nil
}
