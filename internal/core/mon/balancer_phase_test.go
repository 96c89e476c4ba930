package mon

import "testing"

func TestDecide(t *testing.T) {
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
		if got, onlyNewPools := decide(c.was, c.s); got != c.want || onlyNewPools != c.onlyNewPools {
			t.Errorf("%s: phase %d, only new pools %v; want %d, %v", c.name, got, onlyNewPools, c.want, c.onlyNewPools)
		}
	}
}
