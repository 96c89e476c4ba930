package mon

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestPhaseOfARound(t *testing.T) {
	t.Parallel()
	afterWrites := situation{isUneven: true, isSettled: true, hasAmpleRoom: true}
	with := func(edit func(*situation)) situation {
		s := afterWrites
		edit(&s)
		return s
	}
	for _, c := range []struct {
		name         string
		was          phase
		s            situation
		want         phase
		onlyNewPools bool
	}{
		{"a debt comes first", resting, situation{owes: true}, planning, false},
		{"even OSDs", watching, situation{isSettled: true}, resting, false},
		{"a change without effect", checking, situation{}, resting, false},
		{"work goes on below the threshold", evening, situation{}, evening, false},
		{"the plan is complete", planning, situation{}, adapting, false},
		{"writes", resting, afterWrites, watching, false},
		{"writes, for long", watching, with(func(s *situation) { s.hasLasted = true }), evening, false},
		{"writes, with little room", resting, with(func(s *situation) { s.hasAmpleRoom = false }), evening, false},
		{"writes and a new pool", checking, with(func(s *situation) { s.hasNewPools = true }), adapting, true},
		{"a change", checking, with(func(s *situation) { s.isSettled = false }), adapting, false},
		{"a reboot", checking, afterWrites, watching, false},
	} {
		got := c.was.after(c.s.finding(c.was))
		if onlyNewPools := c.s.movesOnlyNewPools(got); got != c.want || onlyNewPools != c.onlyNewPools {
			t.Errorf("%s: phase %d, only new pools %v; want %d, %v", c.name, got, onlyNewPools, c.want, c.onlyNewPools)
		}
	}
}

// TestPhaseDiagram checks that the diagram in balancer_phase.go has exactly the transitions that there are.
func TestPhaseDiagram(t *testing.T) {
	t.Parallel()
	phaseNames := []string{"resting", "checking", "watching", "evening", "adapting", "planning"}
	eventNames := []string{"sawChange", "isOwed", "isEven", "mayPass", "isUneven", "doneForNow", "foundNoMove"}
	if len(phaseNames) != len(phases) {
		t.Fatal("a phase has no name")
	}
	var drawn, made []string
	arrow := regexp.MustCompile(`//\t([a-z, ]+) ─+ (\w+) ─*▶ (\w+)`)
	for _, match := range arrow.FindAllStringSubmatch(string(must(os.ReadFile("balancer_phase.go"))), -1) {
		for _, from := range phaseNames {
			if (match[1] == "any" || strings.Contains(match[1], from)) && from != match[3] {
				drawn = append(drawn, fmt.Sprintln(from, match[2], match[3]))
			}
		}
	}
	for from := range phase(len(phases)) {
		for e := range foundNoMove + 1 {
			if to := from.after(e); to != from {
				made = append(made, fmt.Sprintln(phaseNames[from], eventNames[e], phaseNames[to]))
			}
		}
	}
	slices.Sort(drawn)
	slices.Sort(made)
	if !slices.Equal(drawn, made) {
		t.Errorf("the diagram has\n%s\nbut the transitions are\n%s", drawn, made)
	}
}
