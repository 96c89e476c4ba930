package live

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/sim/scenario"
)

// fitRollingRestart makes a scenario that restarts every OSD of its own cluster in turn restart the given OSDs instead,
// and reports whether it did. Scenario files have no loops, so it recognizes the pattern: one turn for each OSD, in
// order, where all turns after the first are alike and wait for clean PGs, and nothing else names a daemon.
func fitRollingRestart(s *scenario.Scenario, osds []string) bool {
	var stops []int // the index of each turn's first step
	for i := range s.Steps {
		step := &s.Steps[i]
		switch selectors := step.Selectors(); {
		case slices.ContainsFunc([]*scenario.Condition{step.When, step.Until, step.That}, isAboutOSD):
			return false
		case len(selectors) == 0:
		case step.Do == "stop" && step.For > 0 && selectors.String() == "osd."+strconv.Itoa(len(stops)):
			stops = append(stops, i)
		default:
			return false
		}
	}
	expectsOSD := slices.ContainsFunc(s.Expect, func(c scenario.Claim) bool { return isAboutOSD(&c.While) })
	if len(stops) != s.OSDs || len(stops) < 3 || len(osds) == 0 || expectsOSD {
		return false
	}
	turn := s.Steps[stops[1]:stops[2]]
	end := stops[len(stops)-1] + len(turn)
	if end > len(s.Steps) || !isRepeatable(turn) {
		return false
	}
	for n, at := range stops[1:] {
		isAlike := reflect.DeepEqual(turnFor(s.Steps[at:at+len(turn)], ""), turnFor(turn, ""))
		if !isAlike || at != stops[1]+n*len(turn) {
			return false
		}
	}
	steps := slices.Concat(s.Steps[:stops[0]], turnFor(s.Steps[stops[0]:stops[1]], osds[0]))
	for _, osd := range osds[1:] {
		steps = append(steps, turnFor(turn, osd)...)
	}
	s.Steps = append(steps, s.Steps[end:]...)
	s.Seconds = max(s.Seconds, s.Seconds*len(osds)/s.OSDs) // the run's time limit follows from it
	return true
}

func isAboutOSD(c *scenario.Condition) bool { return c != nil && c.Of == "osd" }

// isRepeatable reports whether a turn starts when all PGs are clean, and only pauses after its first step.
func isRepeatable(turn []scenario.Step) bool {
	waitsForClean := turn[0].When != nil && *turn[0].When == scenario.Condition{Of: "pgs", Is: "clean"}
	doesMore := func(s scenario.Step) bool { return s.Do != "wait" || s.At > 0 || s.When != nil }
	return waitsForClean && !slices.ContainsFunc(turn[1:], doesMore)
}

// turnFor returns a copy of a turn, without line numbers, that restarts the named OSD.
func turnFor(turn []scenario.Step, osd string) []scenario.Step {
	turn = slices.Clone(turn)
	for i := range turn {
		turn[i].Line = 0
	}
	turn[0].On, turn[0].OSD = nil, []string{strings.TrimPrefix(osd, "osd.")}
	return turn
}
