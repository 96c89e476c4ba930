package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/realmap"
	"zeph/internal/sim/scenario"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
)

// fourHosts is a cluster with one OSD on each host, a pool with two replicas, and one with four.
const fourHosts = `seconds: 3
heal: 5
cluster: {mons: 1, osds: 4, pools: [{name: narrow, size: 2, min_size: 1, pg_num: 4}, {name: wide, size: 4, pg_num: 2}]}
hardware: {disk: ssd}
workload: {size: 4KiB, arrivals: 5/s}
`

// beginOnMap starts a run whose real map is that of fourHosts after a plan.
func beginOnMap(t *testing.T, plan string) *Running {
	t.Helper()
	s := must(scenario.Parse("f", []byte(fourHosts)))
	s.Fill()
	source := NewRunning(Options{Seed: 1, Scenario: s, Quiet: true})
	if !source.startCluster() {
		t.Fatal(source.findings.violations)
	}
	data := realmap.Data{Bytes: func(osdmap.PGID) uint64 { return 16 << 10 }, ObjectSize: map[osdmap.PoolID]int{}}
	for _, pool := range source.c.pools {
		data.ObjectSize[pool.id] = 4 << 10
	}
	c := must(realmap.New(must(placement.Imagine(source.c.state().Map(), plan)), data, nil))
	s.Map = &scenario.Map{Cluster: c, Scale: 1}
	s.Workload.Objects = must(c.Count(1))
	s.Data = &scenario.Data{Objects: s.Workload.Objects, Size: s.Workload.Size}
	r := NewRunning(Options{Seed: 1, Scenario: s, Quiet: true})
	if !r.begin() {
		t.Fatal(r.findings.violations)
	}
	return r
}

// TestOnlyTheMapExcusesAPG starts with an undersized pool. Anything else that goes wrong must still be a violation, in
// that pool too.
func TestOnlyTheMapExcusesAPG(t *testing.T) {
	t.Parallel()
	commit := func(r *Running, edit func(*osdmap.Change)) {
		m := r.c.state().Map()
		change := m.Next(m.Modified())
		edit(change)
		if err := r.c.commit(change); err != nil {
			panic(err)
		}
	}
	// loseObject removes an object of a PG of the pool wide from one of its acting OSDs.
	loseObject := func(r *Running, member int) {
		objects := r.clients.load.objects
		at := slices.IndexFunc(objects, func(o loadObject) bool { return o.pool == r.c.pools[1].id })
		key := r.c.loadKey(objects[at].objectID)
		pool, _ := r.c.state().Map().Pool(key.Pool)
		disk := r.c.actingNodes(pool.PGOf(key.Hash))[member].Store()
		var txn store.Txn
		txn.Remove(key)
		_ = disk.Submit(&txn, func(error) {})
		disk.Commit(disk.Pending())
		r.clients.setIdle(true)
	}
	const notClean = "not clean after the faults"
	for name, c := range map[string]struct {
		fault      func(*Running)
		what, text string
	}{
		"nothing": {fault: func(*Running) {}},
		"an OSD stays down": {func(r *Running) {
			r.c.barred[1] = true
			r.c.osds[1].Crash(false)
		}, notClean, "2.0 up"},
		"an OSD stays down and is marked out": {func(r *Running) {
			r.c.barred[1] = true
			r.c.osds[1].Crash(false)
			commit(r, func(ch *osdmap.Change) { ch.OSDs[1] = osdmap.OSDChange{Down: true, Weight: new(crush.Weight(0))} })
		}, notClean, "2.0 up"},
		"recovery stalls": {func(r *Running) {
			commit(r, func(ch *osdmap.Change) {
				ch.SetFlags, ch.OSDs[1] = osdmap.FlagNoRecover, osdmap.OSDChange{Weight: new(crush.Weight(0))}
			})
		}, notClean, "_wait"},
		"the primary loses an object": {func(r *Running) { loseObject(r, 0) }, writeIsGone, ""},
		"a replica loses an object":   {func(r *Running) { loseObject(r, 1) }, "copies differ", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := beginOnMap(t, "osd down 3; osd out 3")
			if short := r.c.shortfalls(); len(short) != 1 || short[0].Pool != "wide" || len(short[0].PGs) != 2 {
				t.Fatalf("at the start: %+v", short)
			}
			r.c.w.Run(r.c.w.now + time.Second)
			if calm := r.checkers.redundancy.calm; calm.incarnations == nil || len(calm.short) != 2 {
				t.Errorf("the redundancy of the other pool is not checked: %+v", calm)
			}
			c.fault(r)
			r.runFaults()
			report := r.conclude()
			isWanted := func(v Violation) bool { return strings.HasPrefix(v.What, c.what) && strings.Contains(v.Text, c.text) }
			if report.OK != (c.what == "") || (!report.OK && !slices.ContainsFunc(report.Violations, isWanted)) {
				t.Errorf("want %q, got %+v", c.what, report.Violations)
			}
		})
	}
}

// TestNoPGIsShortWithoutAMap leaves a generated cluster with too few OSDs.
func TestNoPGIsShortWithoutAMap(t *testing.T) {
	t.Parallel()
	r := NewRunning(Options{Seed: 1, Scenario: must(scenario.Parse("f", []byte(fourHosts))), Quiet: true})
	if !r.begin() {
		t.Fatal(r.findings.violations)
	}
	r.c.gone[3] = true
	r.c.osds[3].Crash(false)
	r.runFaults()
	if text := fmt.Sprint(r.conclude().Violations); !strings.Contains(text, "not clean after the faults") {
		t.Errorf("got %s", text)
	}
}
