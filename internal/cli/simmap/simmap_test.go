package simmap

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/hardware"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/placement"
)

// small starts a scenario on the map in testdata. It leaves the key map open.
const small = `cluster: {mons: 1}
workload: {size: 4KiB, arrivals: 10/s}
map: {osdmap: osdmap.json, crush: crush.txt, bytes: [rbd=48G, index=16G, archive=32G], scale: 200`

func load(text string) (*scenario.Scenario, error) {
	s, err := scenario.Parse("f", []byte(text))
	if err == nil {
		err = s.ReadFiles("testdata", os.ReadFile)
	}
	if err == nil {
		err = Load(s)
	}
	return s, err
}

func mustLoad(t *testing.T, text string) *scenario.Scenario {
	t.Helper()
	s, err := load(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func run(t *testing.T, text string) (sim.Options, *sim.Report) {
	t.Helper()
	o := sim.Options{Seed: 1, Scenario: mustLoad(t, text), Quiet: true}
	if err := o.Validate(); err != nil {
		t.Fatal(err)
	}
	r := sim.Run(o)
	if !r.OK || r.Measured.Unfinished() != "" {
		t.Fatalf("%+v, %+v", r.Violations, r.Story)
	}
	return o, r
}

// TestChanges makes each kind of change. The cluster must end where whatif says, and copy no more than that takes.
func TestChanges(t *testing.T) {
	t.Parallel()
	for _, plan := range []string{
		"osd add 3 4 hdd host=fir rack=west; osd add 12 4 hdd host=oak rack=east; osd add 13 1 ssd host=oak",
		"osd out 0",
		"osd remove elm",
		"osd reweight 5 0.3; crush weight osd.2 8",
		"osd drain 7", // the target of the upmaps
		"crush move birch rack=west; osd down 1; osd out 1",
		"pool set rbd rule fast; pool set index size 4",
		"pool set rbd pg_num 16",
	} {
		t.Run(plan, func(t *testing.T) {
			t.Parallel()
			_, r := run(t, fmt.Sprintf("%s}\nsteps: [{at: 1s, do: change, to: %q}]", small, plan))
			m := r.Measured.Map
			isSame := m.Differs == 0 && m.Moved.PGs == m.WhatIf.PGs && m.Moved.Copies == m.WhatIf.Copies
			if !isSame || m.Moved.PGs == 0 || m.FullSeconds == nil {
				t.Errorf("%+v, but whatif has %+v", m, m.WhatIf)
			}
			// Ceph also copies the shards that only change their position, and clients add a little.
			copied, want := r.Measured.RecoveredBytes*uint64(m.Scale), m.WhatIf.Bytes
			least := want * uint64(m.Rebuilt) / uint64(m.WhatIf.Copies) * 3 / 4
			if copied < least || copied > want*5/4 {
				t.Errorf("copied %d bytes at full size, but whatif has %d", copied, want)
			}
		})
	}
}

// TestOtherSteps names a host and a PG as the map does, and undoes a step with a change.
func TestOtherSteps(t *testing.T) {
	t.Parallel()
	_, r := run(t, small+`}
steps:
  - {at: 1s, do: kill, host: ash, for: 3s}
  - {when: pg 7.1 clean, do: out, osd: 5}
  - {after: 5s, do: change, to: osd in 5}
  - {when: clean, do: change, to: osd out 0}
  - {do: out, osd: 8}`)
	m := r.Measured.Map
	if m.Differs == 0 || m.Differs > 4 || !strings.Contains(moved([]*measure.Result{r.Measured}), "elsewhere") {
		t.Errorf("only the PGs of index on osd.8 should differ: %+v", m)
	}
	if mark := r.Measured.Marks[0].Text; !strings.HasPrefix(mark, "kill osd.0, osd.1 ") {
		t.Errorf("the first step is %q", mark)
	}
}

// TestWorkloadsUseTheirPools reads in one pool and writes in another. The checkers would notice a missing object.
func TestWorkloadsUseTheirPools(t *testing.T) {
	t.Parallel()
	text := strings.Replace(small, "workload: {size: 4KiB, arrivals: 10/s}", `seconds: 2
workloads: [{pool: archive, reads: 100 %, arrivals: 20/s}, {pool: index, reads: 0 %, size: 4KiB, arrivals: 20/s}]`, 1)
	o, r := run(t, text+"}")
	if parts := o.Scenario.ByWorkload(); parts[0].Data.Objects != 41 || parts[1].Data.Objects != 20 {
		t.Errorf("objects: %d and %d", parts[0].Data.Objects, parts[1].Data.Objects)
	}
	if load := r.Measured.Load; load.Reads.Count == 0 || load.Writes.Count == 0 || load.Failed > 0 {
		t.Errorf("%+v", load)
	}
}

// TestTwoScales checks that the estimates agree if the PGs have enough data, and that the result warns otherwise.
func TestTwoScales(t *testing.T) {
	t.Parallel()
	for scale, unreliable := range map[string]bool{"12": false, "20000, object_size: 16KiB": true} {
		o, r := run(t,
			strings.Replace(small, "200", scale, 1)+", pools: [rbd]}\nsteps: [{at: 1s, do: change, to: osd out 7}]")
		CheckScale(o, r)
		text := Explain(r.Measured)[0].Text
		t.Log(text)
		if !r.OK || !strings.Contains(text, "gives") || strings.Contains(text, "UNRELIABLE") != unreliable {
			t.Errorf("scale %s: %s; %+v", scale, text, r.Violations)
		}
	}
}

func TestFullSizeText(t *testing.T) {
	t.Parallel()
	checked := func(seconds int64) *measure.Map {
		return &measure.Map{Scale: 10, FullSeconds: new(int64(100)),
			Check: &measure.ScaleCheck{Scale: 40, FullSeconds: &seconds}}
	}
	for want, r := range map[string]measure.Result{
		"about 100 s; scale 1:40 gives 2 min 5 s (+25 %)": {Map: checked(125)},
		"UNRELIABLE: scale 1:40 gives 2 min 6 s (+26 %)":  {Map: checked(126)},
		"UNRELIABLE: scale 1:40 gives 74 s (-26 %)":       {Map: checked(74)},
		"NOT CHECKED":        {Map: &measure.Map{Scale: 10, FullSeconds: new(int64(100))}},
		"no data was copied": {Map: &measure.Map{Scale: 10}},
		"the run ended":      {Map: &measure.Map{Scale: 10}, Recovery: new(time.Second), EndedUnclean: true},
	} {
		if got := fullSize([]*measure.Result{&r}); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCaveats(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"200", "{at: 1s, do: change, to: osd out 7}", ""},
		{"1000", "{at: 1s, do: change, to: osd out 7}", "TOO COARSE"},
		{"200", "{at: 1s, do: kill, host: ash, for: 5s}", "missed writes"},
	} {
		_, r := run(t, strings.Replace(small, "200", c[0], 1)+", pools: [rbd]}\nsteps: ["+c[1]+"]")
		got := caveat(r.Measured.Map)
		if !strings.Contains(got, c[2]) || (got == "") != (c[2] == "") {
			t.Errorf("%v: got %q", c, got)
		}
	}
}

// TestObjectsFollowPGSizes uses a PG dump in which each PG is larger than the one before.
func TestObjectsFollowPGSizes(t *testing.T) {
	t.Parallel()
	var stats []string
	for seed := range 12 {
		stats = append(stats, fmt.Sprintf(`{"pgid": "3.%x", "stat_sum": {"num_bytes": %d}}`, seed, seed*7<<20))
	}
	dump := filepath.Join(t.TempDir(), "pgs.json")
	if err := os.WriteFile(dump, []byte(`{"pg_stats": [`+strings.Join(stats, ",")+"]}"), 0o644); err != nil {
		t.Fatal(err)
	}
	c := mustLoad(t, fmt.Sprintf("map: {osdmap: osdmap.json, crush: crush.txt, pg_dump: %q, object_size: 1MiB}", dump)).Map.Cluster
	var counts [12]int
	for _, o := range c.Objects("o", 7) {
		pool := &c.Pools[o.Pool]
		counts[pool.PGOf(placement.Object{Name: o.Name}.Hash(pool)).Seed]++
	}
	if counts != [12]int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11} {
		t.Errorf("objects by PG: %v", counts)
	}
	notes := strings.Join(c.Notes, "\n")
	for _, want := range []string{"(noout)", "they are empty: index, archive", "autoscaler", "compression",
		"erasure code", "noout, are not set: 0", "their sites: archive", "pool index (noscrub)"} {
		if !strings.Contains(notes, want) {
			t.Errorf("no note with %q:\n%s", want, notes)
		}
	}
}

func TestHardware(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]map[int]string{
		"":                       {0: "hdd", 1: "ssd", 11: "nvme"},
		"hardware: {disk: nvme}": {0: "nvme", 1: "nvme"},
		"hardware: {overrides: [{class: ssd, disk: nvme}, {host: birch, disk: ssd}]}": {0: "hdd", 1: "nvme", 2: "ssd",
			4: "ssd"},
		"hardware: {overrides: [{rack: west, disk: nvme, uplink: 1Gbit/s}]}": {0: "hdd", 5: "nvme"},
	} {
		s := mustLoad(t, small+"}\nsteps: [{do: change, to: osd add 11 1 nvme host=ash}]\n"+text)
		for id, name := range want {
			disk, _ := hardware.Preset(name)
			host := s.HostOf(id)
			if s.Hardware.At(hardware.Place{OSD: id, Host: host, Rack: s.RackOf(host)}).Disk != disk {
				t.Errorf("%s: osd.%d has no %s", text, id, name)
			}
		}
	}
}

