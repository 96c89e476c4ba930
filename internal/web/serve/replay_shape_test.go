package serve

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// TestExport exports steps from a cluster that is laid out like a lab, and from which osd.1 has been removed.
func TestExport(t *testing.T) {
	t.Parallel()
	edit := func(m *osdmap.Map, lines ...string) *osdmap.Map {
		for _, line := range lines {
			var err error
			if m, err = placement.ImagineEdit(m, strings.Fields(line)); err != nil {
				t.Fatal(err)
			}
		}
		return m
	}
	before := edit(poolOnOSDs(t), "osd add 0 1 host=h1 rack=r1 root=default", "osd add 2 1 host=h2 rack=r1 root=default",
		"osd add 3 1 host=h2 rack=r1 root=default", "osd add 4 1 host=h5 rack=r2 root=default")
	after := edit(before, "osd add 5 1 host=h3 rack=r2 root=default")
	on := func(text string) (all scenario.Selectors) {
		if err := all.UnmarshalText([]byte(text)); err != nil {
			t.Fatal(err)
		}
		return all
	}
	sh := newShape(before, []string{"d"}, []status.Setting{
		{Who: "default", Name: "mon_osd_down_out_interval", Value: "60s"}, {Who: "default", Name: "osd_max_scrubs", Value: "1"},
		{Who: "global", Name: "osd_max_backfills", Value: "4"}, {Who: "osd", Name: "osd_max_backfills", Value: "8"},
		{Who: "mon", Name: "target_max_misplaced_ratio", Value: "1"},
	})
	past := &replay{initial: sh, steps: []scenario.Step{
		{At: time.Second, Do: "kill", On: on("osd.2, host h5")},
		{At: 2 * time.Second, Do: "add", Count: 1, On: on("host h3")},
		{At: 3 * time.Second, Do: "cut", OSD: []string{"5"}, From: on("rack r1")},
		{At: 4 * time.Second, Do: "pause", On: on("mon.d")},
	}}
	text, err := past.export(newShape(after, sh.Mons, nil))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := scenario.Parse("export", text); err != nil {
		t.Error(err)
	}
	for _, want := range []string{
		"osd_hosts: [h0, h1, h1, h2], host_racks: [r0, r0, r1, r1]", "failure_domain: osd",
		"settings: {mon_osd_down_out_interval: 1m0s, target_max_misplaced_ratio: 100 %, osd_max_backfills: 8}",
		`do: kill, on: "osd.1, host h2"`, "do: add, on: host h3", "do: cut, on: osd.4, from: rack r0",
		"do: pause, on: mon.a",
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%s is missing from\n%s", want, text)
		}
	}
}

// poolOnOSDs returns a map without OSDs, and with a pool whose replicas may share a host.
func poolOnOSDs(t *testing.T) *osdmap.Map {
	t.Helper()
	empty := osdmap.New(osdmap.UUID{1}, 0)
	change := empty.Next(0)
	change.Crush = &crush.Map{
		Tunables: crush.DefaultTunables(),
		Types:    []crush.Type{{ID: 0, Name: "osd"}, {ID: 1, Name: "host"}, {ID: 2, Name: "rack"}, {ID: 3, Name: "root"}},
		Buckets:  []crush.Bucket{{ID: -1, Name: "default", Type: 3, Alg: crush.Straw2}},
		Rules: []crush.Rule{{Name: "any", Type: crush.Replicated, MinSize: 1, MaxSize: 10, Steps: []crush.Step{
			{Op: crush.OpTake, Arg1: -1}, {Op: crush.OpChooseFirstn}, {Op: crush.OpEmit},
		}}},
	}
	change.Pools = []osdmap.Pool{{
		ID: 1, Name: "demo", Type: osdmap.Replicated, Size: 4, MinSize: 2, PGNum: 4, PGPNum: 4,
		Flags: osdmap.PoolHashPSPool, ObjectHash: osdmap.HashRJenkins,
	}}
	m, err := empty.Apply(change)
	if err != nil {
		t.Fatal(err)
	}
	return m
}
