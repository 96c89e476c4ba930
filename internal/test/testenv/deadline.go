package testenv

import (
	"os"
	"testing"
	"time"
)

// Deadlines is the environment variable that enforces deadlines on the wall clock, if it is 1. Only the "deadlines" part
// of "make test-all" sets it, because that part has the machine to itself.
const Deadlines = "ZEPH_TEST_DEADLINES"

// Patience is how long a test on the wall clock waits for something that must happen. Only a failing test waits that
// long, so it can be generous enough for an overloaded machine.
const Patience = 3 * time.Minute

// Deadline reports a requirement that only a quiet machine can be expected to meet. If it was not met, Deadline logs
// the message, or fails the test if [Deadlines] is set. Prefer the simulator or a fake clock, where a deadline holds on
// any machine.
func Deadline(t testing.TB, met bool, format string, args ...any) {
	t.Helper()
	switch {
	case met:
	case enforcesDeadlines():
		t.Errorf("late: "+format, args...)
	default:
		t.Logf("late, which fails only with "+Deadlines+"=1: "+format, args...)
	}
}

// Limit is for a deadline that something other than the test enforces, such as a peer's timeout. It returns d if
// [Deadlines] is set, and otherwise [Patience].
func Limit(d time.Duration) time.Duration {
	if enforcesDeadlines() {
		return d
	}
	return Patience
}

func enforcesDeadlines() bool { return os.Getenv(Deadlines) == "1" }
