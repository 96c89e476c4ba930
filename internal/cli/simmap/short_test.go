package simmap

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/cli/mapinput"
	"zeph/internal/sim"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/realmap"
	"zeph/pkg/placement"
)

// edited is like small, for a copy of the osdmap in which some texts are replaced. It leaves the key map open.
func edited(t *testing.T, oldAndNew ...string) string {
	t.Helper()
	dump, err := os.ReadFile("testdata/osdmap.json")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "osdmap.json")
	if err := os.WriteFile(file, []byte(strings.NewReplacer(oldAndNew...).Replace(string(dump))), 0o644); err != nil {
		t.Fatal(err)
	}
	return strings.Replace(small, "osdmap.json", fmt.Sprintf("%q", file), 1)
}

// down returns the edits that mark OSDs down but not out.
func down(ids ...int) (edits []string) {
	for _, id := range ids {
		edits = append(edits, fmt.Sprintf(`"osd": %d, "up": 1`, id), fmt.Sprintf(`"osd": %d, "up": 0`, id))
	}
	return edits
}

// summary lists the states of each pool, such as "index undersized, archive inactive".
func summary(short []measure.Shortfall) string {
	var all []string
	for _, s := range short {
		all = append(all, s.Pool+" "+s.State)
	}
	return strings.Join(slices.Compact(all), ", ")
}

// TestShortPGs runs maps with too few OSDs. The pool index has three replicas on SSDs, and archive is 2+1 on hard disks.
func TestShortPGs(t *testing.T) {
	t.Parallel()
	change := func(plan string) string { return fmt.Sprintf("{at: 1s, do: change, to: %q}", plan) }
	for _, c := range []struct {
		name, pools, steps string
		edits              []string
		start, end, says   string
	}{
		{name: "a rack is lost", pools: "index", steps: change("osd down west; osd out west"),
			end: "index undersized", says: "serving with 2 of 3 OSDs, because root default has 2 usable hosts for class ssd"},
		{name: "a rack is marked out", pools: "index", steps: change("osd out west"),
			end: "index remapped", says: "should no longer hold the data"},
		{name: "a host with an OSD that is down already", pools: "rbd", steps: change("osd down elm"),
			end: "rbd undersized", says: "osd.7 is down but still in"},
		{name: "steps wait for clean", pools: "index",
			steps: "{at: 1s, do: kill, rack: west}, {after: 4s, do: out, rack: west}, {when: clean, within: 1m, do: wait}",
			end:   "index undersized", says: "2 usable hosts"},
		{name: "the start is undersized", pools: "index", edits: down(1), steps: change("osd out 1"),
			start: "index undersized", says: "all PGs are clean"},
		{name: "the start is inactive", pools: "index", edits: append(down(1), `"size": 3, "min_size": 2`, `"size": 3, "min_size": 3`),
			steps: change("osd out 1"), start: "index inactive", says: "moving the data takes"},
		{name: "an erasure pool drops below min_size", pools: "archive", steps: change("pool set archive min_size 3; osd down ash"),
			end: "archive inactive", says: "requests were not served"},
		{name: "data is lost", pools: "rbd", steps: change("osd remove birch west"),
			end: "rbd unreadable, rbd undersized", says: "their data is lost"},
		{name: "too few shards are left", pools: "archive", steps: change("osd down east elm; osd out east elm"),
			end: "archive unreadable", says: "their data is lost"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			_, r := run(t, fmt.Sprintf("%s, pools: [%s]}\nsteps: [%s]", edited(t, c.edits...), c.pools, c.steps))
			m, text := r.Measured.Map, fmt.Sprint(Explain(r.Measured))
			if summary(m.ShortAtStart) != c.start || summary(m.ShortAtEnd) != c.end || !strings.Contains(text, c.says) {
				t.Errorf("from %q to %q: %s", summary(m.ShortAtStart), summary(m.ShortAtEnd), text)
			}
			mustCompare := m.Before != nil && c.start == ""
			if len(r.Unchecked) > 0 || (mustCompare && !strings.Contains(text, "before the change")) {
				t.Errorf("unchecked %v: %s", r.Unchecked, text)
			}
		})
	}
}

// TestShortIsNotHealthy checks that expectations and the step check still mean clean when they say so.
func TestShortIsNotHealthy(t *testing.T) {
	t.Parallel()
	r := sim.Run(sim.Options{Seed: 1, Quiet: true, Scenario: mustLoad(t, small+`, pools: [index]}
steps: [{at: 1s, do: change, to: osd remove west}, {after: 5s, do: check, that: clean}]
expect: [healthy within 1m]`)})
	if len(r.Violations) != 2 || r.Violations[0].What != "not as expected" || r.Violations[1].What != "not as expected" {
		t.Errorf("%+v", r.Violations)
	}
}

