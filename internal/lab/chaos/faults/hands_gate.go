package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/gate"
	"zeph/internal/net/cutgate"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// NewGateHands returns a Hands for a cluster that is not a lab, but whose daemons find their network faults in dir, as
// the Compose cluster's daemons do. It supports cut, delay and heal. Its faults expire after the step's For, or else
// after ten minutes.
func NewGateHands(dir string) *Hands { return &Hands{gates: cutgate.Dir(dir)} }

var gateVerbs = []string{"cut", "delay", "heal"}

// takeAtGate executes a step with one of gateVerbs.
func (h *Hands) takeAtGate(ctx context.Context, step *scenario.Step, c *client.Client, leader string) (undoFunc, error) {
	if step.Selectors().Has(scenario.Clients) {
		return nil, fmt.Errorf("%s: clients have no gate: expected daemons, with the clients in from", step.Do)
	}
	if step.Do == "heal" && len(step.Selectors()) == 0 {
		_, err := h.gates.Heal()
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
		healed, err := h.gates.Heal(side...)
		if err == nil && len(healed) == 0 {
			err = fmt.Errorf("heal: %v has no partition or delay, apart from a chaos run's", step.Selectors())
		}
		return nil, err
	}
	f, err := gateFaultOf(step, l, side)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", step.Do, err)
	}
	running, _, err := gate.Running(ctx, c)
	if err != nil { // without a quorum, it is unknown which daemons are running
		running = side
	}
	if err := gate.CheckObeyed(h.gates, running, gate.UpdateCompose); err != nil {
		return nil, err
	}
	faults := []cutgate.Fault{f}
	if err := h.gates.Start(faults, cmp.Or(step.For, cutgate.DefaultDuration)); err != nil {
		return nil, err
	}
	return func(context.Context) error { return h.gates.End(faults) }, nil
}

// gateFaultOf returns the fault that a step injects into the daemons that it has selected.
func gateFaultOf(step *scenario.Step, l *scenario.Layout, side []string) (cutgate.Fault, error) {
	f := cutgate.Fault{Side: side, From: sortedSet(l.OtherSide(step, side)), Delay: step.By}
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
		f.From = append(f.From, lab.Clients)
	}
	if len(side) == 1 {
		f.From = slices.DeleteFunc(f.From, func(name string) bool { return name == side[0] })
	}
	if len(f.From) == 0 {
		return f, errors.New("no daemon is on the other side")
	}
	return f, nil
}
