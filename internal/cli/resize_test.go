package cli

import (
	"strings"
	"testing"
	"time"
)

// TestResize changes a pool's pg_num in a simulated cluster, and checks the commands that report the progress of the
// change.
func TestResize(t *testing.T) {
	t.Parallel()
	c := (&healthScript{About: "A pool grows.", Run: []string{"zeph flag set norebalance"}}).start(t)
	for _, step := range []struct {
		line string
		code int
		want string
	}{
		{"zeph pool set sim pg_num 2", 1, "does not merge"},
		{"zeph pool set sim pg_num 8 --dry-run", 0, "would require the feature pg_split"},
		{"zeph pool set sim pg_num 8 --dry-run", 0, "dry run: nothing was changed"},
		{"zeph features", 0, "pg_split            client  no"},
		{"zeph ceph osd pool set sim pg_num 8", 0, "the target pg_num 8"},
		{"zeph features", 0, "pg_split            client  yes"},
		{"zeph ceph features", 0, `"release": "reef"`},
		{"zeph status", 0, "pool sim: growing to 8 PGs: 8 split, 4 placed; waits while the flag norebalance is set"},
		{"zeph status -o json", 0, `"pgp_num_target": 8`},
		{"zeph pool get sim", 0, "pgp_num   4 → 8"},
		{"zeph flag unset norebalance", 0, ""},
		{"zeph ceph osd pool get sim pgp_num", 0, "pgp_num: 8"},
	} {
		if code, out := c.run(t, step.line); code != step.code || !strings.Contains(out, step.want) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s", step.line, code, step.code, step.want, out)
		}
		if step.code == 0 && strings.Contains(step.line, "set ") {
			c.Advance(c.Now() + 3*time.Second)
		}
	}
}
