package v1

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// TestReleasedScenarios simulates the scenario files of every release with the current code. Files that differ only in
// their descriptions run once.
func TestReleasedScenarios(t *testing.T) {
	begin(t)
	description := regexp.MustCompile(`(?m)^about:.*\n|^\s*#.*\n|\s+#.*`)
	seen := make(map[string]bool)
	for _, r := range releases {
		shipped := "pkg/scenario/shipped/*.yaml"
		if r.isSince(v013) {
			shipped = "internal/sim/scenario/shipped/*.yaml"
		}
		for _, pattern := range []string{shipped, "*/soak-sim/*.yaml"} { // in scripts/ up to 0.8
			files, _ := filepath.Glob(filepath.Join(r.source(t), pattern))
			if len(files) == 0 {
				t.Errorf("release %s has no %s", r.name, pattern)
			}
			for _, file := range files {
				text, err := os.ReadFile(file)
				must(t, err)
				steps := description.ReplaceAllString(string(text), "")
				if seen[steps] {
					continue
				}
				seen[steps] = true
				t.Run(r.name+"/"+filepath.Base(file), func(t *testing.T) {
					// Run at low priority, because the other tests have daemons with heartbeats.
					run(t, exec.Command("nice", current.programs(t).zeph(), "sim", "run", "--seed", "1", "--scenario", file))
				})
			}
		}
	}
}
