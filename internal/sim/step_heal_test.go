package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// A heal takes its daemons out of the side of each link fault. The tests in internal/web/serve compare that with a lab.
func TestHealByDaemon(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]string{
		"{do: cut, osd: 0}, {do: cut, osd: [0, 1]}, {do: heal, osd: [0, 1]}":                "",
		"{do: cut, osd: 0}, {do: cut, osd: [0, 1]}, {do: heal, osd: 0}, {do: heal, osd: 1}": "",
		"{do: cut, osd: [0, 1]}, {do: heal, osd: 1}":                                        "osd.1 cut, osd.2 cut, osd.3 cut",
		"{do: cut, osd: [0, 1], from: osd.2}, {do: heal, osd: 1}":                           "osd.2 cut",
		"{do: cut, osd: [0, 1], from: osd.2}, {do: heal, osd: 2}":                           "",
		"{do: cut, osd: [0, 1], for: 1s}, {do: heal, osd: 1}":                               "",
		"{do: cut, osd: [0, 1, 2]}, {do: add, count: 1}":                                    "osd.3 cut, osd.4 cut",

		"{do: delay, osd: 0, from: osd.1, by: 9ms}, {do: delay, osd: [0, 2], by: 2ms}":                          "osd.1 9ms, osd.3 2ms",
		"{do: delay, osd: 1, from: osd.0, by: 9ms}, {do: delay, osd: [0, 2], by: 2ms}, {do: heal, osd: [1, 2]}": "osd.1 2ms, osd.2 2ms, osd.3 2ms",
	} {
		run := NewLive(withSteps(t, steps))
		if err := run.Begin(); err != nil {
			t.Fatal(err)
		}
		run.Advance(2 * time.Second)
		c := run.run.c
		var got []string
		for _, peer := range c.osds { // the links of osd.0
			if f := c.w.linkFaults[c.osds[0].index][peer.index]; f.cut != 0 {
				got = append(got, peer.name+" cut")
			} else if f.delay > 0 {
				got = append(got, fmt.Sprint(peer.name, " ", f.delay))
			}
		}
		if report := run.Finish(); strings.Join(got, ", ") != want || !report.OK {
			t.Errorf("%s: %q, want %q; violations: %v", steps, got, want, report.Violations)
		}
	}
}
