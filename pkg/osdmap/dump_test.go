package osdmap

import (
	"bytes"
	"compress/gzip"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/testenv"
	"zeph/pkg/crush"
)

func readTestdata(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasSuffix(name, ".gz") {
		return b
	}
	z, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		t.Fatal(err)
	}
	if b, err = io.ReadAll(z); err != nil {
		t.Fatal(err)
	}
	return b
}

// TestParseDumpReadsSimpleMap reads a map from osdmaptool --createsimple. It has a max_osd and a pool, but no OSDs.
func TestParseDumpReadsSimpleMap(t *testing.T) {
	t.Parallel()
	m, warnings, err := ParseDump(readTestdata(t, "osdmap-simple.json.gz"), nil)
	if err != nil || len(warnings) != 0 {
		t.Fatalf("%v, warnings %q", err, warnings)
	}
	created := time.Date(2026, 11, 22, 6, 51, 15, 587_000_000, time.UTC)
	if m.Epoch() != 1 || m.MaxOSD() != 10 || m.Exists(0) || !m.FSID().IsZero() || m.PoolMax() != 1 || m.Created() != UnixMilli(created.UnixMilli()) {
		t.Errorf("read %+v", m)
	}
	want := Pool{
		ID: 1, Name: "rbd", Type: Replicated, Size: 3, MinSize: 2, PGNum: 160, PGPNum: 160,
		Flags: PoolHashPSPool, ObjectHash: HashRJenkins, Application: "rbd",
	}
	if p, ok := m.PoolNamed("rbd"); !ok || p != want {
		t.Errorf("the pool is %+v\nwant %+v", p, want)
	}
	if _, _, err := ParseDump(readTestdata(t, "osdmap-simple.json.gz"), testCrush(5, 2)); err != nil {
		t.Errorf("with a crush map: %v", err)
	}
}

// TestParseDumpReadsUpmaps reads a map created by osdmaptool with --upmap, --mark-up-in and --mark-out.
func TestParseDumpReadsUpmaps(t *testing.T) {
	t.Parallel()
	m, warnings, err := ParseDump(readTestdata(t, "osdmap-upmap.json.gz"), testCrush(4, 4))
	if err != nil || len(warnings) != 0 {
		t.Fatalf("%v, warnings %q", err, warnings)
	}
	want := map[PGID][]UpmapItem{
		{1, 0x0}: {{13, 14}}, {1, 0x1d}: {{13, 14}}, {1, 0x20}: {{1, 3}},
		{1, 0x37}: {{1, 0}}, {1, 0x69}: {{1, 0}}, {1, 0x76}: {{10, 9}},
	}
	if got := maps.Collect(m.AllUpmapItems()); !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("upmap items are %v\nwant %v", got, want)
	}
	for id, o := range m.OSDs() {
		if in := id != 7; !o.Up || m.IsIn(id) != in {
			t.Errorf("%v is %+v", id, o)
		}
	}
	if len(m.osds) != 16 {
		t.Errorf("%d osds", len(m.osds))
	}
}