func TestRejected(t *testing.T) {
	t.Parallel()
	change := func(plan string) string { return fmt.Sprintf("%s}\nsteps: [{do: change, to: %q}]", small, plan) }
	for _, c := range [][2]string{
		{"map: {osdmap: osdmap.json}", "expected both osdmap and crush"},
		{"map: {osdmap: osdmap.json, crush: crush.txt}", "add --bytes"},
		{"map: {osdmap: osdmap.json, crush: crush.txt, bytes: rbd=1K}", "less than one object"},
		{"map: {osdmap: osdmap.json, crush: crush.txt, bytes: rbd=100P, scale: 1}", "expected a larger scale"},
		{"map: {osdmap: ., crush: crush.txt}", "regular file"},
		{"map: {scale: 3}", "osdmap is missing"},
		{"steps: [{do: change, to: osd out 1}]", "requires the key map"},
		{"hardware: {overrides: [{class: ssd, disk: nvme}]}", "requires the key map"},
		{small + ", pools: nothing}", "not in the osdmap"},
		{small + ", object_size: 8M}", "expected 4KiB to 4MiB"},
		{small + "}\ndata: {objects: 5}", "the map determines"},
		{small + "}\nfaults: [{kind: crash}]", "cannot be combined with a map"},
		{small + "}\nsteps: [{do: add, count: 1}]", "do: change"},
		{small + "}\nsteps: [{do: kill, osd: 3}]", "no such OSD"},
		{small + "}\nsteps: [{do: kill, host: oak}]", "no such bucket"},
		{small + "}\nsteps: [{do: scrub, on: pg 1.0}]", "no such PG"},
		{small + "}\nhardware: {overrides: [{class: tape, disk: hdd}]}", "no such class"},
		{change("osd explode 1"), "not understood"},
		{change("pool set index pg_num 8; osd out west"), "only a clean pool"},
		{change("osd remove 0; osd add 0 4 hdd host=ash"), "id of its own"},
		{change("pool set rbd pg_num 8"), "does not merge"},
	} {
		if _, err := load(c[0]); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: got %v, want %q", c[0], err, c[1])
		}
	}
	unread, err := scenario.Parse("f", []byte(small+"}"))
	if err != nil {
		t.Fatal(err)
	}
	if err := (&sim.Options{Scenario: unread}).Validate(); err == nil ||
		!strings.Contains(err.Error(), "cannot be read here") {
		t.Errorf("without its files: %v", err)
	}
}

// FuzzLoad varies the osdmap and the change. Whatever is accepted must have data.
func FuzzLoad(f *testing.F) {
	dump, err := os.ReadFile("testdata/osdmap.json")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(dump, "osd out 0")
	f.Add([]byte(strings.Replace(string(dump), `"pool": 4`, `"pool": 0`, 1)), "crush rm osd.1")
	f.Fuzz(func(t *testing.T, dump []byte, plan string) {
		file := filepath.Join(t.TempDir(), "osdmap.json")
		if err := os.WriteFile(file, dump, 0o644); err != nil {
			t.Fatal(err)
		}
		s := &scenario.Scenario{
			Map:   &scenario.Map{OSDMap: file, Crush: "testdata/crush.txt", Bytes: []string{"3=1T"}},
			Steps: []scenario.Step{{Do: "change", To: plan}},
		}
		s.Fill()
		if Load(s) == nil && s.Data.Objects == 0 {
			t.Error("no objects")
		}
	})
}
