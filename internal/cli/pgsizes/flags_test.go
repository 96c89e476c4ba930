package pgsizes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/core/balance"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
)

// report is sample "ceph report" output with three pools: a replicated pool with 3 PGs, an erasure-coded pool with k=4,
// and an erasure-coded pool whose profile is missing.
const report = `report 12345
{"osdmap": {"osds": [], "erasure_code_profiles": {"wide": {"k": "4", "m": "2"}}, "pools": [
  {"pool": 1, "pool_name": "rep", "type": 1, "size": 3, "pg_num": 3, "pg_placement_num": 3, "flags": 1, "crush_rule": 0},
  {"pool": 2, "pool_name": "ec", "type": 3, "size": 6, "pg_num": 1, "pg_placement_num": 1, "flags": 1, "crush_rule": 0,
   "erasure_code_profile": "wide"},
  {"pool": 3, "pool_name": "odd", "type": 3, "size": 6, "pg_num": 1, "pg_placement_num": 1, "flags": 1, "crush_rule": 0}]},
 "pool_stats": [{"poolid": 1, "stat_sum": {"num_bytes": 400}}, {"poolid": 2, "stat_sum": {"num_bytes": 80}},
  {"poolid": 3, "stat_sum": {"num_bytes": 60}}]}`

const pgDump = `{"pg_map": {"pg_stats": [{"pgid": "1.0", "stat_sum": {"num_bytes": 7}}, {"pgid": "2.0", "stat_sum": {"num_bytes": 20}}],
 "osd_stats": [{"osd": 4, "kb": 10, "kb_used": 3}, {"osd": 5, "kb": 0, "kb_used": 0}]}}`

func TestSourcesOfSizes(t *testing.T) {
	t.Parallel()
	m, _, err := osdmap.ParseDump([]byte(report), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		flags   Flags
		sizes   []uint64 // expected sizes of PGs 1.0, 1.1, 1.2, 2.0 and 3.0
		unknown []string
		disks   map[osdmap.OSDID]balance.Disk
	}{
		{Flags{}, []uint64{100, 200, 100, 20, 0}, []string{"odd"}, nil},
		{Flags{pools: []string{"rep=40"}, shards: []string{"ec=2", "odd=3"}}, []uint64{10, 20, 10, 40, 20}, nil, nil},
		{Flags{pgDump: "-"}, []uint64{7, 200, 100, 5, 0}, []string{"odd"}, map[osdmap.OSDID]balance.Disk{4: {Size: 10 << 10, Used: 3 << 10}}},
	} {
		s, err := c.flags.read(&app.App{Stdin: strings.NewReader(pgDump)}, m, []byte(report))
		if err != nil {
			t.Fatal(err)
		}
		var sizes []uint64
		for p := range m.Pools() {
			for seed := range p.PGNum {
				sizes = append(sizes, s.Of(osdmap.PGID{Pool: p.ID, Seed: seed}))
			}
		}
		if !slices.Equal(sizes, c.sizes) || !slices.Equal(s.Unknown, c.unknown) || !maps.Equal(s.Disks, c.disks) ||
			s.Averaged != (c.flags.pgDump == "") {
			t.Errorf("%+v: sizes %v, %+v", c.flags, sizes, s)
		}
	}
}

func FuzzDumps(f *testing.F) {
	f.Add([]byte(report))
	f.Add([]byte(pgDump))
	f.Add([]byte(`{"pool_stats": [], "full_ratio": 7, "osd_sum": {"kb": "NaN"}, "osd_metadata": [{"id": 0}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if sizes, err := parsePGDump(text); (err == nil) == (len(sizes) == 0) {
			t.Errorf("%d sizes, error %v", len(sizes), err)
		}
		disks, _ := parseDisks(text)
		for id, d := range disks {
			if d.Size == 0 {
				t.Errorf("%v has no capacity", id)
			}
		}
		parsePoolSizes(text)
		parseDataShards(text)
		if sums, _ := parseTotals(osdmap.DefaultRatios(), text); !(sums.size >= 0) || sums.ratios.Full > osdmap.Whole {
			t.Errorf("%+v", sums)
		}
	})
}

func TestBareWords(t *testing.T) {
	t.Parallel()
	m, _, err := osdmap.ParseDump([]byte(report), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ old, edited, want string }{
		{`"kb": 10`, `"kb": 10, "commit_latency_ms": -nan(ind)`, "<nil>"},
		{`"kb": 10`, `"kb": inf`, "kb: inf: expected a whole number"},
		{`"num_bytes": 7`, `"num_bytes": -nan`, "pg 1.0: stat_sum.num_bytes: -nan: expected a whole number"},
		{`"num_bytes": 400`, `"num_bytes": nan`, "num_bytes: nan: expected a whole number"},
	} {
		edit := strings.NewReplacer(c.old, c.edited).Replace
		_, err := (&Flags{pgDump: "-"}).read(&app.App{Stdin: strings.NewReader(edit(pgDump))}, m, []byte(edit(report)))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v; want %s", c.edited, err, c.want)
		}
	}
}