// TestParseDumpReadsRealCluster reads a map from a real Ceph cluster, which uses features that Zeph does not support
// and states that Zeph does not allow. Everything that affects placement must be either parsed or mentioned in a
// warning.
func TestParseDumpReadsRealCluster(t *testing.T) {
	t.Parallel()
	m, warnings, err := ParseDump(readTestdata(t, "dump-cluster.json"), testCrush(3, 2))
	if err != nil {
		t.Fatal(err)
	}
	if m.Epoch() != 81245 || m.FSID().String() != "6a1c2a3e-0b1f-4d2c-9f7e-5d0f3c9b7a11" || m.PoolMax() != 12 || m.MaxOSD() != 6 ||
		m.Created() != UnixMilli(time.Date(2019, 2, 28, 23, 59, 59, 250e6, time.UTC).UnixMilli()) ||
		m.Modified() != UnixMilli(time.Date(2024, 2, 29, 12, 0, 0, 0, time.UTC).UnixMilli()) ||
		m.Flags() != FlagNoOut|FlagNoRebalance|FlagFull || m.Ratios() != DefaultRatios() {
		t.Errorf("read %+v", m)
	}
	for id, want := range map[OSDID]OSD{
		0: {Up: true, Weight: 0x8001, PrimaryAffinity: 0x4000, UpFrom: 80000, UpThru: 81240, DownAt: 79990,
			Store: UUID{0x11, 0x11, 0x11, 0x11, 0x22, 0x22, 0x33, 0x33, 0x44, 0x44, 0x55, 0x55, 0x55, 0x55, 0x55, 0x55},
			Addrs: []Addr{{"cluster.v2", "10.1.0.1:6802"}, {"public.v1", "10.0.0.1:6801"}, {"public.v2", "10.0.0.1:6800"}}},
		1: {Destroyed: true, OldWeight: 62259, PrimaryAffinity: crush.One, UpFrom: 5, UpThru: 6, DownAt: 7, LostAt: 8,
			Addrs: []Addr{{"public", "10.0.0.2:6800"}}},
		4: {Up: true, PrimaryAffinity: crush.One, Store: UUID{15: 4}, UpFrom: 9, UpThru: 9},
	} {
		if got, ok := m.OSD(id); !ok || encodedOSD(got) != encodedOSD(want) || !slices.Equal(got.Addrs, want.Addrs) {
			t.Errorf("%v is %+v\nwant %+v", id, got, want)
		}
	}
	want := Pool{
		ID: 3, Name: "rbd", Type: Replicated, Size: 3, PGNum: 160, PGPNum: 128, Flags: PoolHashPSPool,
		ObjectHash: HashRJenkins, Quota: Quota{1 << 40, 1_000_000}, Application: "rbd", LastChange: 81000,
	}
	if p, _ := m.Pool(3); p != want {
		t.Errorf("pool 3 is %+v\nwant %+v", p, want)
	}
	upmap, _ := m.Upmap(PGID{3, 0x1f})
	items, _ := m.UpmapItems(PGID{3, 0x9f})
	temp, _ := m.PGTemp(PGID{3, 5})
	holes, _ := m.PGTemp(PGID{5, 7})
	primary, _ := m.PrimaryTemp(PGID{3, 5})
	if !slices.Equal(upmap, []OSDID{0, 4, 5}) || !slices.Equal(items, []UpmapItem{{0, 4}, {1, 77}}) ||
		!slices.Equal(temp, []OSDID{99, 0, 4}) || !slices.Equal(holes, []OSDID{0, NoOSD, 4}) || primary != 4 {
		t.Errorf("upmap %v, items %v, pg_temp %v and %v, primary_temp %v", upmap, items, temp, holes, primary)
	}
	wantWarnings := []string{
		`pools with a cache tier: 1: not supported: clients of Ceph look for objects in the tier first`,
	}
	slices.Sort(wantWarnings)
	slices.Sort(warnings)
	if !slices.Equal(warnings, wantWarnings) {
		t.Errorf("warnings are\n%s\nwant\n%s", strings.Join(warnings, "\n"), strings.Join(wantWarnings, "\n"))
	}
	if _, err := DecodeMap([]byte(encoded(t, m))); err != nil {
		t.Errorf("does not read back: %v", err)
	}
	next(t, m, func(c *Change) { c.OSDs[0] = OSDChange{Down: true} }) // a Change can be applied to the parsed map
}

