package v1

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestCommands checks that all commands and flags of release 0.1 still exist. testdata/commands.txt has one line per
// command, with a value for each flag that needs one. The test adds --help, so that the binaries parse the flags but do
// nothing else.
func TestCommands(t *testing.T) {
	begin(t)
	lines, err := os.ReadFile("testdata/commands.txt")
	must(t, err)
	for line := range strings.Lines(string(lines)) {
		words := strings.Fields(line)
		flags := slices.IndexFunc(words, func(w string) bool { return w[0] == '-' })
		if flags < 0 {
			flags = len(words)
		}
		name := strings.Join(words[:flags], " ")
		out, err := exec.Command(filepath.Join(string(current.programs(t)), words[0]), slices.Insert(words, flags, "--help")[1:]...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "Usage:\n  "+name) {
			t.Errorf("%s: %v: %s", strings.TrimSpace(line), err, strings.SplitN(string(out), "\n", 2)[0])
		}
	}
}
