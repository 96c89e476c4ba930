package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"zeph/pkg/client"
	"zeph/pkg/lab"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
)

// Hands take single steps of scenarios on a cluster that runs already, for a person who decides from moment to moment. What a step does
// stays until another step undoes it. On a lab they can inject faults; on any cluster they can do what an operator does by commands.
type Hands struct {
	target *labTarget // nil: the cluster is no lab
}

// NewHands returns hands for a lab, or for any other cluster if the lab is nil.
func NewHands(l *lab.Lab) *Hands {
	if l == nil {
		return &Hands{}
	}
	return &Hands{target: &labTarget{folder: l.Dir()}}
}

// The verbs of hands.
var operatorVerbs, faultVerbs = verbsByHand()

// verbsByHand returns the verbs that a person can take: operators' commands, and the others.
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

// OperatorVerbs returns the verbs that are possible on every cluster.
func OperatorVerbs() []string { return slices.Clone(operatorVerbs) }

// FaultVerbs returns the verbs that are possible on this lab, and for others the reasons why they are not, such as a missing tool.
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
		return errors.New("this cluster is no lab")
	}
	if slices.Contains([]string{"cut", "refuse", "heal"}, verb) {
		l, err := h.target.open()
		if err != nil {
			return err
		}
		return l.CanCut()
	}
	return h.target.Can(verb)
}

// Take takes a step at once. leader is the name of the leading monitor, such as a, or empty. The returned function undoes the step;
// it is nil if the step cannot be undone.
func (h *Hands) Take(ctx context.Context, step *scenario.Step, c *client.Client, leader string) (undo func(context.Context) error, err error) {
	if err := step.Validate(); err != nil {
		return nil, err
	}
	b, err := h.breaker(ctx, c, leader)
	if err != nil {
		return nil, err
	}
	if slices.Contains(operatorVerbs, step.Do) {
		return b.operate(ctx, step, osdNames(step.Selectors(), b))
	}
	if !slices.Contains(faultVerbs, step.Do) {
		return nil, fmt.Errorf("%s: expected one of: %s", step.Do, strings.Join(slices.Concat(operatorVerbs, faultVerbs), ", "))
	}
	if err := h.can(step.Do); err != nil {
		return nil, fmt.Errorf("%s: %w", step.Do, err)
	}
	if slices.ContainsFunc(step.Selectors(), func(t scenario.Selector) bool { return t.Kind == scenario.Clients }) {
		return nil, fmt.Errorf("%s: the clients of a lab are programs of their own: expected daemons", step.Do)
	}
	daemons, err := b.victims(ctx, step)
	if err != nil {
		return nil, err
	}
	undoes := func(verb string) error {
		return inParallel(daemons, func(name string) error { return h.target.Undo(ctx, Fault{Verb: verb, Daemon: name}) })
	}
	switch step.Do {
	case "start":
		return nil, undoes("kill")
	case "resume":
		return nil, undoes("pause")
	case "heal":
		return nil, h.target.heal(ctx)
	}
	faults := b.faultsOf(step, daemons)
	if len(faults) == 0 {
		return nil, fmt.Errorf("%s: no daemon is on the other side: %v", step.Do, step.From)
	}
	err = inParallel(faults, func(f Fault) error { return h.target.Do(ctx, f) })
	return func(ctx context.Context) error {
		return inParallel(faults, func(f Fault) error { return h.target.Undo(ctx, f) })
	}, err
}

// osdNames returns the OSDs that selectors name, also if the cluster is no lab.
func osdNames(selectors scenario.Selectors, b *breaker) []string {
	var names []string
	for _, t := range selectors {
		switch t.Kind {
		case scenario.OneOSD:
			names = append(names, t.String())
		case scenario.Primary, scenario.Replicas, scenario.Members:
			names = append(names, b.actingMembers(t)...)
		}
	}
	return names
}

// breaker returns what finds the daemons of a step, with the cluster's present map and leader.
func (h *Hands) breaker(ctx context.Context, c *client.Client, leader string) (*breaker, error) {
	m, err := c.Map(ctx, client.MapOptions{})
	if err != nil && h.target == nil {
		return nil, err
	}
	w := &watcher{osdMap: m, last: Sample{Leader: leader}}
	if m != nil {
		for p := range m.Pools() {
			for seed := range p.PGNum {
				w.pgs = append(w.pgs, osdmap.PGID{Pool: p.ID, Seed: seed})
			}
		}
	}
	return &breaker{target: h.target, operator: c, watch: w, rand: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))}, nil
}

// heal removes all cuts.
func (t *labTarget) heal(ctx context.Context) error {
	l, err := t.open()
	if err != nil {
		return err
	}
	cuts, err := l.Cuts()
	for _, c := range cuts {
		err = errors.Join(err, l.Heal(ctx, c))
	}
	return err
}