// TestParseDumpAcceptsVariants checks that fields which do not affect placement may be missing, empty or unknown. A
// feature that affects placement causes one warning, no matter how many pools or OSDs have it.
func TestParseDumpAcceptsVariants(t *testing.T) {
	t.Parallel()
	good := string(readTestdata(t, "dump-small.json"))
	for _, tt := range []struct {
		name    string
		edits   []string // pairs of old text and its replacement
		warning string
	}{
		{name: "as it is"},
		{name: "Ceph 18 prints inf", edits: []string{`"last_change": "1"`, `"read_balance": {"score_acting": inf, "score_stable": -nan}`}},
		{name: "IPv4 and IPv6", edits: []string{`{"type": "v1", "addr": "10.0.0.1:6801"`, `{"type": "v2", "addr": "[fd00::1]:6800"`}},
		{name: "Jewel", edits: []string{`"crush_rule"`, `"crush_ruleset"`, `"full_ratio": 0.95,`, ``, `"nearfull_ratio": 0.85,`, ``, `"backfillfull_ratio": 0.9,`, ``}},
		{name: "Firefly", edits: []string{`"weight": 1`, `"weight": "1.000000"`, `"up": 1`, `"up": "1"`, `"pg_num": 8`, `"pg_num": "8"`}},
		{name: "spreadsheet", edits: []string{`"epoch": 9`, `"epoch": 9.0`, `"osd": 1`, `"osd": 1.0`}},
		{name: "states", edits: []string{`"exists", "up"`, `"exists", "up", "nearfull", "noout", "newer"`}},
		{name: "removed id", edits: []string{`00000000-0000-0000-0000-0000000000ff`, `xxx`}, warning: `fsid: "xxx" is not a uuid, and is ignored`},
		{name: "removed uuids and addresses", edits: []string{`00000000-0000-0000-0000-000000000001`, `x`, `10.0.0.1:6800`, `x x`}},
		{name: "removed names", edits: []string{`"pool_name": "q"`, `"pool_name": "p"`}, warning: "pools without a unique name: 1: select them by id"},
		{name: "every cluster", edits: []string{`"last_change": "1"`, `"options": {"pg_num_min": 1}, "application_metadata": {"cephfs": {"data": "fs"}, "rbd": {}}`,
			`"pools"`, `"blocklist": {"10.0.0.1:0/1": "2025-01-01T00:00:00.000000+0000"}, "pools"`}},
		{name: "Ceph 20", edits: []string{`"last_change": "1"`, `"nonprimary_shards": "{}"`, `"pools"`, `"min_compat_client": "tentacle", "pools"`}},
		{name: "a newer release", edits: []string{`"pools"`, `"min_compat_client": "zebra", "pools"`}, warning: "min_compat_client: clients older than zebra compute different mappings"},
		{name: "no epoch, no max_osd, nulls", edits: []string{`"epoch": 9,`, ``, `"max_osd": 2`, `"created": null`, `"flags": "sortbitwise"`, `"flags": null`}},
	} {
		old := good
		for i := 0; i < len(tt.edits); i += 2 {
			edited := strings.ReplaceAll(old, tt.edits[i], tt.edits[i+1])
			if edited == old {
				t.Fatalf("%s: %s is not in the dump", tt.name, tt.edits[i])
			}
			old = edited
		}
		m, warnings, err := ParseDump([]byte(old), testCrush(1, 2))
		if err != nil {
			t.Errorf("%s: %v", tt.name, err)
			continue
		}
		if all := strings.Join(warnings, "\n"); !strings.HasPrefix(all, tt.warning) || len(warnings) > 1 || (tt.warning == "") != (all == "") {
			t.Errorf("%s: warnings %q, want %q", tt.name, warnings, tt.warning)
		}
		if p, _ := m.Pool(2); p.PGNum != 8 || p.Size != 2 || m.MaxOSD() != 2 || !m.IsUp(1) || !m.IsIn(1) {
			t.Errorf("%s: read %+v with pool %+v", tt.name, m, p)
		}
	}
}

