package sim

import (
	"fmt"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

func runText(t *testing.T, text string) *Report {
	t.Helper()
	s, err := scenario.Parse(t.Name(), []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	r := Run(Options{Seed: 1, Scenario: s, Quiet: true})
	if !r.OK {
		t.Fatal(r.Violations)
	}
	return r
}

// TestDefaultsTolerateDistance checks that distance and jitter alone cause no stall and no failure report, and that a
// replicated write from another zone takes two round trips.
func TestDefaultsTolerateDistance(t *testing.T) {
	t.Parallel()
	for _, rtt := range []time.Duration{2 * time.Millisecond, 60 * time.Millisecond, 150 * time.Millisecond} {
		jitter := rtt / 3
		r := runText(t, fmt.Sprintf(`
cluster: {osds: 3, zones: 3, rtt: %v, jitter: %v, pools: [{failure_domain: zone}]}
workload: {writers: 3, objects: 64, cas: 5 %%}
steps: [{at: 14s, do: check, that: health ok}]
seconds: 15`, rtt, jitter))
		p := r.Phases[0].Pools[0]
		if len(r.MarkedDown) > 0 || p.Stalled > 0 || p.Median < 2*rtt || p.Median > 2*rtt+4*jitter+5*time.Millisecond {
			t.Errorf("%v apart: marked down: %v; %+v", rtt, r.MarkedDown, p)
		}
	}
}

// TestPhases takes a zone down, writes a large object to the erasure pool during the outage, and checks the stalls and
// recovery traffic reported for each phase.
func TestPhases(t *testing.T) {
	t.Parallel()
	const size = 1 << 20
	r := runText(t, fmt.Sprintf(`
cluster:
  osds: 6
  zones: 3
  rtt: 10ms
  pools:
    - {name: four, size: 4, pg_num: 1, failure_domain: zone, per_zone: 2}
    - {name: ec, k: 3, size: 6, pg_num: 1, failure_domain: zone, per_zone: 2}
workload: {writers: 1, objects: 2, append: 1 %%}
steps:
  - {at: 1s, do: kill, zone: 2, power: true, for: 8s}
  - {at: 7s, do: put, pool: ec, object: big, bytes: %d}
seconds: 12`, size))
	if len(r.Phases) != 3 {
		t.Fatalf("%+v", r.Phases)
	}
	down, back := r.Phases[1].Pools[1], r.Phases[2].Pools[1]
	if down.Resumed < 1500*time.Millisecond || down.Resumed > 5*time.Second || down.Recovery > 0 {
		t.Errorf("while the zone is down: %+v", down)
	}
	// Recovery must send two shards into the restarted zone, and each is reconstructed from three other shards.
	if back.RecoveryAcross < 2*size/3 || back.RecoveryAcross >= back.Recovery || back.Recovery > 3*size {
		t.Errorf("after it has returned: %+v", back)
	}
}

// TestZoneSeeds runs a few seeds of the scenario with random faults in three zones.
func TestZoneSeeds(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates several clusters")
	for seed := range uint64(3) {
		simulate(t, Options{Seed: seed + 1, Scenario: read("../../test/soak-sim/zones.yaml")})
	}
}

// TestNetsplitDoesNotFlap checks that in the lesson region-netsplit each OSD of one region is marked down exactly
// once, whereas OSDs flap with the default osd_heartbeat_min_healthy_ratio.
func TestNetsplitDoesNotFlap(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates a lesson twice")
	markedDown := func(edit func(*scenario.Scenario)) int {
		s := shippedScenario(t, "region-netsplit")
		edit(s)
		return len(Run(Options{Seed: 1, Scenario: s, Quiet: true}).MarkedDown)
	}
	both := markedDown(func(*scenario.Scenario) {})
	noRatio := markedDown(func(s *scenario.Scenario) { s.MinHealthy = 0 })
	if both != 2 || noRatio < 6 {
		t.Errorf("OSDs were marked down %d times, and %d times with the default ratio", both, noRatio)
	}
}
