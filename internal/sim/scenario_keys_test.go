package sim

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

// runFile runs a scenario file, which must pass.
func runFile(t *testing.T, o Options, text string) (*Running, *Report) {
	t.Helper()
	var err error
	if o.Scenario, err = scenario.Parse("f", []byte(text)); err != nil {
		t.Fatal(err)
	}
	o.Seed = 1
	running := NewRunning(o)
	r := running.Finish()
	if !r.OK {
		t.Fatalf("%s: %+v", text, r.Violations)
	}
	return running, r
}

func TestZerosAreHonored(t *testing.T) {
	t.Parallel()
	const small = "seconds: 1\ncluster: {mons: 1, osds: 3, pg_num: 1}\n"
	run, _ := runFile(t, Options{}, small+"workload: {append: 0 %, cas: 0 %, remove: 0 %}")
	if i := slices.IndexFunc(run.ledger.history, func(op history.Operation) bool {
		return op.Kind != history.Read && op.Kind != history.Write
	}); i >= 0 {
		t.Errorf("with all shares at 0 %%: %v", &run.ledger.history[i])
	}
	for _, idle := range []string{"{writers: 0, readers: 0}", "{rate: 0}"} {
		if _, r := runFile(t, Options{}, small+"workload: "+idle); len(r.BegunOps) > 0 {
			t.Errorf("%s: %d operations", idle, len(r.BegunOps))
		}
	}
	if _, r := runFile(t, Options{}, small+"workload: {writers: 1, think: 0s, append: 0}"); len(r.BegunOps) < 1000 {
		t.Errorf("only %d operations without pauses", len(r.BegunOps))
	}
	_, r := runFile(t, Options{}, small+"swarm: true\nfaults: []\nsettings: {mon_osd_down_out_interval: 0s, balancer_interval: 1s}")
	if set := r.Scenario.ClusterSettings(); r.Faults > 0 ||
		!slices.Contains(set, [2]string{"mon_osd_down_out_interval", "0ms"}) || !slices.Contains(set, [2]string{"balancer_interval", "1000ms"}) {
		t.Errorf("a swarm has %d faults, and the settings %v", r.Faults, set)
	}
}

// TestSettingsTakeEffect sets one setting of the OSDs, one of the monitors, and authentication.
func TestSettingsTakeEffect(t *testing.T) {
	t.Parallel()
	var trace bytes.Buffer
	run, _ := runFile(t, Options{Trace: &trace}, `
seconds: 3
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {rate: 0}
settings: {osd_beacon_interval: 100ms, mon_osd_auto_mark_new_in: True, mon_max_pg_per_osd: 2,
  auth_cluster_required: cephx, auth_service_required: cephx}
steps: [{do: create, pool: big, pg_num: 8, size: 3, outcome: rejected}]`)
	if _, ok := run.c.state().Map().PoolNamed("big"); ok {
		t.Error("the monitors accepted more than mon_max_pg_per_osd")
	}
	if beacons := strings.Count(trace.String(), `"event":"call","peer":"osd.0","type":"beacon"`); beacons < 5*int(run.c.w.now.Seconds()) {
		t.Errorf("%d beacons in %v", beacons, run.c.w.now)
	}
}

func TestCreateErasurePool(t *testing.T) {
	t.Parallel()
	run, r := runFile(t, Options{}, `
seconds: 4
cluster: {mons: 1, osd_hosts: [h0, h0, h1, h1, h2, h2], pg_num: 2}
workload: {rate: 10}
steps:
  - {do: create, pool: ec21, pg_num: 2, k: 2, size: 3}
  - {do: create, pool: ec42, pg_num: 2, k: 4, failure_domain: osd}
  - {after: 1s, do: put, pool: ec42, object: a, bytes: 64K}
  - {after: 1s, do: kill, osd: [2, 3], for: 1s}`)
	for name, want := range map[string][2]uint32{"ec21": {2, 3}, "ec42": {4, 6}} {
		if p, _ := run.c.state().Map().PoolNamed(name); p.Type != osdmap.Erasure || [2]uint32{p.K, p.Size} != want {
			t.Errorf("%+v", p)
		}
	}
	for _, s := range r.Shares {
		if s.Gap > r.Gap || s.Fault == "kill" && s.Gap == 0 {
			t.Errorf("the longest gap is %v, but %v after %s", r.Gap, s.Gap, s.Fault)
		}
	}
	if run.c.hostOf(2) != run.c.hostOf(3) || slices.ContainsFunc(r.Story, func(l StoryLine) bool { return l.Who == "sim" }) {
		t.Errorf("hosts %v, story %+v", run.c.hosts, r.Story)
	}
}

func TestRejectedPoolIsExplained(t *testing.T) {
	t.Parallel()
	r := Run(Options{Seed: 1, Scenario: &scenario.Scenario{Mons: 1, Settings: map[string]string{"mon_max_pg_per_osd": "1"}}})
	if r.OK || !strings.Contains(r.Violations[0].Text, "mon_max_pg_per_osd") {
		t.Errorf("%+v", r.Violations)
	}
}