// TestParseDumpPutsShardsInOrder reads a pool in which Ceph 20 prevents some shards from being primary. In pg_temp
// these shards are listed last.
func TestParseDumpPutsShardsInOrder(t *testing.T) {
	t.Parallel()
	dump := `{"max_osd": 5, "pools": [{"pool": 1, "pool_name": "ec", "type": 3, "size": 4, "pg_num": 2, "pg_placement_num": 2,
		"crush_rule": 0, "flags": 1, "nonprimary_shards": "{1,2}"}],
		"osds": [{"osd": 0, "up": 0, "weight": 1}, {"osd": 3, "up": 1, "weight": 1}],
		"pg_temp": [{"pgid": "1.0", "osds": [0, 3, 1, 2]}, {"pgid": "1.1", "osds": [4]}]}`
	m, _, err := ParseDump([]byte(dump), nil)
	if err != nil {
		t.Fatal(err)
	}
	temp, _ := m.PGTemp(PGID{1, 0})
	short, _ := m.PGTemp(PGID{1, 1})
	if primary, _ := m.PrimaryTemp(PGID{1, 0}); !slices.Equal(temp, []OSDID{0, 1, 2, 3}) || primary != 3 || !slices.Equal(short, []OSDID{4}) {
		t.Errorf("pg_temp %v and %v, primary %v", temp, short, primary)
	}
}

func TestParseDumpErrorsNamePath(t *testing.T) {
	t.Parallel()
	good := string(readTestdata(t, "dump-cluster.json"))
	for _, tt := range []struct{ old, new, want string }{
		{`"epoch": 81245,`, `"epoch": 81245`, "line 3:5: invalid JSON: expected a comma or the end"},
		{`"epoch": 81245`, `"epoch": -1`, `line 2:14: epoch: -1: expected a whole number from 0 to 4294967295`},
		{`"epoch": 81245`, `"epoch": 1e400`, `epoch: 1e400: expected`},
		{`"epoch": 81245`, `"epoch": 1, "epoch": 2`, `epoch: appears twice, with different values`},
		{`"max_osd": 6`, `"max_osd": 99999999`, "max_osd: "},
		{`"max_osd": 6`, `"max_osd": 4`, `osds[2].osd: 4: expected a whole number from 0 to 3`},
		{`"osds": [`, `"oldies": [`, `line 1:1: osds: is missing`},
		{`"osd": 4,`, `"osd": 0,`, "osds[2]: osd.0 appears twice"},
		{`"weight": 0.50001525878906`, `"weight": "x"`, `osds[0].weight: "x": expected a number from 0 to 1`},
		{`"weight": 0.50001525878906`, `"weight": 1.5`, `osds[0].weight: 1.5: expected a number from 0 to 1`},
		{`"weight": 0.50001525878906`, `"weight": -1`, `osds[0].weight: -1: expected a number from 0 to 1`},
		{`"weight": 0.50001525878906`, `"weight": nan`, `osds[0].weight: nan: expected a number from 0 to 1`},
		{`"type": 1,`, `"type": 2,`, "pool 3: type 2"},
		{`"size": 3,`, `"size": 0,`, "pool 3: size 0"},
		{`"pg_num": 160`, `"pg_num": 0`, "pool 3: pg_num 0"},
		{`"crush_rule": 0`, `"crush_rule": 5`, "pool 3: rule 5: unknown rule"},
		{`"crush_rule": 0`, `"crush_rule": null`, "pools[0].crush_rule: is missing"},
		{`"pools": [`, `"pools": [1,`, "pools[0]: 1: expected an object"},
		{`"osds": [0, 4, 5]`, `"osds": [0, "x"]`, `pg_upmap[0].osds: [0,"x"]: expected a list of osd ids`},
		{`"pgid": "3.5"`, `"pgid": "3-5"`, `pg_temp[0].pgid: pg "3-5"`},
		{`"pgid": "5.7"`, `"pgid": "3.5"`, `pg_temp[1]: pg 3.5 appears twice`},
		{`"osds": [99, 0, 4]`, `"osds": [-1]`, `pg_temp 3.5: osds [-1]`},
		{`"3.5", 4, "5.1", 0`, `"3.5", 4, "5.1"`, "primary_temp: 3 elements"},
		{`"from": 1, "to": 77`, `"from": 1`, "pg_upmap_items[0].mappings[1].to: is missing"},
	} {
		bad := strings.Replace(good, tt.old, tt.new, 1)
		if bad == good {
			t.Fatalf("%q is not in the dump", tt.old)
		}
		if m, _, err := ParseDump([]byte(bad), testCrush(3, 2)); m != nil || err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s instead of %s: %v\nwant in it: %s", tt.new, tt.old, err, tt.want)
		}
	}
}

