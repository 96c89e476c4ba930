package learn

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

const (
	lostWriteFile = "lost-write.yaml"
	mostSteps     = 6
)

// verbsOfLostWrite lists the scenario commands that students may use in the steps of lab 2. Other commands could lose
// data in ways that miss the point of the lab.
var verbsOfLostWrite = []string{"kill", "start", "lose", "pool", "wait"}

// checkLostWrite checks lab 2. The student's steps must cause an acknowledged write to be lost in at least three out of
// four runs. With min_size 2, the same steps must not cause any write to be lost.
func checkLostWrite(j *grading) error {
	f, err := j.readScenario(lostWriteFile, "the steps", func(s *scenario.Scenario) { s.Steps = nil })
	if err != nil {
		return err
	}
	if len(f.Steps) > mostSteps {
		return &Problem{f.at, f.Steps[mostSteps].Line, fmt.Sprintf("there are %d steps: expected at most %d", len(f.Steps), mostSteps)}
	}
	for i := range f.Steps {
		s := &f.Steps[i]
		if !slices.Contains(verbsOfLostWrite, s.Do) {
			return &Problem{f.at, s.Line, fmt.Sprintf("do: %s: this lab only allows %s", s.Do, strings.Join(verbsOfLostWrite, ", "))}
		}
		if s.Do == "pool" && s.Size+int(s.Lease) > 0 {
			return &Problem{f.at, s.Line, "only the pool's min_size can be changed in this lab"}
		}
	}
	n := len(j.Seeds)
	asWritten, careful, plans := make([]*sim.Report, n), make([]*sim.Report, n), make([]*scenario.Scenario, n)
	done := j.steps(n)
	err = j.parallel(n, func(i int) (err error) {
		defer done()
		if asWritten[i], err = run(sim.Options{Seed: j.Seeds[i], Scenario: f.Scenario}); err != nil {
			return err
		}
		plans[i] = withSafeMinSize(*f.Scenario, asWritten[i].Story)
		careful[i], err = run(sim.Options{Seed: j.Seeds[i], Scenario: plans[i]})
		return err
	})
	if err != nil {
		return err
	}
	j.add(checkLoses(f.Scenario, asWritten))
	j.add(checkLosesNone(plans, careful))
	return nil
}

// withSafeMinSize returns a scenario that repeats the steps of a run at the same times, but with min_size 2 in place
// of 1. It drops their conditions, because a fault that waits for the pool to serve would never be injected.
func withSafeMinSize(s scenario.Scenario, story []sim.StoryLine) *scenario.Scenario {
	written := s.Steps
	s.Steps = []scenario.Step{}
	for _, step := range written {
		i := indexOfStep(story, &step)
		if i < 0 { // it only waits, or was never taken
			continue
		}
		step.At, step.After, step.When, step.Within = story[i].At, 0, nil, 0
		if step.Min == 1 {
			step.Min = 2
		}
		s.Steps = append(s.Steps, step)
		story = story[i+1:]
	}
	return &s
}

// indexOfStep returns the index of the line that announces a step, or -1.
func indexOfStep(story []sim.StoryLine, step *scenario.Step) int {
	return slices.IndexFunc(story, func(l sim.StoryLine) bool {
		return l.Who == "step" && strings.HasPrefix(l.Text, step.String())
	})
}

// checkLoses checks that the student's steps cause acknowledged writes to be lost.
func checkLoses(s *scenario.Scenario, runs []*sim.Report) Claim {
	c := Claim{File: lostWriteFile, Text: "an acknowledged write is lost in three out of four runs", Result: Holds, Runs: len(runs)}
	var kept *sim.Report
	for _, r := range runs {
		switch {
		case len(r.Lost) > 0 && c.Value == "":
			c.Value = tellLost(r)
		case len(r.Lost) == 0:
			c.Seeds = append(c.Seeds, r.Seed)
			if kept == nil {
				kept = r
			}
		}
	}
	if 4*len(c.Seeds) <= len(runs) {
		return c
	}
	c.Result = DoesNotHold
	c.tell(kept, s, retell(kept))
	c.Why, c.Try = whyKept(s, kept)
	return c
}

// checkLosesNone checks that no write is lost with min_size 2.
func checkLosesNone(plans []*scenario.Scenario, runs []*sim.Report) Claim {
	c := Claim{File: lostWriteFile, Text: "with min_size 2, the same steps lose no data", Result: Holds, Runs: len(runs)}
	for i, r := range runs {
		if len(r.Lost) == 0 {
			continue
		}
		if c.Seeds = append(c.Seeds, r.Seed); len(c.Seeds) == 1 {
			c.Result, c.Why = DoesNotHold, tellLost(r)
			c.tell(r, plans[i], retell(r))
			c.Try = "Your steps destroy so many disks that no setting could help. Destroy only one."
		}
	}
	return c
}

// tellLost describes a write that was lost in a run.
func tellLost(r *sim.Report) string {
	l := &r.Lost[0]
	return fmt.Sprintf("With seed %d, %s was told at %.1f s that %s was written. Only %s had it, and its disk was lost at %.1f s.", r.Seed, l.Client, l.Told.Seconds(), l.Object, l.OSD, l.At.Seconds())
}

// whyKept explains why no write was lost in a run, and suggests what to try next.
func whyKept(s *scenario.Scenario, r *sim.Report) (why, try string) {
	var lowered, lost *scenario.Step
	for i := range s.Steps {
		step := &s.Steps[i]
		switch {
		case step.Do == "pool" && step.Min == 1:
			lowered = step
		case step.Do == "lose":
			lost = step
		}
	}
	taken := func(step *scenario.Step) bool { return indexOfStep(r.Story, step) >= 0 }
	switch {
	case lost == nil:
		return "No disk was destroyed. The dead OSDs came back with their disks intact, so nothing was lost.",
			"Is there a point when only one disk has the latest writes? What if it fails right then? See the lose step in " + TaskFile + "."
	case lowered == nil:
		return "The pool had min_size 2 throughout, so every write was on two disks before it was acknowledged, and losing one disk did no harm.",
			"What did the forum post suggest?"
	case !taken(lost) || !taken(lowered):
		return "Some steps never ran. Each step waits for the previous one, or for its condition.", "Check the story and the timing of your steps."
	}
	return "When " + lost.Selectors().String() + " lost its disk, another disk had all acknowledged writes.",
		"Clients must write while only one OSD is serving I/O. Then its disk must fail before another OSD gets a copy. What order must the steps be in, and how far apart?"
}
