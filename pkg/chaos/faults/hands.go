package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"zeph/pkg/chaos/targets"
	"zeph/pkg/client"
	"zeph/pkg/lab"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
)

// Hands executes individual scenario steps on a running cluster, for interactive use. A step's effect lasts until
// another step undoes it. Operator commands work on any cluster, but faults can be injected only into a lab.
type Hands struct {
	target *targets.Attached // nil if the cluster is not a lab
}

// NewHands returns a Hands for the given lab. If the cluster is not a lab, pass nil.
func NewHands(l *lab.Lab) *Hands {
	if l == nil {
		return &Hands{}
	}
	return &Hands{target: targets.Attach(l)}
}

// The verbs that Hands supports.
var operatorVerbs, faultVerbs = verbsByHand()

// verbsByHand returns the verbs available interactively, split into operator commands and all other verbs.
func verbsByHand() (commands, others []string) {
	for i := range scenario.Verbs {
		switch v := &scenario.Verbs[i]; {
		case v.ByHand && v.ByCommand:
			commands = append(commands, v.Name)
		case v.ByHand:
			others = append(others, v.Name)
		}
	}
	return commands, others
}

// OperatorVerbs returns the verbs that work on any cluster.
func OperatorVerbs() []string { return slices.Clone(operatorVerbs) }

// FaultVerbs returns the fault verbs that this lab supports, and maps each unsupported verb to the reason, such as a
// missing tool.
func (h *Hands) FaultVerbs() (can []string, cannot map[string]string) {
	cannot = map[string]string{"rot": "a lab does not know which data is on a disk; scenarios do: zeph chaos run"}
	for _, verb := range faultVerbs {
		if err := h.can(verb); err != nil {
			cannot[verb] = err.Error()
			continue
		}
		can = append(can, verb)
	}
	return can, cannot
}

func (h *Hands) can(verb string) error {
	if h.target == nil {
		return errors.New("this cluster is not a lab")
	}
	return h.target.Can(verb)
}

// Take executes a step immediately. leader is the name of the leading monitor, such as a, or empty. The returned
// function undoes the step; it is nil if the step cannot be undone.
func (h *Hands) Take(ctx context.Context, step *scenario.Step, c *client.Client, leader string) (undo func(context.Context) error, err error) {
	if err := step.Validate(); err != nil {
		return nil, err
	}
	layoutWith, err := h.layout(ctx, c, leader)
	if err != nil {
		return nil, err
	}
	if slices.Contains(operatorVerbs, step.Do) {
		return (&operator{client: c}).takeStep(ctx, step, layoutWith(nil))
	}
	if !slices.Contains(faultVerbs, step.Do) {
		return nil, fmt.Errorf("%s: expected one of: %s", step.Do, strings.Join(slices.Concat(operatorVerbs, faultVerbs), ", "))
	}
	if err := h.can(step.Do); err != nil {
		return nil, fmt.Errorf("%s: %w", step.Do, err)
	}
	if step.Selectors().Has(scenario.Clients) {
		return nil, fmt.Errorf("%s: a lab does not control its clients: expected daemons", step.Do)
	}
	l, err := awaitVictims(ctx, step, func() (*scenario.Layout, error) {
		daemons, err := h.target.Daemons(ctx)
		return layoutWith(daemons), err
	})
	if err != nil {
		return nil, err
	}
	daemons := l.Select(step.Selectors()...)
	undoes := func(verb string) error {
		return targets.InParallel(daemons, func(name string) error { return h.target.Undo(ctx, targets.Fault{Verb: verb, Daemon: name}) })
	}
	switch step.Do {
	case "start":
		return nil, undoes("kill")
	case "resume":
		return nil, undoes("pause")
	case "heal":
		return nil, h.target.Heal(ctx)
	}
	faults := faultsOf(step, daemons)
	if slices.Contains(targets.NetworkVerbs, step.Do) {
		if faults, err = linkFaultsOf(step, l, daemons); err != nil {
			return nil, fmt.Errorf("%s: %w", step.Do, err)
		}
	}
	err = targets.InParallel(faults, func(f targets.Fault) error { return h.target.Do(ctx, f) })
	return func(ctx context.Context) error {
		return targets.InParallel(faults, func(f targets.Fault) error { return h.target.Undo(ctx, f) })
	}, err
}

// layout returns a function that builds a scenario.Layout from a list of daemons, using the cluster's current osdmap
// and the given leader.
func (h *Hands) layout(ctx context.Context, c *client.Client, leader string) (func([]targets.Daemon) *scenario.Layout, error) {
	m, err := c.Map(ctx, client.MapOptions{})
	if err != nil && h.target == nil {
		return nil, err
	}
	var pgs []osdmap.PGID
	if m != nil {
		for p := range m.Pools() {
			for seed := range p.PGNum {
				pgs = append(pgs, osdmap.PGID{Pool: p.ID, Seed: seed})
			}
		}
	}
	r := rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	return func(daemons []targets.Daemon) *scenario.Layout { return newLayout(daemons, m, pgs, leader, r) }, nil
}