// TestParseDumpReadsEveryWeightExactly checks that every possible weight is recovered exactly, although Ceph prints
// weights with limited precision.
func TestParseDumpReadsEveryWeightExactly(t *testing.T) {
	t.Parallel()
	for w := range crush.One + 1 {
		printed := strconv.FormatFloat(w.Float(), 'g', 6, 64) // fewer digits than Ceph prints
		read, err := strconv.ParseFloat(printed, 64)
		if got := roundTo(read, uint32(crush.One)); err != nil || got != uint32(w) {
			t.Fatalf("weight %d, printed as %s, is read as %d", w, printed, got)
		}
	}
}

func TestParseTime(t *testing.T) {
	t.Parallel()
	for day := time.Date(1970, 1, 1, 11, 22, 33, 444e6, time.UTC); day.Year() < 2110; day = day.AddDate(0, 0, 1) {
		for _, layout := range []string{"2006-01-02T15:04:05.000000+0000", "2006-01-02 15:04:05.000000"} {
			if got, ok := parseTime(day.Format(layout)); !ok || got != UnixMilli(day.UnixMilli()) {
				t.Fatalf("%s is %d, want %d", day.Format(layout), got, day.UnixMilli())
			}
		}
	}
	utc, _ := parseTime("2024-10-07T12:56:11.421751+0000")
	for _, offset := range []string{"T14:56:11.421751+0200", "T07:26:11.421751-05:30", "T12:56:11.421751Z", " 12:56:11.421751"} {
		if got, ok := parseTime("2024-10-07" + offset); !ok || got != utc {
			t.Errorf("%s is %d, want %d", offset, got, utc)
		}
	}
	for _, s := range []string{"", "yesterday", "2026-11-22T06:51:15.587580+01", "2026-11-22T06:51:15.587580+9900", "2026-13-01T00:00:00.000000"} {
		if got, ok := parseTime(s); ok {
			t.Errorf("%q was accepted, as %d", s, got)
		}
	}
}

func TestParseDumpReadsWhatOSDMapToolWrites(t *testing.T) {
	t.Parallel()
	tool := testenv.Program(t, "osdmaptool", "ceph-base")
	file := filepath.Join(t.TempDir(), "map")
	if out, err := exec.Command(tool, file, "--createsimple", "25", "--pg-bits", "3", "--pgp-bits", "2", "--with-default-pool").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	out, err := exec.Command(tool, file, "--mark-up-in", "--mark-out", "11", "--dump", "json").Output()
	if err != nil {
		t.Fatal(err)
	}
	m, warnings, err := ParseDump(out, nil)
	if err != nil || len(warnings) > 0 {
		t.Fatalf("%v, warnings %q", err, warnings)
	}
	if p, _ := m.Pool(1); p.PGNum != 200 || p.PGPNum != 100 || m.MaxOSD() != 25 || !m.IsUp(11) || !m.IsOut(11) || !m.IsIn(24) || m.Exists(25) {
		t.Errorf("read %+v with pool %+v", m, p)
	}
}

