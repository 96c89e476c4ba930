package metrics

import (
	"bytes"
	"os/exec"
	"testing"
)

const root = "../.."

// run runs a program with some input, and returns its output. The test fails if the program fails.
func run(t *testing.T, input []byte, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdin = bytes.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%s: %v: %s", cmd, err, out)
	}
	return string(out)
}
