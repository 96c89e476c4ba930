package sim

import (
	"fmt"
	"testing"

	"zeph/internal/sim/scenario"
)

// TestPartitionedMonitorsMarkNoOSDDown cuts monitors off from the OSDs for longer than mon_osd_report_timeout. The
// leader keeps its quorum in some of these runs, and loses it in others.
func TestPartitionedMonitorsMarkNoOSDDown(t *testing.T) {
	t.Parallel()
	for _, sides := range []string{"on: [mon.a, mon.b]", "on: all mons, from: all osds", "on: the leader, from: all osds"} {
		s, err := scenario.Parse(sides, fmt.Appendf(nil, `
cluster: {osds: 6, hosts: 3, pg_num: 2}
workload: {writers: 1, readers: 0, think: 2s}
steps: [{at: 3s, do: cut, %s, for: 15s}]
seconds: 32`, sides))
		if err != nil {
			t.Fatal(err)
		}
		for seed := range uint64(3) {
			if r := mustPass(t, Options{Seed: seed + 1, Scenario: s, Quiet: true}); len(r.MarkedDown) > 0 {
				t.Errorf("%s, seed %d: marked down: %v", sides, seed+1, r.MarkedDown)
			}
		}
	}
}

// TestSilentOSDIsMarkedDownWithRareBeacons cuts one OSD off from the monitors, so no peer reports it. The gaps between
// the other OSDs' beacons must not look like a partition of the leader.
func TestSilentOSDIsMarkedDownWithRareBeacons(t *testing.T) {
	t.Parallel()
	for _, interval := range []string{"1s", "6s", "8s"} {
		s, err := scenario.Parse(interval, fmt.Appendf(nil, `
cluster: {osds: 6, hosts: 3, pg_num: 2}
settings: {osd_beacon_interval: %s}
workload: {writers: 1, readers: 0, think: 2s}
steps: [{at: 3s, do: cut, on: osd.1, from: all mons, for: 20s}]
seconds: 25`, interval))
		if err != nil {
			t.Fatal(err)
		}
		for seed := range uint64(3) {
			if r := mustPass(t, Options{Seed: seed + 1, Scenario: s, Quiet: true}); len(r.MarkedDown) == 0 {
				t.Errorf("beacons every %s, seed %d: no OSD was marked down", interval, seed+1)
			}
		}
	}
}
