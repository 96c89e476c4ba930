package sim

import (
	"fmt"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// rebuild is an experiment in which osd.2 gets an empty disk after two seconds.
type rebuild struct{ cluster, hardware, data, settings string }

const (
	noClients  = "writers: 0, readers: 0"
	lightLoad  = "reads: 100 %, size: 4KiB, arrivals: 50/s"
	saturating = "readers: 2, lanes: 8, think: 0s, reads: 100 %"

	backfills = "osd_min_pg_log_entries: 5"
)

func (r rebuild) under(t *testing.T, workload string) *Measured {
	t.Helper()
	return r.withSeed(t, 1, workload)
}

func (r rebuild) withSeed(t *testing.T, seed uint64, workload string) *Measured {
	t.Helper()
	o := experimentOptions(t, fmt.Sprintf(`
cluster: {mons: 1, pg_num: 8, %s}
hardware: {%s}
data: {objects: %s}
workload: {%s}
settings: {%s}
steps:
  - {at: 2s, do: lose, osd: 2}
  - {after: 300ms, do: wait}
  - {when: clean, within: 20m, do: wait}
  - {do: load, to: off}
`, r.cluster, r.hardware, r.data, workload, r.settings))
	o.Seed = seed
	return mustPass(t, o).Measured
}

// kept returns the clients' throughput during recovery, as a share of their throughput before the fault.
func kept(m *Measured) float64 {
	first := m.Timeline[0]
	return float64(m.RecoveryLoad.MilliOpsPerSecond()) / float64(first.MilliOpsPerSecond())
}

// TestRecoveryUsesWhatClientsLeave compares recovery under a light and a saturating load with recovery alone. It
// adds up several seeds, because a short recovery takes two or eight seconds by chance.
func TestRecoveryUsesWhatClientsLeave(t *testing.T) {
	testenv.Long(t, "simulates several recoveries")
	t.Parallel()
	for name, c := range map[string]struct {
		rebuild
		slowdown float64 // under the light load
		kept     float64 // the least share of their throughput that saturating clients keep
	}{
		"hdd, small":          {rebuild{"osds: 6", "disk: hdd", "2000, size: 4KiB", ""}, 2, 0.5}, // from 0.3 to 0.8 in single runs
		"hdd, large backfill": {rebuild{"osds: 3", "disk: hdd", "100, size: 4MiB", backfills}, 1.5, 0.6},
		"ssd, shards":         {rebuild{"osds: 4, k: 2", "disk: ssd", "400, size: 4MiB", ""}, 1.5, 0.6},
		"slow network":        {rebuild{"osds: 3", "disk: nvme, nic: 1Gbit/s", "600, size: 512KiB", backfills}, 1.5, 0.6},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const seeds = 4
			var aloneTime, lightTime, heavyTime time.Duration
			share := 0.0
			for seed := uint64(1); seed <= seeds; seed++ {
				alone, heavy := c.withSeed(t, seed, noClients), c.withSeed(t, seed, saturating)
				aloneTime += *alone.Recovery
				lightTime += *c.withSeed(t, seed, lightLoad).Recovery
				heavyTime += *heavy.Recovery
				share += kept(heavy) / seeds
				if got := heavy.Bottleneck().Name; got != "clients" || alone.Limit != nil && alone.Limit.Name == got {
					t.Errorf("the bottleneck is %q under a saturating load, and %v alone", got, alone.Bottleneck())
				}
			}
			if got := lightTime.Seconds() / aloneTime.Seconds(); got > c.slowdown {
				t.Errorf("a light load slows recovery down %.2f times", got)
			}
			if share < c.kept {
				t.Errorf("saturating clients keep %.0f %% of their throughput", 100*share)
			}
			if heavyTime > 10*aloneTime {
				t.Errorf("the recoveries take %v under a saturating load, and %v alone", heavyTime, aloneTime)
			}
		})
	}
}

func TestRecoveryProfiles(t *testing.T) {
	testenv.Long(t, "simulates several recoveries")
	t.Parallel()
	var last *Measured
	for _, profile := range []string{"clients", "balanced", "recovery"} {
		m := rebuild{"osds: 3", "disk: hdd", "200, size: 1MiB", "osd_recovery_profile: " + profile}.under(t, saturating)
		if last != nil && (*m.Recovery >= *last.Recovery || kept(m) >= kept(last)) {
			t.Errorf("%s: %v and %.2f of the throughput, after %v and %.2f", profile, *m.Recovery, kept(m), *last.Recovery, kept(last))
		}
		last = m
	}
}

// TestRecoveryLimits checks that a limit covers all PGs of an OSD together, and is named as the bottleneck.
func TestRecoveryLimits(t *testing.T) {
	testenv.Long(t, "simulates several recoveries")
	t.Parallel()
	const primaries = 3 // at most
	for _, c := range []struct {
		name, rest string
		alone      time.Duration // if one OSD sent everything
	}{
		{"osd_recovery_max_bytes", "4M", 25 * time.Second},
		{"osd_recovery_max_bytes", "4M, " + backfills, 25 * time.Second},
		{"osd_recovery_max_ops", "20", 20 * time.Second},
	} {
		m := rebuild{"osds: 3", "disk: nvme", "400, size: 256KiB", c.name + ": " + c.rest}.under(t, lightLoad)
		if *m.Recovery < c.alone/primaries-time.Second || *m.Recovery > c.alone*5/4 || m.Bottleneck().Name != c.name {
			t.Errorf("%s %s: recovery takes %v, and the bottleneck is %v", c.name, c.rest, *m.Recovery, m.Bottleneck())
		}
	}
}
