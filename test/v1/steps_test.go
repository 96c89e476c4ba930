package v1

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// upgradeSteps returns the items of the changelog's numbered lists, which say what an upgrader must do.
func upgradeSteps(t *testing.T) string {
	item := regexp.MustCompile(`(?m)^\d+\. .*(\n +\S.*)*`)
	return strings.Join(item.FindAllString(string(readFile(t, root, "CHANGELOG.md")), -1), "\n")
}

// TestUpgradeStepsCoverScenarios runs scenarios that release 0.12 accepted, and that fail now. Each error must have a
// term by which the user can find the upgrade step.
func TestUpgradeStepsCoverScenarios(t *testing.T) {
	begin(t)
	for _, tc := range []struct{ term, scenario string }{
		{"share", "{steps: [{at: 1s, do: drop, on: osd.1, loss: 0.2}]}"},
		{"outcome", `
cluster: {osds: 3, pg_num: 1}
seconds: 3
steps: [{at: 1s, do: kill, on: osd.1}, {at: 2s, do: kill, on: osd.1}]`},
		// The example of several workloads in the manual of 0.12.
		{"hardware.cpu", `
cluster: {osds: 6, pools: [{name: images, pg_num: 32}, {name: archive, pg_num: 32, k: 4}]}
hardware: {disk: hdd}
workloads:
  - {name: web, pool: images, size: 16KiB, reads: 90 %, arrivals: 100/s}
  - {name: backup, pool: archive, data: {objects: 200, size: 4MiB}, reads: 0 %, writers: 1, think: 0s}`},
	} {
		t.Run(tc.term, func(t *testing.T) {
			cmd := exec.Command(current.programs(t).zeph(), "sim", "run", "--seed", "1", "--scenario", "old.yaml")
			cmd.Dir = t.TempDir()
			must(t, os.WriteFile(filepath.Join(cmd.Dir, "old.yaml"), []byte(tc.scenario), 0o644))
			out, err := cmd.CombinedOutput()
			if err == nil || !strings.Contains(string(out), tc.term) {
				t.Errorf("want a failure that mentions %q, got error %v and:\n%s", tc.term, err, out)
			}
			if !strings.Contains(upgradeSteps(t), tc.term) {
				t.Errorf("no numbered step in CHANGELOG.md mentions %q", tc.term)
			}
		})
	}
}
