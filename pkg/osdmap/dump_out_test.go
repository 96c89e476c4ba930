package osdmap

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestDumpHasTheFormOfCeph reads maps printed by Ceph 16's osdmaptool and writes them back. The output must be
// identical, except for what a Map cannot represent.
func TestDumpHasTheFormOfCeph(t *testing.T) {
	t.Parallel()
	differs := []string{
		"crush_version", "require_min_compat_client", "min_compat_client", "require_osd_release", "erasure_code_profiles",
		"created", "modified", // Ceph's have microseconds
		"osds.public_addr", "osds.cluster_addr", "osds.heartbeat_back_addr", "osds.heartbeat_front_addr", "pools.create_time", "pools.pg_autoscale_mode",
	}
	for _, name := range []string{"osdmap-simple.json.gz", "osdmap-upmap.json.gz"} {
		ceph := readTestdata(t, name)
		m, _, err := ParseDump(ceph, nil)
		if err != nil {
			t.Fatal(err)
		}
		var want, got any
		if err := json.Unmarshal(ceph, &want); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(m.Dump(), &got); err != nil {
			t.Fatal(err)
		}
		compareJSON(t, name, "", want, got, differs)
	}
}

// compareJSON compares two JSON documents. The fields listed in differs may have different values, but must have the
// same type.
func compareJSON(t *testing.T, name, path string, want, got any, differs []string) {
	t.Helper()
	if reflect.TypeOf(want) != reflect.TypeOf(got) {
		t.Errorf("%s: %s is a %T, want a %T", name, path, got, want)
		return
	}
	switch want := want.(type) {
	case map[string]any:
		got := got.(map[string]any)
		for key := range got {
			if _, known := want[key]; !known && !slices.Contains(differs, path) {
				t.Errorf("%s: Ceph has no %s.%s", name, path, key)
			}
		}
		for key, value := range want {
			below := key
			if path != "" {
				below = path + "." + key
			}
			if other, known := got[key]; known {
				compareJSON(t, name, below, value, other, differs)
			} else if !slices.Contains(differs, path) {
				t.Errorf("%s: %s is missing", name, below)
			}
		}
	case []any:
		got := got.([]any)
		if len(want) != len(got) {
			t.Errorf("%s: %s has %d elements, want %d", name, path, len(got), len(want))
			return
		}
		for i := range want {
			compareJSON(t, name, path, want[i], got[i], differs)
		}
	default:
		if want != got && !slices.Contains(differs, path) {
			t.Errorf("%s: %s is %v, want %v", name, path, got, want)
		}
	}
}

// checkDump checks that a map survives a round trip through Ceph's format, except for what that format cannot
// represent. All mappings are therefore preserved too.
func checkDump(t *rapid.T, m *Map) {
	read, warnings, err := ParseDump(m.Dump(), m.crush)
	if err != nil || len(warnings) > 0 {
		t.Fatalf("%v, warnings %q\n%s", err, warnings, m.Dump())
	}
	want := *m
	want.osds, want.pools = slices.Clone(m.osds), slices.Clone(m.pools)
	for id, o := range want.osds {
		if o == nil {
			continue
		}
		plain := *o
		plain.GID, plain.Addrs, plain.Goodbye = 0, read.osds[id].Addrs, false
		want.osds[id] = &plain
	}
	for i := range want.pools {
		p := &want.pools[i]
		p.Created, p.ReadLeaseMS, p.Quota = 0, 0, read.pools[i].Quota
	}
	if mustEncode(t, read) != mustEncode(t, &want) {
		t.Fatalf("after a dump: %+v\nwant %+v\n%s", read, &want, m.Dump())
	}
}

// TestDumpHasAddresses writes an OSD that is up. Its addresses and the nonce of its incarnation must be where Ceph's
// scripts look for them.
func TestDumpHasAddresses(t *testing.T) {
	t.Parallel()
	m := next(t, testMap(t, 1, 2), func(c *Change) { c.OSDs[1] = OSDChange{Down: true, AutoOut: true} })
	m = next(t, m, func(c *Change) {
		boot := testBoot(1, 2)
		boot.Addrs = []Addr{{"public.data", "tcp://[fd00::1]:6800"}, {"cluster.data", "ipc:///tmp/x"}}
		c.OSDs[1] = OSDChange{Up: boot}
	})
	var d struct {
		OSDs []struct {
			Public  struct{ Addrvec []dumpAddr } `json:"public_addrs"`
			Back    struct{ Addrvec []dumpAddr } `json:"heartbeat_back_addrs"`
			Cluster string                       `json:"cluster_addr"`
			State   []string
			In      int
		}
	}
	if err := json.Unmarshal(m.Dump(), &d); err != nil {
		t.Fatal(err)
	}
	if got := d.OSDs[0]; !slices.Equal(got.Public.Addrvec, []dumpAddr{{"v2", "10.0.0.0:6801", 1}}) ||
		!slices.Equal(got.Back.Addrvec, []dumpAddr{{"v2", "10.0.0.0:6813", 1}}) || got.Cluster != "10.0.0.0:6811/1" || got.In != 1 {
		t.Errorf("osd.0 is %+v", got)
	}
	if got := d.OSDs[1]; !slices.Equal(got.Public.Addrvec, []dumpAddr{{"v2", "[fd00::1]:6800", 2}}) ||
		got.Cluster != ":/0" || !slices.Equal(got.State, []string{"autoout", "exists", "up"}) || got.In != 0 {
		t.Errorf("osd.1 is %+v", got)
	}
}

func TestFormatTime(t *testing.T) {
	t.Parallel()
	for day := time.Date(1970, 1, 1, 11, 22, 33, 444e6, time.UTC); day.Year() < 2110; day = day.AddDate(0, 0, 1) {
		if got, want := UnixMilli(day.UnixMilli()).Timestamp(), day.Format("2006-01-02T15:04:05.000000+0000"); got != want {
			t.Fatalf("%d is %s, want %s", day.UnixMilli(), got, want)
		}
	}
}
