package live

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// A scenario's conditions on PG states are written for its own cluster: killing osd.1 and osd.2 blocks every PG if
// there are three OSDs, but only a few if there are six. A forecast follows the steps on the user's CRUSH map to find
// such conditions before the run. It ends at the first step whose effect it cannot predict, and accepts the rest.
type forecast struct {
	layout  *scenario.Layout
	sample  [][]osdmap.OSDID // the OSDs of sampleSize PGs that are placed like the workload's
	pgs     int              // the number of the workload's PGs
	minSize int

	now  time.Duration            // the earliest time of the current step
	down map[string]time.Duration // when each OSD that is down comes back
}

const (
	sampleSize = 1024
	// minChance is how likely a condition must be to hold. The workload's pools do not exist yet, and where their PGs
	// will be depends on the ids that they get.
	minChance = 0.99
	// untilStarted is when an OSD comes back if its fault has no duration.
	untilStarted = time.Duration(math.MaxInt64)
)

func newForecast(m *osdmap.Map, layout *scenario.Layout, s *scenario.Scenario) (*forecast, error) {
	sample, err := samplePGs(m, m)
	if err != nil {
		return nil, err
	}
	_, size := poolShape(m)
	f := &forecast{layout: layout, sample: sample, minSize: majority(size), down: map[string]time.Duration{}}
	for _, p := range s.AllPools() {
		f.pgs += p.PGs
	}
	return f, nil
}

// samplePGs returns the OSDs that a later map gives to the PGs of a workload's pool that is created in m.
func samplePGs(m, later *osdmap.Map) (sample [][]osdmap.OSDID, err error) {
	mapper, err := placement.New(later)
	if err != nil {
		return nil, err
	}
	rule, size := poolShape(m)
	pool := osdmap.Pool{
		ID: m.PoolMax() + 1, Type: osdmap.Replicated, Rule: rule.ID, Size: uint32(size),
		PGNum: sampleSize, PGPNum: sampleSize, Flags: osdmap.PoolHashPSPool,
	}
	scratch := new(placement.Scratch)
	for seed := range pool.PGNum {
		mapping := mapper.Map(scratch, &pool, osdmap.PGID{Pool: pool.ID, Seed: seed})
		sample = append(sample, slices.Clone(mapping.UpMembers()))
	}
	return sample, nil
}

// checkConditions returns an error if a step's condition relies on a topology that the cluster does not have.
func (f *forecast) checkConditions(s *scenario.Scenario) error {
	if len(s.Faults) > 0 {
		return nil // random faults can cause any state
	}
	for i := range s.Steps {
		step := &s.Steps[i]
		f.now = max(step.At, f.now+step.After)
		maps.DeleteFunc(f.down, func(_ string, back time.Duration) bool { return back <= f.now })
		for _, c := range []*scenario.Condition{step.When, step.That} {
			if f.needsOtherVictim(c) {
				return f.reject(s, i, c)
			}
		}
		if step.When != nil && len(f.down) > 0 && !f.holdsAtOnce(step.When) {
			mayChange := f.startsBy(f.now + step.Patience())
			if _, isKnown := f.chance(step.When); mayChange || !isKnown {
				return nil
			}
			return f.reject(s, i, step.When)
		}
		if step.That != nil {
			if chance, isKnown := f.chance(step.That); isKnown && chance < minChance {
				return f.reject(s, i, step.That)
			}
		}
		if !f.apply(s, step) {
			return nil
		}
	}
	return nil
}

// needsOtherVictim reports whether a condition expects an OSD to be down that the faults so far have missed, as when it
// is in another rack than in the scenario's cluster.
func (f *forecast) needsOtherVictim(c *scenario.Condition) bool {
	expectsDown := isAboutOSD(c) && c.Is == "up" && c.Not
	return expectsDown && len(f.down) > 0 && !f.holdsAtOnce(c)
}

// holdsAtOnce reports whether a condition holds as soon as the cluster has noticed the faults so far.
func (f *forecast) holdsAtOnce(c *scenario.Condition) bool {
	if c.Of == "osd" && c.Is == "up" {
		_, isDown := f.down[fmt.Sprint("osd.", c.OSD)]
		return isDown == c.Not
	}
	chance, isKnown := f.chance(c)
	return isKnown && chance >= minChance
}

// startsBy reports whether an OSD that is down comes back by the given time.
func (f *forecast) startsBy(at time.Duration) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(f.down)), func(back time.Duration) bool { return back <= at })
}

// chance returns the probability that a condition holds. It is known only for the PG states that follow from the number
// of replicas that are up.
func (f *forecast) chance(c *scenario.Condition) (chance float64, isKnown bool) {
	isAboutPGs := c.Of == "pg" || c.Of == "pgs"
	if !isAboutPGs || !slices.Contains([]string{"active", "peered", "undersized"}, c.Is) || len(f.down) == 0 {
		return 0, false
	}
	matches := 0
	for _, osds := range f.sample {
		if scenario.HasWord(f.stateOf(osds), c.Is) {
			matches++
		}
	}
	chance = float64(matches) / sampleSize
	if c.Of == "pgs" {
		chance = math.Pow(chance, float64(f.pgs))
	}
	if c.Not {
		chance = 1 - chance
	}
	return chance, true
}

// stateOf returns the state of a PG on the given OSDs.
func (f *forecast) stateOf(osds []osdmap.OSDID) string {
	up := 0
	for _, id := range osds {
		if _, isDown := f.down[id.String()]; !isDown {
			up++
		}
	}
	switch {
	case up == 0:
		return "unknown"
	case up < f.minSize:
		return "undersized+peered"
	case up < len(osds):
		return "active+undersized"
	}
	return "active"
}

// apply records a step's effect, and reports whether it is predictable.
func (f *forecast) apply(s *scenario.Scenario, step *scenario.Step) bool {
	switch step.Do {
	case "check", "wait", "scrub", "repair":
		return true
	case "flag":
		return step.Flag == "noout"
	case "pool":
		f.minSize = step.Min
		return step.Min > 0 && step.Size == 0 && len(s.AllPools()) == 1
	case "kill", "stop", "pause":
		if !namesOSDs(step) || step.Until != nil {
			return false
		}
		for _, name := range f.layout.Select(step.Selectors()...) {
			f.down[name] = untilStarted
			if step.For > 0 {
				f.down[name] = f.now + step.For
			}
		}
		return true
	case "start", "resume":
		if !namesOSDs(step) {
			return false
		}
		for _, name := range f.layout.Select(step.Selectors()...) {
			delete(f.down, name)
		}
		return true
	}
	return false
}

// namesOSDs reports whether a step's victims are OSDs that are known before the run.
func namesOSDs(step *scenario.Step) bool {
	return !slices.ContainsFunc(step.Selectors(), func(t scenario.Selector) bool {
		return !slices.Contains([]scenario.SelectorKind{scenario.OneOSD, scenario.Host, scenario.Rack}, t.Kind)
	})
}

func (f *forecast) reject(s *scenario.Scenario, step int, c *scenario.Condition) error {
	return cannot("scenario %s: step %d needs %q while %s down, which this cluster's topology does not ensure; "+
		"without --target running, the scenario gets the cluster that it was written for",
		s.Name, step+1, c, f.downText())
}

func (f *forecast) downText() string {
	names := slices.SortedFunc(maps.Keys(f.down), fault.CompareNames)
	if len(names) == 1 {
		return names[0] + " is"
	}
	return strings.Join(names, ", ") + " are"
}
