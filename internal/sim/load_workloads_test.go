package sim

import (
	"io"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
)

// TestWorkloadsKeepToTheirPools runs an open loop, a closed loop and an idle workload through a recovery.
func TestWorkloadsKeepToTheirPools(t *testing.T) {
	t.Parallel()
	run, r := runFile(t, Options{}, `
cluster: {mons: 1, osds: 4, pools: [{name: a, pg_num: 4}, {name: b, pg_num: 4, k: 2, size: 3}]}
hardware: {disk: hdd}
data: {objects: 10, size: 1MiB}
workloads:
  - {name: cold, pool: b, data: {objects: 7, size: 1MiB}, writers: 0, readers: 0}
  - {name: web, pool: a, size: 4KiB, reads: 100 %, arrivals: 40/s}
  - {name: bulk_1, pool: b, data: {objects: 3, size: 64KiB}, writers: 1, reads: 0 %}
seconds: 6
steps: [{at: 1s, do: out, osd: 1}]`)
	m := r.Measured
	cold, web, bulk := m.Workloads[0], m.Workloads[1], m.Workloads[2]
	isIdle := cold.Load.Reads.Count+cold.Load.Writes.Count == 0
	if !isIdle || web.Load.Reads != m.Load.Reads || bulk.Load.Writes != m.Load.Writes {
		t.Errorf("the workloads have %+v, and the total is %+v", m.Workloads, m.Load)
	}
	if web.Load.Writes.Count+bulk.Load.Reads.Count > 0 || bulk.Load.Writes.Count == 0 || web.Load.Reads.Count/100 != 2 {
		t.Errorf("%+v", m.Workloads)
	}
	if web.RecoveryLoad.Reads != m.RecoveryLoad.Reads || web.RecoveryLoad.Reads.Count == 0 {
		t.Errorf("during recovery, web has %+v, and the total is %+v", web.RecoveryLoad, m.RecoveryLoad)
	}
	objects := run.clients.load.objects
	for _, o := range objects {
		if strings.Contains(o.name, "/") && o.pool != run.c.pools[1].id {
			t.Errorf("%s is in pool %v", o.name, o.pool)
		}
		if isShared, isWritten := !strings.Contains(o.name, "/"), o.at > run.c.began; isShared && isWritten {
			t.Errorf("%s has been written, but only web uses it", o.name)
		}
	}
	if len(objects) != 10+7+3 {
		t.Errorf("%d objects", len(objects))
	}
}

func TestAnUnsentTraceIsNotHiddenByAnotherWorkload(t *testing.T) {
	t.Parallel()
	s, err := scenario.Parse("f", []byte(`
cluster: {mons: 1, osds: 3, pg_num: 2}
workloads: [{name: early, trace: "0.1"}, {name: late, trace: "1.5"}]
seconds: 2
steps: [{at: 1s, do: load, to: "off"}]`))
	if err != nil {
		t.Fatal(err)
	}
	r := Run(Options{Seed: 1, Scenario: s, Open: func(name string) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader("time,operation,object,size\n" + name + ",write,x,4096\n")), nil
	}})
	if len(r.Violations) != 1 || !strings.HasPrefix(r.Violations[0].Text, "workload late: no request was sent") {
		t.Errorf("%+v", r.Violations)
	}
}

// A run without a length ends with its last trace, although another workload always has requests in flight.
func TestTracesEndARunWithOtherWorkloads(t *testing.T) {
	t.Parallel()
	open := func(name string) (io.ReadCloser, error) {
		text := "time,operation,object,size\n0,read,x,4096\n" + name + ",write,x,4096\n"
		return io.NopCloser(strings.NewReader(text)), nil
	}
	_, r := runFile(t, Options{Open: open}, `
cluster: {mons: 1, osds: 3, pg_num: 2}
hardware: {disk: hdd}
settings: {auth_cluster_required: cephx, auth_service_required: cephx}
workloads: [{name: short, trace: "0.5"}, {name: busy, writers: 1, think: 0s, objects: 4}, {name: long, trace: "2.5"}]`)
	m := r.Measured
	for _, i := range []int{0, 2} {
		if l := m.Workloads[i].Load; l.Reads.Count != 1 || l.Writes.Count != 1 || l.Failed+l.Unfinished > 0 {
			t.Errorf("%+v", m.Workloads[i])
		}
	}
	if m.Duration != 3*time.Second || m.Workloads[1].Load.Writes.Count < 10 {
		t.Errorf("the run took %v, with %+v", m.Duration, m.Workloads[1])
	}
}
