package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/preview"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// Interactive executes individual scenario steps on a running cluster, for the web UI. A step's effect lasts until
// another step undoes it. The zero value executes only operator commands, which work on any cluster.
type Interactive struct {
	lab        *lab.Lab              // nil if the cluster is not a lab
	deployment deployment.Deployment // nil if the cluster allows no faults

	adding sync.Mutex // held from the check of an add step until its OSDs have started
}

// InLab returns the Interactive of a lab.
func InLab(l *lab.Lab) *Interactive { return &Interactive{lab: l, deployment: deployment.OfLab(l)} }

// InContainer returns the Interactive of a Compose cluster, whose daemons find their faults in dir. It supports cut,
// delay and heal. Its faults expire after the step's For, or else after ten minutes.
func InContainer(dir fault.Dir) *Interactive {
	return &Interactive{deployment: deployment.InContainer(dir)}
}

// The step verbs that Interactive supports: operatorVerbs work on any cluster, and faultVerbs need a lab.
var operatorVerbs, faultVerbs = verbsByHand()

// labVerbs lists the verbs that Interactive supports in addition to those marked ByHand in scenario.Verbs. They require
// a lab, even the ones that are plain operator commands.
var labVerbs = []string{"add", "balancer", "create", "drain", "pool", "rot", "weight"}

// verbsByHand returns the step verbs that can be used interactively, in two lists: operator commands, which work on any
// cluster, and verbs that require a lab.
func verbsByHand() (commands, others []string) {
	for i := range scenario.Verbs {
		switch v := &scenario.Verbs[i]; {
		case v.ByHand && v.ByCommand:
			commands = append(commands, v.Name)
		case v.ByHand || slices.Contains(labVerbs, v.Name):
			others = append(others, v.Name)
		}
	}
	return commands, others
}

// OperatorVerbs returns the verbs that work on any cluster.
func OperatorVerbs() []string { return slices.Clone(operatorVerbs) }

// FaultVerbs returns the fault verbs that this lab supports, and maps each unsupported verb to the reason, such as a
// missing tool.
func (in *Interactive) FaultVerbs() (can []string, cannot map[string]string) {
	cannot = map[string]string{}
	if in.deployment != nil {
		can = slices.Clone(gateVerbs)
	}
	for _, verb := range faultVerbs {
		if slices.Contains(can, verb) {
			continue
		}
		if err := in.can(verb); err != nil {
			cannot[verb] = err.Error()
			continue
		}
		can = append(can, verb)
	}
	return can, cannot
}

func (in *Interactive) can(verb string) error {
	if in.lab == nil {
		return errors.New("this cluster is not a lab")
	}
	return in.deployment.Can(verb)
}

// Take executes a step immediately. leader is the name of the leader monitor, such as "a", or empty if unknown. The
// returned function undoes the step; it is nil if the step cannot be undone.
func (in *Interactive) Take(ctx context.Context, step *scenario.Step, c *client.Client, leader string) (undo func(context.Context) error, err error) {
	if err := step.Validate(); err != nil {
		return nil, err
	}
	if step.NamesZone() {
		return nil, fmt.Errorf("%s: only the simulator can select a zone; name its hosts or daemons instead", step)
	}
	if step.Do == "add" {
		if !in.adding.TryLock() {
			return nil, errors.New("other OSDs are still being added: try again when they have started")
		}
		defer in.adding.Unlock()
	}
	needsOnlyGates := in.deployment != nil && slices.Contains(gateVerbs, step.Do)
	if !needsOnlyGates && !slices.Contains(operatorVerbs, step.Do) {
		if err := in.checkLabStep(ctx, step, c); err != nil {
			return nil, err
		}
	}
	if slices.Contains(listedVerbs, step.Do) {
		return in.takeFault(ctx, step, c, leader)
	}
	l, err := awaitVictims(ctx, step, func() (*scenario.Layout, error) { return in.layout(ctx, step, c, leader) })
	if err != nil {
		return nil, err
	}
	if scenario.VerbNamed(step.Do).ByCommand {
		return (&operator{client: c}).takeStep(ctx, step, l)
	}
	daemons := l.Select(step.Selectors()...)
	switch step.Do {
	case "start":
		return nil, in.forEachIn(ctx, deployment.Gone, daemons, in.lab.Start)
	case "resume":
		return nil, in.forEachIn(ctx, deployment.Paused, daemons, in.lab.Resume)
	case "add":
		return nil, in.addOSDs(ctx, step, c)
	case "rot":
		return nil, targets.InParallel(daemons, func(osd string) error { return in.rot(ctx, c, osd) })
	}
	return nil, fmt.Errorf("%s: %w", step.Do, targets.ErrCannot)
}

