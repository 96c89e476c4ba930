package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"zeph/internal/lab/chaos/gate"
	"zeph/internal/lab/chaos/inject"
	"zeph/internal/net/cutgate"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// NewGateHands returns a Hands for a cluster that is not a lab, but whose daemons find their network faults in dir, as
// the Compose cluster's daemons do. It supports cut, delay and heal. Its faults expire after the step's For, or else
// after ten minutes.
func NewGateHands(dir string) *Hands { return &Hands{injector: inject.InContainer(cutgate.Dir(dir))} }

// gateVerbs need only the list of faults.
var gateVerbs = []string{"cut", "delay", "heal"}

// injectorVerbs lists the verbs that takeFault executes.
var injectorVerbs = slices.Concat(gateVerbs, []string{"kill", "pause", "refuse", "slow", "stick", "stop"})

// takeFault executes a step with one of injectorVerbs.
func (h *Hands) takeFault(ctx context.Context, step *scenario.Step, c *client.Client, leader string) (undoFunc, error) {
	if step.Selectors().Has(scenario.Clients) {
		return nil, fmt.Errorf("%s: clients have no gate: expected daemons, with the clients in from", step.Do)
	}
	if step.Do == "heal" && len(step.Selectors()) == 0 {
		_, err := h.injector.HealLinks(ctx)
		return nil, err
	}
	l, err := awaitVictims(ctx, step, func() (*scenario.Layout, error) { return h.layout(ctx, step, c, leader) })
	if err != nil {
		return nil, err
	}
	side := sortedSet(l.Select(step.Selectors()...))
	if len(side) == 0 {
		return nil, fmt.Errorf("%s: no daemon matches %q", step.Do, step.Selectors())
	}
	if step.Do == "heal" {
		healed, err := h.injector.HealLinks(ctx, side...)
		if err == nil && len(healed) == 0 {
			err = fmt.Errorf("heal: %v has no partition or delay, apart from a chaos run's", step.Selectors())
		}
		return nil, err
	}
	f, err := faultOf(step, l, side)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", step.Do, err)
	}
	duration, known := cutgate.UntilHealed, gate.Roster{}
	if h.lab == nil {
		duration = cutgate.DefaultDuration
		asking, cancel := context.WithTimeout(ctx, gate.QueryTimeout)
		defer cancel()
		known, _ = gate.AskMonitors(asking, c) // without a quorum, it is unknown which daemons are running
	}
	if gate.Makes(step.Do) {
		duration = cmp.Or(step.For, duration)
	}
	var started []cutgate.Fault
	start := func(f cutgate.Fault) error {
		o, err := h.injector.Start(ctx, f, duration, known.Running)
		started = append(started, o.Started...)
		return err
	}
	if step.Power { // the peers must not see the connections close
		err = start(cutgate.Fault{Verb: cutgate.Cut, Side: side})
	}
	if err == nil {
		err = start(f)
	}
	return func(ctx context.Context) error {
		_, err := h.injector.Heal(ctx, started)
		return err
	}, err
}

// faultOf returns the fault that a step injects into the daemons that it has selected.
func faultOf(step *scenario.Step, l *scenario.Layout, side []string) (cutgate.Fault, error) {
	f := cutgate.Fault{Verb: step.Do, Side: side, Delay: step.By}
	if selectors := step.Selectors(); len(selectors) == 1 && selectors.String() != side[0] {
		f.As = map[string][]string{selectors.String(): side}
	}
	if !f.IsNetwork() {
		return f, nil
	}
	f.From = sortedSet(l.OtherSide(step, side))
	if step.Way != "both" {
		f.Way = step.Way
	}
	known := l.Select(scenario.Selector{Kind: scenario.AllMons}, scenario.Selector{Kind: scenario.AllOSDs})
	for _, name := range slices.Concat(f.Side, f.From) {
		if !slices.Contains(known, name) {
			return f, fmt.Errorf("%s is not known to be in the cluster", name)
		}
	}
	if step.From.Has(scenario.Clients) {
		f.From = append(f.From, cutgate.Clients)
	}
	if len(side) == 1 {
		f.From = slices.DeleteFunc(f.From, func(name string) bool { return name == side[0] })
	}
	if len(f.From) == 0 {
		return f, errors.New("no daemon is on the other side")
	}
	return f, nil
}
