package durabilitycmd

import (
	"fmt"
	"strings"
	"testing"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

// TestRebuildTimeMatchesTheSimulator loses one OSD in the simulator, which runs the real recovery code on the same
// hardware.
func TestRebuildTimeMatchesTheSimulator(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates several recoveries")
	workloads := map[string]string{
		idleLoad:       "writers: 0, readers: 0",
		lightLoad:      "size: 4KiB, arrivals: 20/s",
		saturatingLoad: "size: 1MiB, reads: 70%, writers: 8, lanes: 4, think: 0s",
	}
	for name, c := range map[string]struct {
		hosts, osds, pgs, k, size, objects, objectSize int
		disk, nic                                      string
		load, setting, value                           string
	}{
		"replicas on hard disks":    {6, 2, 128, 1, 3, 3000, 4 << 20, "hdd", "10Gbit/s", idleLoad, "", ""},
		"replicas on a slow link":   {5, 2, 64, 1, 3, 2000, 4 << 20, "nvme", "1Gbit/s", idleLoad, "", ""},
		"4+2 on hard disks":         {8, 2, 64, 4, 6, 1500, 4 << 20, "hdd", "10Gbit/s", idleLoad, "", ""},
		"4+2 on a slow link":        {8, 1, 32, 4, 6, 800, 4 << 20, "ssd", "1Gbit/s", idleLoad, "", ""},
		"small objects, hard disks": {4, 1, 32, 1, 3, 4000, 64 << 10, "hdd", "10Gbit/s", idleLoad, "", ""},
		"replicas on SSDs":          {8, 1, 128, 1, 3, 2000, 4 << 20, "ssd", "25Gbit/s", idleLoad, "", ""},
		"light load":                {6, 1, 64, 1, 3, 1000, 4 << 20, "hdd", "10Gbit/s", lightLoad, "", ""},
		"light load, clients first": {6, 1, 64, 1, 3, 1000, 4 << 20, "hdd", "10Gbit/s", lightLoad, "osd_recovery_profile", "clients"},
		"light load, a limit":       {6, 1, 64, 1, 3, 600, 4 << 20, "ssd", "10Gbit/s", lightLoad, "osd_recovery_max_bytes", "20M"},
		"no load, a low limit":      {6, 1, 64, 1, 3, 600, 4 << 20, "ssd", "10Gbit/s", idleLoad, "osd_recovery_max_ops", "1"},
		"saturated":                 {6, 1, 64, 1, 3, 600, 4 << 20, "hdd", "10Gbit/s", saturatingLoad, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pool, code := fmt.Sprint(c.size), ""
			if c.k > 1 {
				pool, code = fmt.Sprintf("%d+%d", c.k, c.size-c.k), fmt.Sprint(", k: ", c.k)
			}
			settings, flags := "", []string{"--load", c.load}
			if c.setting != "" {
				settings = c.setting + ": " + c.value
				flags = append(flags, "--"+strings.ReplaceAll(strings.TrimPrefix(c.setting, "osd_"), "_", "-"), c.value)
			}
			s, err := scenario.Parse(name, fmt.Appendf(nil, `
cluster: {mons: 1, hosts: %d, osds: %d, pg_num: %d, size: %d%s}
hardware: {disk: %s, nic: %s}
data: {objects: %d, size: %d}
workload: {%s}
settings: {%s}
steps:
  - {do: kill, osd: 1}
  - {after: 5s, do: out, osd: 1}
  - {when: clean, within: 1h, do: wait}
`, c.hosts, c.hosts*c.osds, c.pgs, c.size, code, c.disk, c.nic, c.objects, c.objectSize, workloads[c.load], settings))
			if err != nil {
				t.Fatal(err)
			}
			r := sim.Run(sim.Options{Seed: 1, Scenario: s, Quiet: true})
			if !r.OK || r.Measured.Recovery == nil {
				t.Fatalf("the simulated cluster did not recover: %+v", r.Violations)
			}
			perDisk := r.Measured.RecoveredBytes // with few PGs, the lost OSD's share can be far from the mean
			p := pools(t, fmt.Sprintf("--topology hosts=%d,osds=%d --pool %s --pg-num %d --disk %s --nic %s --object-size %d --disk-size %d --fill 100%%",
				c.hosts, c.osds, pool, c.pgs, c.disk, c.nic, c.objectSize, perDisk), flags...)[0]
			simulated := r.Measured.Recovery.Seconds()
			t.Logf("derived %.1f s, simulated %.1f s", p.Rebuild, simulated)
			factor := 1.5
			if c.load != idleLoad { // the flag only says roughly what the clients do
				factor = 2
			}
			within(t, "seconds", p.Rebuild, simulated/factor, simulated*factor)
		})
	}
}