func FuzzParseDumpNeverPanics(f *testing.F) {
	f.Add(readTestdata(f, "osdmap-simple.json.gz"))
	f.Add(readTestdata(f, "dump-cluster.json"))
	f.Add(append([]byte("talk {\"score\": inf, \"osdmap\": "), append(readTestdata(f, "dump-small.json"), "} talk"...)...))
	f.Add([]byte(`{"epoch":1,"osds":[{"osd":1048575}],"max_osd":1048576}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, _, err := ParseDump(b, nil)
		if err != nil {
			return
		}
		if _, err := DecodeMap([]byte(encoded(t, m))); err != nil {
			t.Fatalf("does not read back: %v", err)
		}
	})
}

// TestParseDumpReadsZeph reads the JSON of "zeph osd dump", which has different keys and uses -1 for an empty position.
func TestParseDumpReadsZeph(t *testing.T) {
	t.Parallel()
	const good = `{"epoch": 41, "fsid": "7f3ac2d1-0000-4000-8000-000000000001", "created_ms": 5, "modified_ms": 7, "flags": ["noout"],
		"max_osd": 3, "pools": [{"id": 2, "name": "ec", "type": "erasure", "size": 3, "min_size": 2, "pg_num": 8, "pgp_num": 4, "rule": "r",
		"rule_id": 1, "flags": ["hashpspool", "noscrub"], "quota_bytes": 9, "read_lease_interval_ms": 800, "created_epoch": 3, "changed_epoch": 4}],
		"osds": [{"id": 0, "up": true, "reweight": 1, "primary_affinity": 1, "up_from": 5},
		{"id": 2, "up": false, "reweight": 0.500015, "primary_affinity": 0, "destroyed": true}],
		"pg_temp": [{"pg": "2.1", "osds": [2, -1, 0]}], "pg_upmap": [{"pg": "2.2", "osds": [0, 1, 2]}],
		"pg_upmap_items": [{"pg": "2.3", "moves": [{"from": 0, "to": 1}]}]}`
	m, warnings, err := ParseDump([]byte(good), nil)
	if err != nil || len(warnings) > 0 {
		t.Fatalf("%v, warnings %q", err, warnings)
	}
	wantPool := Pool{
		ID: 2, Name: "ec", Type: Erasure, Size: 3, MinSize: 2, PGNum: 8, PGPNum: 4, Rule: 1, Flags: PoolHashPSPool | PoolNoScrub,
		ObjectHash: HashRJenkins, Quota: Quota{MaxBytes: 9}, Created: 3, LastChange: 4, ReadLeaseMS: 800,
	}
	if p, _ := m.Pool(2); p != wantPool || m.Epoch() != 41 || m.Created() != 5 || m.Modified() != 7 || m.Flags() != FlagNoOut {
		t.Errorf("read %+v with pool %+v", m, p)
	}
	if o, _ := m.OSD(2); o.Up || !o.Destroyed || o.Weight != crush.One/2+1 || o.PrimaryAffinity != 0 || !m.IsUp(0) || m.Exists(1) {
		t.Errorf("osd.2 is %+v", o)
	}
	temp, _ := m.PGTemp(PGID{2, 1})
	upmap, _ := m.Upmap(PGID{2, 2})
	items, _ := m.UpmapItems(PGID{2, 3})
	if !slices.Equal(temp, []OSDID{2, NoOSD, 0}) || !slices.Equal(upmap, []OSDID{0, 1, 2}) || !slices.Equal(items, []UpmapItem{{0, 1}}) {
		t.Errorf("pg_temp %v, pg_upmap %v, pg_upmap_items %v", temp, upmap, items)
	}
	for _, tt := range []struct{ old, new, want string }{
		{`"up": true`, `"up": 1`, `osds[0].up: 1: expected true or false`},
		{`"erasure"`, `"mirror"`, `pools[0].type: "mirror": expected replicated or erasure`},
		{`["hashpspool", "noscrub"]`, `"hashpspool"`, `pools[0].flags: "hashpspool": expected a list`},
		{`"pgp_num": 4, `, ``, `pools[0].pgp_num: is missing`},
		{`"pg": "2.3"`, `"pg": 2`, `pg_upmap_items[0].pg: `},
	} {
		bad := strings.Replace(good, tt.old, tt.new, 1)
		if _, _, err := ParseDump([]byte(bad), nil); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s instead of %s: %v\nwant in it: %s", tt.new, tt.old, err, tt.want)
		}
	}
}
