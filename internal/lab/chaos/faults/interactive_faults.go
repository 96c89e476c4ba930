package faults

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// gateVerbs need only the list of faults.
var gateVerbs = []string{"cut", "delay", "heal"}

// listedVerbs are the verbs that takeFault executes.
var listedVerbs = slices.Concat(gateVerbs, []string{"kill", "pause", "refuse", "slow", "stick", "stop"})

// IsInFaultHistory reports whether the effect of a step with a verb shows in the history of the cluster's list of
// faults.
func IsInFaultHistory(verb string) bool {
	return slices.Contains(listedVerbs, verb) || verb == "start" || verb == "resume"
}

// takeFault executes a step with one of listedVerbs.
func (in *Interactive) takeFault(ctx context.Context, step *scenario.Step, c *client.Client, leader string) (undoFunc, error) {
	if step.Selectors().Has(scenario.Clients) {
		return nil, fmt.Errorf("%s: clients have no gate: expected daemons, with the clients in from", step.Do)
	}
	if step.Do == "heal" && len(step.Selectors()) == 0 {
		_, err := deployment.HealLinks(ctx, in.deployment)
		return nil, err
	}
	l, err := awaitVictims(ctx, step, func() (*scenario.Layout, error) { return in.layout(ctx, step, c, leader) })
	if err != nil {
		return nil, err
	}
	side := fault.SortedSet(l.Select(step.Selectors()...))
	if len(side) == 0 {
		return nil, fmt.Errorf("%s: no daemon matches %q", step.Do, step.Selectors())
	}
	if step.Do == "heal" {
		healed, err := deployment.HealLinks(ctx, in.deployment, side...)
		if err == nil && len(healed) == 0 {
			err = fmt.Errorf("heal: %v has no partition or delay, apart from a chaos run's", step.Selectors())
		}
		return nil, err
	}
	f, err := faultOf(step, l)
	if err == nil && f.IsNetwork() {
		err = checkKnown(&f, l)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", step.Do, err)
	}
	if selectors := step.Selectors(); len(selectors) == 1 && selectors.String() != side[0] {
		f.As = map[string][]string{selectors.String(): side}
	}
	duration, known := fault.UntilHealed, targets.Roster{}
	if in.lab == nil {
		duration = fault.DefaultDuration
		asking, cancel := context.WithTimeout(ctx, targets.QueryTimeout)
		defer cancel()
		known, _ = targets.AskMonitors(asking, c) // without a quorum, it is unknown which daemons are running
	}
	if f.IsGated() {
		duration = cmp.Or(step.For, duration)
	}
	var started []fault.Fault
	start := func(f fault.Fault) error {
		o, err := deployment.Start(ctx, in.deployment, f, duration, known.Running)
		started = append(started, o.Started...)
		return err
	}
	if f.Power { // the gates keep the peers from seeing the connections close, so that no packet filter is needed
		f.Power = false
		err = start(fault.Fault{Verb: fault.Cut, Side: side})
	}
	if err == nil {
		err = start(f)
	}
	return func(ctx context.Context) error {
		_, err := deployment.Heal(ctx, in.deployment, started)
		return err
	}, err
}

// checkKnown returns an error if a network fault names a daemon that the cluster does not have.
func checkKnown(f *fault.Fault, l *scenario.Layout) error {
	known := append(daemonsIn(l), fault.Others, fault.Clients)
	if unknown := fault.Without(slices.Concat(f.Side, f.From), known...); len(unknown) > 0 {
		return fmt.Errorf("%s is not known to be in the cluster", unknown[0])
	}
	return nil
}
