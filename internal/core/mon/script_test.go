package mon

import (
	"strings"
	"testing"

	"zeph/internal/test/script"
	"zeph/internal/test/testenv"
)

// TestScripts runs the scripts in testdata. Package script describes their notation, and the comment on type world
// lists the commands. The output of a command shows its effects.
func TestScripts(t *testing.T) {
	t.Parallel()
	script.Play(t, func(t *testing.T) script.Machine {
		t.Parallel()
		return newMachine(t)
	})
}

// check runs a single script, so that a test can be named after what the script shows.
func check(t *testing.T, file string) {
	testenv.Long(t, "repeats a script of TestScripts")
	script.PlayFile(t, file, newMachine(t))
}

// newMachine returns a machine that executes commands in a new world.
func newMachine(t *testing.T) script.Machine {
	w := newWorld(t)
	return func(command string) script.Result {
		w.trace = nil
		if err := w.do(strings.Fields(command)); err != nil {
			t.Fatal(err)
		}
		return script.Lines(w.trace)
	}
}
