package cli

import (
	"strings"
	"testing"
)

// TestNamesCannotSteerTheTerminal checks that control characters in names never reach stdout or stderr.
func TestNamesCannotSteerTheTerminal(t *testing.T) {
	t.Parallel()
	maps := []string{"--osdmap", "testdata/maps/small.osdmap.json", "--crush", "testdata/maps/small.txt"}
	for _, args := range [][]string{
		{"place", "object", "\x1b[31mred", "--namespace", "\x07", "--pool", "data"},
		{"crush", "why", "data/\x1b[31mred"},
		{"place", "object", "x", "--pool", "\x1b[31mred"},
		{"whatif", "osd \x1b[31mred 3"},
	} {
		stdout, stderr, _ := zeph(append(args, maps...)...)
		if strings.ContainsAny(stdout+stderr, "\x1b\x07") || stdout+stderr == "" {
			t.Errorf("%q: %q %q", args, stdout, stderr)
		}
	}
}