// forEachIn calls do for those of the daemons that are in a state, whether a fault or an operator has put them there.
func (in *Interactive) forEachIn(ctx context.Context, state deployment.State, daemons []string, do func(context.Context, string) error) error {
	return targets.InParallel(daemons, func(name string) error {
		d, err := in.deployment.Inspect(ctx, name)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if d.State != state {
			return nil
		}
		return do(ctx, name)
	})
}

// Pin replaces the step's selectors that depend on the moment or on chance, such as "the leader", with the daemons that
// they select now. The step then acts on the same daemons whenever it is taken.
func (in *Interactive) Pin(ctx context.Context, step *scenario.Step, c *client.Client, leader string) error {
	if err := step.Validate(); err != nil {
		return err
	}
	if !slices.ContainsFunc(slices.Concat(step.On, step.From), isVariable) {
		return nil
	}
	l, err := awaitVictims(ctx, step, func() (*scenario.Layout, error) { return in.layout(ctx, step, c, leader) })
	if err != nil {
		return err
	}
	var errOn, errFrom error
	step.On, errOn = pinned(step.On, l)
	step.From, errFrom = pinned(step.From, l)
	return errors.Join(errOn, errFrom)
}

func isVariable(t scenario.Selector) bool {
	return t.Kind == scenario.AnyOSD || slices.Contains(roleSelectors, t.Kind)
}

// pinned returns the selectors with each variable one replaced by the daemons that it selects.
func pinned(all scenario.Selectors, l *scenario.Layout) (fixed scenario.Selectors, _ error) {
	for _, t := range all {
		if !isVariable(t) {
			fixed = append(fixed, t)
		} else if err := fixed.UnmarshalText([]byte(strings.Join(l.Select(t), ","))); err != nil {
			return nil, err
		}
	}
	return fixed, nil
}

// checkLabStep returns an error if step, which requires a lab, cannot be executed now.
func (in *Interactive) checkLabStep(ctx context.Context, step *scenario.Step, c *client.Client) error {
	if !slices.Contains(faultVerbs, step.Do) {
		return fmt.Errorf("%s: expected one of: %s", step.Do, strings.Join(slices.Concat(operatorVerbs, faultVerbs), ", "))
	}
	if err := in.can(step.Do); err != nil {
		return fmt.Errorf("%s: %w", step.Do, err)
	}
	if step.Selectors().Has(scenario.Clients) {
		return fmt.Errorf("%s: a lab does not control its clients: expected daemons", step.Do)
	}
	if !preview.Supports(step.Do) {
		return nil
	}
	p, err := in.Preview(ctx, step, c)
	if err == nil && p.Obstacle != "" {
		err = errors.New(p.Obstacle)
	}
	return err
}

// mapTime is how long Interactive.layout waits for the client to receive its first osdmap.
const mapTime = 2 * time.Second

// layout returns the current cluster layout for resolving a step's selectors. Failing to get an osdmap is an error only
// for steps that send operator commands, so that faults can still be undone while the monitors have no quorum.
func (in *Interactive) layout(ctx context.Context, step *scenario.Step, c *client.Client, leader string) (*scenario.Layout, error) {
	asking, cancel := context.WithTimeout(ctx, mapTime)
	defer cancel()
	m, err := c.Map(asking, client.MapOptions{})
	if err != nil && scenario.VerbNamed(step.Do).ByCommand {
		return nil, err
	}
	var daemons []deployment.Daemon
	if in.lab != nil {
		if daemons, err = in.deployment.Daemons(ctx); err != nil {
			return nil, err
		}
	}
	if in.deployment != nil && in.lab == nil {
		for _, mon := range c.Cluster().Mons {
			daemons = append(daemons, deployment.Daemon{Name: "mon." + mon.Name})
		}
	}
	r := rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	if m == nil {
		return newLayout(daemons, nil, nil, leader, r), nil
	}
	if in.lab == nil {
		for id := range m.OSDs() {
			daemons = append(daemons, deployment.Daemon{Name: id.String()})
		}
	}
	locations := preview.Locations(m.Crush())
	// prefer the osdmap's location, because an OSD may have been moved since the lab created it
	for i := range daemons {
		daemons[i].Location = cmp.Or(locations[daemons[i].Name], daemons[i].Location)
	}
	var pgs []osdmap.PGID
	for p := range m.Pools() {
		for seed := range p.PGNum {
			pgs = append(pgs, osdmap.PGID{Pool: p.ID, Seed: seed})
		}
	}
	l := newLayout(daemons, m, pgs, leader, r)
	l.FirstPool = preview.FirstPool(m).Name
	return l, nil
}
