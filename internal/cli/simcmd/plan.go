package simcmd

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

// simPlan holds the flags that specify a run's steps, faults and operations explicitly. "zeph sim shrink" prints these
// flags to reproduce a minimized run.
type simPlan struct {
	luck    uint64
	objects int
	steps   string
	strikes string
	ops     string
}

func (p *simPlan) add(flags *pflag.FlagSet) {
	flags.Uint64Var(&p.luck, "luck", 0, "`number` that varies the random behavior of links, disks, clocks and daemons, but not the faults and operations")
	flags.IntVar(&p.objects, "objects", 0, "`number` of objects that clients use")
	flags.StringVar(&p.steps, "steps", "", "`NUMBERS` of the scenario steps to take, such as 1,3, or none (default all)")
	flags.StringVar(&p.strikes, "strikes", "", "`LIST` of faults with their times, such as crash/3@2.5s,cut/1@4s, or none (default random)")
	flags.StringVar(&p.ops, "ops", "", "`LIST` of client operations with their times, such as w0/17@3.2s, or none (default random)")
}

// apply copies the values of the plan flags into o.
func (p *simPlan) apply(o *sim.Options) (err error) {
	o.Luck, o.Objects = p.luck, p.objects
	if o.Steps, err = parsePlan(p.steps, parseStep); err != nil {
		return fmt.Errorf("--steps: %w", err)
	}
	if o.Strikes, err = parsePlan(p.strikes, sim.ParseStrike); err != nil {
		return fmt.Errorf("--strikes: %w", err)
	}
	if o.Ops, err = parsePlan(p.ops, sim.ParseOp); err != nil {
		return fmt.Errorf("--ops: %w", err)
	}
	return nil
}

func parseStep(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return 0, fmt.Errorf("%q: expected the number of a step, counted from 1", text)
	}
	return n, nil
}

func parsePlan[T any](text string, parse func(string) (T, error)) ([]T, error) {
	switch text {
	case "":
		return nil, nil
	case "none":
		return []T{}, nil
	}
	var all []T
	for _, s := range strings.Split(text, ",") {
		one, err := parse(s)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// replay appends the plan flags that are set to the command line being built in b.
func (p *simPlan) replay(b *strings.Builder) {
	if p.luck != 0 {
		fmt.Fprintf(b, " --luck %d", p.luck)
	}
	if p.objects != 0 {
		fmt.Fprintf(b, " --objects %d", p.objects)
	}
	if p.steps != "" {
		fmt.Fprintf(b, " --steps %s", p.steps)
	}
	if p.strikes != "" {
		fmt.Fprintf(b, " --strikes %s", p.strikes)
	}
	if p.ops != "" {
		fmt.Fprintf(b, " --ops %s", p.ops)
	}
}

// withOptions returns the flags that reproduce the minimized run o.
func (f simFlags) withOptions(o *sim.Options) *simFlags {
	f.mons, f.osds, f.pgs, f.seconds, f.end = o.Mons, o.OSDs, o.PGs, o.Seconds, string(o.End)
	f.plan = simPlan{luck: o.Luck, objects: o.Objects}
	var steps, strikes, ops []string
	for _, n := range o.Steps {
		steps = append(steps, strconv.Itoa(n))
	}
	for _, s := range o.Strikes {
		s.Kind = scenario.KindLabel(s.Kind)
		strikes = append(strikes, s.String())
	}
	for _, op := range o.Ops {
		ops = append(ops, op.String())
	}
	plan := func(given bool, all []string) string {
		if given && len(all) == 0 {
			return "none"
		}
		return strings.Join(all, ",")
	}
	f.plan.steps = plan(o.Steps != nil, steps)
	f.plan.strikes, f.plan.ops = plan(o.Strikes != nil, strikes), plan(o.Ops != nil, ops)
	return &f
}
