package scenario

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/mon"
	"zeph/pkg/wire"
)

// A step that has no effect fails its run, because the run would otherwise pass without the fault that it claims to
// test. This file rejects the steps for which that is certain in advance, and the runners check the rest.

// The values of Step.Outcome, besides the empty one.
const (
	Rejected   = "rejected" // the monitors must reject the step
	AnyOutcome = "any"      // the step may have no effect
)

// Command returns the command that a `command` step sends.
func (s *Step) Command() Command {
	c := Command{Name: s.To}
	for _, arg := range s.Args {
		name, value, _ := strings.Cut(arg, "=")
		c.Args = append(c.Args, name, value)
	}
	return c
}

// HasRandomFaults reports whether faults may strike that no step spells out.
func (s *Scenario) HasRandomFaults() bool {
	return len(s.Faults) > 0 || slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Do == "strike" })
}

// checkOutcome checks a step's outcome, and that the monitors would understand its command. A misspelled command is an
// error with every outcome, or it would pass for one that a guard has rejected.
func checkOutcome(c *checker, path string, step *Step, verb *Verb) {
	at := path + ".outcome"
	switch step.Outcome {
	case "":
	case AnyOutcome:
		c.want(verb.Name != "check" && verb.Name != "wait", at, "%s: this verb has no key outcome", verb.Name)
	case Rejected:
		c.want(verb.Guarded || (verb.ByCommand && !verb.NoFault), at,
			"outcome rejected: the monitors are not asked about %s, so they cannot reject it", verb.Name)
		c.want(step.For == 0 && step.Until == nil, at, "outcome rejected: there is nothing to undo with for or until")
	default:
		c.want(false, at, "outcome %q: expected %s or %s", step.Outcome, Rejected, AnyOutcome)
	}
	isMalformed := func(arg string) bool { return strings.Index(arg, "=") <= 0 } // checkValues reports it
	if verb.Name != "command" || step.To == "" || c.isStored || slices.ContainsFunc(step.Args, isMalformed) {
		return
	}
	cmd := &wire.Command{Name: step.To}
	for pair := range slices.Chunk(step.Command().Args, 2) {
		cmd.Args = append(cmd.Args, wire.Setting{Name: pair[0], Value: pair[1]})
	}
	err := mon.CheckChange(cmd)
	c.want(err == nil, path+".to", "%v", err)
}

// checkOrder rejects the steps of a file that come before whatever they need: the fault that they end, or the step that
// adds their OSD.
func (s *Scenario) checkOrder(c *checker) {
	osds, isRandom, taken := s.OSDs, s.HasRandomFaults(), map[string]bool{}
	for i := range s.Steps {
		step, path := &s.Steps[i], fmt.Sprintf("steps[%d]", i)
		if verb := VerbNamed(step.Do); verb != nil && step.Outcome != AnyOutcome {
			hasCause := slices.ContainsFunc(verb.After, func(name string) bool { return taken[name] })
			c.want(verb.After == nil || hasCause || isRandom, path+".do",
				"%s: it would have no effect, because no earlier step is one of: %s", verb.Name, strings.Join(verb.After, ", "))
			for _, t := range slices.Concat(step.Selectors(), step.From) {
				isAddedLater := t.Kind == OneOSD && t.N >= osds && t.N < s.OSDs+s.addedOSDs()
				c.hasDaemons(!isAddedLater, path+".do", "%s: only a later step adds %s", verb.Name, t)
			}
		}
		osds += step.Count
		taken[step.Do] = true
	}
}

// Excusing returns a copy of the steps in which those at the given indexes may have no effect. It is for the files that
// Zeph writes, whose replay must not fail over a step that was merely tried.
func Excusing(steps []Step, indexes []int) []Step {
	steps = slices.Clone(steps)
	for _, i := range indexes {
		if steps[i].Outcome == "" {
			steps[i].Outcome = AnyOutcome
		}
	}
	return steps
}
