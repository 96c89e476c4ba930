package balancecmd

import (
	"bufio"
	"strings"
	"testing"

	"zeph/internal/core/balance"
	_ "zeph/internal/test/testenv"
)

// Names of pools, rules and buckets appear in the comments of a script that is run as root, so a newline in a name must
// not end the comment and inject a command.
func TestNamesStayInComments(t *testing.T) {
	t.Parallel()
	const name = "a\nreboot\r\nreboot"
	report := &balance.Report{Groups: []balance.Group{{Name: name}}}
	r := &planResult{snapshot: &snapshot{}, plan: &balance.Plan{
		Moves: []balance.Move{{Reason: name}}, Obstacles: []balance.Obstacle{{Reason: name}}, Before: report, After: report,
	}}
	var script strings.Builder
	w := bufio.NewWriter(&script)
	r.WriteText(w)
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(script.String()) {
		if code, _, _ := strings.Cut(line, "# "); code != "" && code != "ceph osd rm-pg-upmap-items 0.0   " {
			t.Errorf("the shell would run %q", code)
		}
	}
}
