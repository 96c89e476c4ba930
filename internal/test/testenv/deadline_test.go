package testenv

import "testing"

// spy counts a test's messages.
type spy struct {
	testing.TB
	logs, errors int
}

func (s *spy) Logf(string, ...any)   { s.logs++ }
func (s *spy) Errorf(string, ...any) { s.errors++ }

func TestDeadline(t *testing.T) {
	for _, c := range []struct {
		variable     string
		met          bool
		logs, errors int
	}{
		{"", true, 0, 0},
		{"", false, 1, 0},
		{"1", true, 0, 0},
		{"1", false, 0, 1},
	} {
		t.Setenv(Deadlines, c.variable)
		s := &spy{TB: t}
		Deadline(s, c.met, "slow")
		if s.logs != c.logs || s.errors != c.errors {
			t.Errorf("%+v: %d logs and %d errors", c, s.logs, s.errors)
		}
		if got := Limit(1); (got == Patience) != (c.variable == "") {
			t.Errorf("%+v: the limit is %v", c, got)
		}
	}
}
