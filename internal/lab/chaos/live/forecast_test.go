package live

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
	"zeph/zephtest"
)

// shippedScenarios returns the built-in scenarios and the scenarios in scripts/chaos, by name.
func shippedScenarios(t *testing.T) map[string]string {
	all := map[string]string{}
	for _, name := range scenario.Shipped() {
		text, err := scenario.Text(name)
		must(t, err)
		all[name] = string(text)
	}
	scripts, err := filepath.Glob("../../../../scripts/chaos/*.sh")
	must(t, err)
	for _, path := range scripts {
		text, err := os.ReadFile(path)
		must(t, err)
		if _, rest, ok := strings.Cut(string(text), "chaos run \"$@\" - <<'END'\n"); ok {
			all[filepath.Base(path)] = strings.TrimSuffix(rest, "END\n")
		}
	}
	return all
}

// Of everything that is shipped, only what needs another topology or more OSDs is rejected for this cluster's shape.
func TestShippedScenariosFitOrAreRejected(t *testing.T) {
	const withSix = "erasure-coding kill-two-of-three min-size-lesson rack-loss"
	for racks, want := range map[string]string{ // the rack of each OSD
		"112112": withSix,
		"121121": withSix,
		"212212": withSix,
		"112":    "erasure-coding flapping-osd lost-quorum rack-loss slow-disk",
	} {
		bubble.Test(t, func(t *testing.T) {
			if got := strings.Join(rejectedScenarios(t, racks), " "); got != want {
				t.Errorf("racks %s: rejected %s, want %s", racks, got, want)
			}
		})
	}
}

// rejectedScenarios starts a cluster whose OSDs are in the given racks, and returns the sorted names of the shipped
// scenarios that do not fit it.
func rejectedScenarios(t *testing.T, racks string) []string {
	c, s := attach(t, zephtest.Start(t, 3, len(racks), zephtest.Hosts(3)))
	for id, rack := range racks {
		location := fmt.Sprintf("host=h%d rack=r%c", id%3, rack)
		c.daemons = append(c.daemons, deployment.Daemon{Name: fmt.Sprint("osd.", id), Location: location})
	}
	var rejected []string
	for name, text := range shippedScenarios(t) {
		c.scenario = parse(t, text)
		if len(Unsupported(c.scenario)) > 0 {
			continue
		}
		fitRollingRestart(c.scenario, c.osds())
		if err := c.checkSteps(s); err != nil {
			t.Logf("racks %s: %v", racks, err)
			rejected = append(rejected, name)
			if !errors.Is(err, targets.ErrCannot) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
	slices.Sort(rejected)
	return rejected
}

func TestFitRollingRestart(t *testing.T) {
	shipped := shippedScenarios(t)
	roll := shipped["roll.sh"]
	for text, want := range map[string]string{
		roll:                       "1 2 4 5 6 9",
		shipped["rolling-restart"]: "1 2 4 5 6 9",

		strings.Replace(roll, "osds: 4", "osds: 5", 1):                      "0 1 2 3",
		strings.Replace(roll, "osd: 3, for: 500ms", "osd: 3, for: 9s", 1):   "0 1 2 3",
		strings.ReplaceAll(roll, "when: all pgs clean,", "after: 1s,"):      "0 1 2 3",
		strings.Replace(roll, "when: all pgs clean,", "when: osd.0 up,", 1): "0 1 2 3",
	} {
		s := parse(t, text)
		fitRollingRestart(s, []string{"osd.1", "osd.2", "osd.4", "osd.5", "osd.6", "osd.9"})
		var stopped []string
		for i := range s.Steps {
			stopped = append(stopped, s.Steps[i].OSD...)
		}
		if got := strings.Join(stopped, " "); got != want || len(s.Steps) != 2+2*len(stopped) {
			t.Errorf("%d steps stop %s, want %s:\n%s", len(s.Steps), got, want, text)
		}
	}
}
