package sim

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
	"zeph/pkg/store"
)

const smallStudy = `
cluster: {mons: 1, osds: 4, pg_num: 4}
hardware: {disk: hdd, cpu: {cores: 2, message: 20us, throughput: 1GB/s}}
data: {objects: 40, size: {4KiB: 1, 1MiB: 1}}
`

func TestExperimentIsRepeatable(t *testing.T) {
	t.Parallel()
	o := experimentOptions(t, smallStudy+"workload: {size: 8KiB, arrivals: 50/s}\nsteps: [{at: 1s, do: lose, osd: 0}]\nseconds: 4")
	o.Quiet = false
	first := Run(o)
	o.Progress = func(Progress) bool { return true }
	if again := Run(o); !first.OK || first.TraceHash != again.TraceHash || first.Measured.Load != again.Measured.Load {
		t.Errorf("%v; the runs have the hashes %s and %s", first.Violations, first.TraceHash, again.TraceHash)
	}
	o.Progress = func(p Progress) bool { return p.Time < time.Second }
	if r := Run(o); !r.Stopped || r.OK || r.Measured != nil {
		t.Errorf("an abandoned run reports %+v", r)
	}
}

func TestMeasuringChangesNoRun(t *testing.T) {
	t.Parallel()
	o := Options{Seed: 17, Mons: 1, OSDs: 4, PGs: 2, Seconds: 2, Faults: []string{"crash"}}
	plain := Run(o)
	o.Measure = true
	if r := Run(o); r.TraceHash != plain.TraceHash || r.Measured.Load.Writes.Count == 0 || r.Measured.Resources != nil {
		t.Errorf("the hashes are %s and %s, and the measurements %+v", plain.TraceHash, r.TraceHash, r.Measured)
	}
}

// TestTraceIsReplayed also shows that writes from one client queue for its network card.
func TestTraceIsReplayed(t *testing.T) {
	t.Parallel()
	o := experimentOptions(t, `
cluster: {mons: 1, osds: 3, size: 1, min_size: 1}
hardware: {disk: nvme, nic: 100MB/s}
workload: {writers: 1, trace: t.csv}
`)
	var rows strings.Builder
	for _, name := range strings.Split("abcdefghij", "") {
		rows.WriteString("1,write," + name + ",4000000\n")
	}
	o.Open = func(string) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(rows.String() + "2,delete,a,\n2.5,read,a,\n2.5,read,old,1000000")), nil
	}
	r := Run(o)
	if l := r.Measured.Load; !r.OK || l.Writes.Count != 11 || l.Reads.Count != 2 || l.Failed+l.Unfinished > 0 || l.Duration != 3*time.Second {
		t.Fatalf("%v, %+v", r.Violations, l)
	}
	within(t, "the last of ten writes", r.Measured.Load.Writes.Max, 400*time.Millisecond, 0.03)
	within(t, "the read of a preloaded object", r.Measured.Load.Reads.Max, 10*time.Millisecond, 0.1)
}

func TestTraceThatIsNotReplayedFails(t *testing.T) {
	t.Parallel()
	o := experimentOptions(t, `
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 1, trace: t}
steps: [{do: kill, on: clients, for: 2s}]
seconds: 3
`)
	o.Open = func(string) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader("1,write,a,1")), nil }
	if r := Run(o); r.OK || r.Violations[0].What != "the trace was not replayed" {
		t.Errorf("got %v", r.Violations)
	}
}

// TestLargeObjectIsOneRequest replays 40 MB through a card of 100 MB/s, after a slower request in the warm-up.
func TestLargeObjectIsOneRequest(t *testing.T) {
	t.Parallel()
	o := experimentOptions(t, `
cluster: {mons: 1, osds: 3, size: 1, min_size: 1}
hardware: {disk: nvme, nic: 100MB/s}
workload: {writers: 1, trace: t, speedup: 10, warmup: 1s}
`)
	o.Open = func(string) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader("0 REST.PUT.OBJECT cold 80000000\n10000 REST.PUT.OBJECT a 40000000\n" +
			"15000 REST.HEAD.OBJECT a\n16000 REST.GET.OBJECT a\n25000 REST.DELETE.OBJECT a\n")), nil
	}
	r := Run(o)
	l := r.Measured.Load
	if !r.OK || l.Writes.Count != 2 || l.Reads.Count != 2 || l.Failed+l.Unfinished > 0 || l.Duration != 2*time.Second || r.Counts.Done < 20+10+1+10+10 {
		t.Fatalf("%v, %+v, %+v", r.Violations, l, r.Counts)
	}
	within(t, "the write", l.Writes.Max, 400*time.Millisecond, 0.15)
	within(t, "the read", l.Reads.Max, 400*time.Millisecond, 0.15)
}

func TestKilledClientsRequestsFail(t *testing.T) {
	t.Parallel()
	m := experiment(t, smallStudy+`workload: {size: 4KiB, writers: 2}
steps: [{do: pause, on: all osds, for: 1s}, {after: 500ms, do: kill, on: clients, for: 1s}]
seconds: 2`)
	if m.Load.Failed != 2 {
		t.Errorf("got %+v", m.Load)
	}
}

func TestOpenLoopShowsAStall(t *testing.T) {
	t.Parallel()
	m := experiment(t, smallStudy+"workload: {size: 4KiB, reads: 100 %, arrivals: 50/s}\nsteps: [{at: 1s, do: pause, on: all osds, for: 1s}]\nseconds: 3")
	if reads := m.Load.Reads; reads.P99 < 900*time.Millisecond || reads.P50 > 500*time.Millisecond || m.Unavailable < 900*time.Millisecond {
		t.Errorf("a pause of a second gives %+v, and %v without service", reads, m.Unavailable)
	}
}

