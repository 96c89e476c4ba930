package sim

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
)

// speeds lists the clusters that "make bench-sim" benchmarks. Their daemons use default settings, and no faults are
// injected.
var speeds = []struct {
	name string
	s    scenario.Scenario
}{
	{"pg1_osds5", scenario.Scenario{Mons: 1, OSDs: 5, PGs: 1,
		Workload: scenario.Workload{Writers: 1, Readers: 1, Lanes: 1, Objects: 4, Think: 2 * time.Second}}},
	{"pgs128_osds8_busy", scenario.Scenario{Mons: 3, OSDs: 8, PGs: 128,
		Workload: scenario.Workload{Writers: 4, Readers: 4, Lanes: 1, Objects: 64, Think: 20 * time.Millisecond}}},
	{"pgs128_osds8_idle", scenario.Scenario{Mons: 3, OSDs: 8, PGs: 128,
		Workload: scenario.Workload{Writers: 4, Readers: 4, Lanes: 1, Objects: 64, Think: 10 * time.Second}}},
	{"pgs128_osds8_still", scenario.Scenario{Mons: 3, OSDs: 8, PGs: 128,
		Workload: scenario.Workload{Writers: 4, Readers: 4, Lanes: 1, Objects: 64, Think: 100 * time.Second}}},
}

// BenchmarkWorld runs clusters without faults. It reports virtual seconds per second of wall time and per second of CPU
// time.
func BenchmarkWorld(b *testing.B) {
	for _, speed := range speeds {
		b.Run(speed.name, func(b *testing.B) {
			s := calmScenario(speed.s)
			run := newRunning(s, Options{})
			c := run.c
			if !run.startCluster() {
				b.Fatal(run.findings.violations)
			}
			run.poll()
			for _, cl := range run.clients.all {
				cl.start()
			}
			c.w.Run(c.w.now + 5*time.Second)
			began, steps, cpu := c.w.now, c.w.steps, cpuTime()
			b.ReportAllocs()
			for b.Loop() {
				c.w.Run(c.w.now + time.Second)
			}
			virtual := (c.w.now - began).Seconds()
			b.ReportMetric(virtual/b.Elapsed().Seconds(), "virtual-s/s")
			if used := cpuTime() - cpu; used > 0 {
				b.ReportMetric(virtual/used.Seconds(), "virtual-s/cpu-s")
			}
			b.ReportMetric(float64(c.w.steps-steps)/virtual, "events/virtual-s")
			b.ReportMetric(float64(run.ledger.counts.Done)/c.w.now.Seconds(), "ops/virtual-s")
			if len(run.findings.violations) > 0 {
				b.Error(run.findings.violations)
			}
		})
	}
}

// calmScenario returns a scenario without faults, with the settings of a new cluster.
func calmScenario(s scenario.Scenario) settings {
	s.Name, s.Hosts, s.Size, s.MinSize, s.Seconds, s.Heal = "speed", s.OSDs, 3, 2, 1, 90
	s.Heartbeat, s.Grace, s.Lease, s.DownOut = 500*time.Millisecond, 2*time.Second, 800*time.Millisecond, 10*time.Minute
	s.MinMaps = 500
	s.End = scenario.Healed
	return settings{Scenario: s, Seed: 1}
}

// cpuTime returns the CPU time of this process, or 0 where there is no /proc.
func cpuTime() time.Duration {
	stat, err := os.ReadFile("/proc/self/stat")
	if err != nil {
		return 0
	}
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	ticks := 0
	for _, at := range []int{11, 12} { // utime and stime, in hundredths of a second
		n, err := strconv.Atoi(string(fields[at]))
		if err != nil {
			panic(fmt.Sprintf("/proc/self/stat: %s: %v", stat, err))
		}
		ticks += n
	}
	return time.Duration(ticks) * 10 * time.Millisecond
}

// BenchmarkMixed runs the seeds of make sim, one per iteration.
func BenchmarkMixed(b *testing.B) {
	for seed := uint64(1); b.Loop(); seed++ {
		Run(Options{Seed: seed, Mixed: true, Quiet: true})
	}
}
