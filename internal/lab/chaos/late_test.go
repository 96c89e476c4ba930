package chaos

import (
	"testing"

	"zeph/internal/lab"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

// TestLateReplies runs the shipped scenario in which replies arrive after their requests have been resent.
func TestLateReplies(t *testing.T) {
	testenv.Needs(t, lab.CanDelay())
	daemonsInPath(t)
	text, err := scenario.Text("late-replies")
	if err != nil {
		t.Fatal(err)
	}
	runScenario(t, scenario.Lab, string(text))
}