func TestCacheServesReads(t *testing.T) {
	t.Parallel()
	m := experiment(t, `
cluster: {mons: 1, osds: 3, pg_num: 4}
hardware: {disk: hdd, cache: 1GiB, shared: true}
workload: {size: 64KiB, objects: 10, reads: 100 %, arrivals: 100/s}
seconds: 2
`)
	if reads := m.Load.Reads; reads.P50 > time.Millisecond || reads.Max < 8*time.Millisecond || m.Resources[0].Name != "shared disk" {
		t.Errorf("%+v, %v; only the first read of each object should need the disk", reads, m.Resources)
	}
}

// TestOverloadInventsNoFailure offers four times what the network cards can carry.
func TestOverloadInventsNoFailure(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates an overload, and its end")
	o := experimentOptions(t, `
cluster: {mons: 1, osds: 3, pg_num: 8}
hardware: {nic: 100Mbit/s}
workload: {size: 4MiB, reads: 0 %, arrivals: 12/s}
seconds: 20
`)
	o.Quiet = false
	r := Run(o)
	if !r.OK || r.MarkedDown != nil || r.Measured.Load.Unfinished == 0 || r.Measured.Resources[0].Busy < 850 {
		t.Errorf("%v; marked down: %v; %+v, %v", r.Violations, r.MarkedDown, r.Measured.Load, r.Measured.Resources)
	}
}

// TestScrubReadsPreloadedShards checks that a deep scrub takes the disks' time, and finds the parity correct.
func TestScrubReadsPreloadedShards(t *testing.T) {
	t.Parallel()
	m := experiment(t, `
cluster: {mons: 1, osds: 5, k: 3, pg_num: 1}
hardware: {disk: {read: 1MB/s, write: 1GB/s}}
data: {objects: 6, size: 500000}
workload: {rate: 0}
steps:
  - {do: scrub, on: all pgs, deep: true}
  - {after: 3s, do: check, that: pg 1.0 not inconsistent}
seconds: 4
`)
	within(t, "reading the shards", m.Duration*time.Duration(m.Resources[0].Busy)/1000, time.Second, 0.05)
}

func TestLoadFindsALostObject(t *testing.T) {
	t.Parallel()
	r := NewRunning(experimentOptions(t, smallStudy+"workload: {rate: 0}\nseconds: 1"))
	r.begin()
	r.runFaults()
	for _, n := range r.c.actingNodes(r.c.pgOf("obj.7")) {
		var txn store.Txn
		txn.Remove(r.c.keyOf("obj.7"))
		_ = n.Store().Submit(&txn, func(error) {})
		n.Store().Commit(1)
	}
	if v := r.conclude().Violations; len(v) != 1 || v[0].What != writeIsGone || v[0].Kind != WrongData ||
		!strings.Contains(v[0].Text, "obj.7") {
		t.Errorf("got the violations %v", v)
	}
}

func TestObjectsWithTooFewShardsAreLost(t *testing.T) {
	t.Parallel()
	for osds, want := range map[string]int{"[0, 1]": 0, "[0, 1, 2]": 5} {
		o := experimentOptions(t, `
cluster: {mons: 1, osds: 4, k: 2, size: 4, pg_num: 1}
data: {objects: 5, size: 16KiB}
workload: {rate: 0}
seconds: 2
steps: [{at: 1s, do: lose, osd: `+osds+`}]`)
		o.Scenario.Heal = 1
		if r := Run(o); !r.OK || len(r.Lost) != want {
			t.Errorf("without OSDs %s: lost %+v, violations %v", osds, r.Lost, r.Violations)
		}
	}
}

func TestExperimentsThatCannotRun(t *testing.T) {
	t.Parallel()
	for yaml, want := range map[string]string{
		"data: {objects: 1000000000}":                  "of memory, but only 4.0 GiB",
		"workload: {zipf: 1, objects: 1000000000}":     "of memory",
		"hardware: lab.yaml":                           "files cannot be read",
		"workload: {trace: t.csv}":                     "files cannot be read",
		"{data: {objects: 1}, faults: [{kind: snap}]}": "cannot be combined with data",
	} {
		s, err := scenario.Parse("bad", []byte(yaml))
		if err != nil {
			t.Fatal(err)
		}
		if err := (&Options{Scenario: s, Memory: 4 << 30}).Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", yaml, err, want)
		}
	}
}

// TestExperimentsSurviveFaults injects every kind of random fault into runs with hardware and a load.
func TestExperimentsSurviveFaults(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates every kind of fault")
	var kinds []string
	for _, k := range scenario.Kinds {
		if !k.OnlyOnRequest && !slices.Contains(valueFaults, scenario.KindLabel(k.Name)) {
			kinds = append(kinds, k.Name)
		}
	}
	for i, some := range slices.Collect(slices.Chunk(kinds, 5)) {
		o := experimentOptions(t, fmt.Sprintf(`
cluster: {osds: 5, pg_num: 4, k: %d}
hardware: {disk: hdd, nic: 1Gbit/s, cache: 1MiB}
data: {objects: 20, size: 100KiB}
workload: {size: {4KiB: 1, 100KiB: 1}}
seconds: 8
`, i%2*2))
		o.Seed, o.Faults = uint64(i), some
		if r := Run(o); !r.OK {
			t.Errorf("%v: %+v", some, r.Violations[0])
		}
	}
}
