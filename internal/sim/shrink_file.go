package sim

import (
	"errors"
	"fmt"

	"zeph/internal/sim/scenario"
)

// ScenarioFile returns the smallest run as a scenario file, which fails in the same way with the run's seed and luck. It
// runs that file to prove it, and returns an error if the violation needs faults or operations that no file can name.
func (s *Shrinking) ScenarioFile() ([]byte, error) {
	small := s.Last.Scenario
	if s.What != stepWithoutEffect { // the steps that are left may have depended on those that were dropped
		small.Steps = scenario.Excusing(small.Steps, s.Last.stepsWithoutEffect)
	}
	small.Steps = withoutPauses(small.Steps)
	text := small.Format()
	parsed, err := scenario.Parse("the shrunken run", text)
	if err != nil {
		return nil, fmt.Errorf("the run cannot be written as a scenario: %w", err)
	}
	o := Options{Seed: s.Best.Seed, Luck: s.Best.Luck, Scenario: parsed, HistorySteps: s.Best.HistorySteps}
	if !s.complains(s.try([]Options{o})[0]) {
		return nil, errors.New("no scenario file reproduces it, because it depends on the seed's random faults or operations")
	}
	return text, nil
}

// withoutPauses merges each step that only lets time pass into the next, if that one is timed in the same way.
func withoutPauses(steps []scenario.Step) (merged []scenario.Step) {
	isRelative := func(s *scenario.Step) bool { return s.At == 0 && s.When == nil }
	for _, step := range steps {
		if last := len(merged) - 1; last >= 0 && merged[last].Do == "wait" && isRelative(&merged[last]) && isRelative(&step) {
			step.After += merged[last].After
			merged = merged[:last]
		}
		merged = append(merged, step)
	}
	return merged
}