// TestPoolZero checks that the pool's PGs and upmaps move as they do with the id 0.
func TestPoolZero(t *testing.T) {
	t.Parallel()
	text := edited(t, `"pool": 3`, `"pool": 0`, `"pgid": "3.`, `"pgid": "0.`)
	o, r := run(t, text+", pools: [rbd]}\nsteps: [{at: 1s, do: change, to: osd down ash}]")
	in, err := newInput(o.Scenario.Map)
	if err != nil {
		t.Fatal(err)
	}
	m, err := mapinput.ReadMaps(&in.app, &in.cmd, &in.maps)
	if err == nil {
		m, _, err = realmap.Baseline(m)
	}
	if err != nil {
		t.Fatal(err)
	}
	source, err := placement.NewTable(m)
	if err != nil {
		t.Fatal(err)
	}
	c := o.Scenario.Map.Cluster
	var onAsh []string
	for seed, want := range source.Pool(0) {
		if got := c.Stages[0].Pool(c.Pools[0].ID)[seed]; !slices.Equal(got.Up, want.Up) {
			t.Errorf("pg 0.%x is on %v instead of %v", seed, got.Up, want.Up)
		}
		if slices.Contains(want.Up, 0) {
			onAsh = append(onAsh, fmt.Sprintf("0.%x", seed))
		}
	}
	if short := r.Measured.Map.ShortAtEnd; len(short) != 1 || !slices.Equal(short[0].PGs, onAsh) {
		t.Errorf("%+v, but ash has %v", short, onAsh)
	}
}

func TestObjectSizes(t *testing.T) {
	t.Parallel()
	dump := func(key string, list ...map[string]any) string {
		text, _ := json.Marshal(map[string]any{key: list})
		file := filepath.Join(t.TempDir(), "dump.json")
		if err := os.WriteFile(file, text, 0o644); err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf(", pg_dump: %q", file)
	}
	report := edited(t, `"osds": [`, `"pool_stats": [
		{"poolid": 3, "stat_sum": {"num_bytes": 7168000, "num_objects": 100}},
		{"poolid": 4, "stat_sum": {"num_bytes": 3000, "num_objects": 10}},
		{"poolid": 7, "stat_sum": {"num_bytes": 99000000, "num_objects": 1}}], "osds": [`)
	report = strings.Replace(report, ", scale: 200", "", 1)
	ceph := dump("pg_stats", map[string]any{"pgid": "3.0", "stat_sum": map[string]int{"num_bytes": 9e8, "num_objects": 9e4}})
	zeph := dump("pgs", map[string]any{"pg": "3.0", "bytes": 9e8, "objects": 3e4})
	for _, c := range []struct {
		text, note string
		want       [3]int
	}{
		{small, "assumed for the pools whose number of objects is unknown: rbd, index, archive", [3]int{4 << 20, 4 << 20, 4 << 20}},
		{report, "chunks of 4 MiB: archive", [3]int{70 << 10, 300, 4 << 20}},
		{report + ", object_size: 8KiB", "", [3]int{8 << 10, 8 << 10, 8 << 10}},
		{small + ceph, "unknown: index, archive", [3]int{10_000, 4 << 20, 4 << 20}},
		{report + zeph, "", [3]int{30_000, 300, 4 << 20}},
	} {
		m := mustLoad(t, c.text+"}").Map
		got := [3]int{m.Cluster.ObjectSize(0), m.Cluster.ObjectSize(1), m.Cluster.ObjectSize(2)}
		if notes := strings.Join(m.Cluster.Notes, "\n"); got != c.want || !strings.Contains(notes, c.note) {
			t.Errorf("%s: sizes %v, and notes:\n%s", c.text, got, notes)
		}
	}
	// The run copies objects of those sizes.
	report = strings.Replace(report, "bytes: [rbd=48G, index=16G, archive=32G]", "pools: [rbd, index]", 1)
	_, r := run(t, report+"}\nsteps: [{at: 1s, do: change, to: osd out elm}]")
	const want = "100 objects of 70 KiB in rbd, 10 objects of 300 B in index"
	copied, m := r.Measured.RecoveredBytes, r.Measured.Map
	if text := scaleText(m); !strings.Contains(text, want) || copied < m.WhatIf.Bytes*3/4 || copied > m.WhatIf.Bytes*5/4 {
		t.Errorf("%s; copied %d bytes instead of %d", text, copied, m.WhatIf.Bytes)
	}
}

// TestMemoryAdvice follows each way that the error offers.
func TestMemoryAdvice(t *testing.T) {
	t.Parallel()
	validate := func(keys string) error {
		text := strings.NewReplacer("scale: 200", keys, "48G", "480G", "32G", "320G").Replace(small)
		return (&sim.Options{Scenario: mustLoad(t, text+"}"), Memory: 1 << 30}).Validate()
	}
	text := fmt.Sprint(validate("scale: 1"))
	advice := regexp.MustCompile(`needs about .* --scale (\d+) .* --pool (\w+) --scale (\d+) `).FindStringSubmatch(text)
	if advice == nil {
		t.Fatal(text)
	}
	for _, keys := range []string{"scale: " + advice[1], fmt.Sprintf("pools: %s, scale: %s", advice[2], advice[3])} {
		if err := validate(keys); err != nil {
			t.Errorf("%s: %v", keys, err)
		}
	}
}
