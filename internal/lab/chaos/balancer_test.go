package chaos

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/test/testenv"
	"zeph/pkg/status"
)

// TestBalancerUnderFaults repeats the scripts that kill, pause and add daemons with the balancer on, as it is in a new
// real cluster. Its rounds are more frequent than there, so that they meet the faults of these short runs.
func TestBalancerUnderFaults(t *testing.T) {
	testenv.Long(t, "runs scenarios on real processes")
	clone := newClone(t)
	for _, name := range []string{"kill-osd.sh", "kill-mon.sh", "pause-osd.sh", "join-and-leave.sh"} {
		path := filepath.Join(clone, "scripts/chaos", name)
		text, err := os.ReadFile(path)
		must(t, err)
		must(t, os.WriteFile(path, []byte(withBalancer(string(text))), 0o755))
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run, err := record.Read(checkScenarioScript(t, clone, name, "lab"))
			must(t, err)
			isOn := func(s record.Sample) bool { return s.Balancer != "" && s.Balancer != status.BalancerOff }
			if !slices.ContainsFunc(run.Samples, isOn) {
				t.Error("the balancer was never on")
			}
		})
	}
}

// withBalancer makes the scenario in a script turn the balancer on first.
func withBalancer(script string) string {
	const settings, steps, interval = "\nsettings: {", "\nsteps:\n", "balancer_interval: 1s"
	script = strings.Replace(script, steps, steps+"  - {do: balancer, to: on}\n", 1)
	if strings.Contains(script, settings) {
		return strings.Replace(script, settings, settings+interval+", ", 1)
	}
	return strings.Replace(script, steps, settings+interval+"}"+steps, 1)
}
