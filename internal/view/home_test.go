package view

import (
	"fmt"
	"reflect"
	"testing"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// threeOSDs returns the map of a cluster with three OSDs that are up and in, and a pool with three replicas and four
// PGs.
func threeOSDs(t *testing.T) *osdmap.Map {
	t.Helper()
	devices, items := "", ""
	for i := range 3 {
		devices += fmt.Sprintf("device %d osd.%d\n", i, i)
		items += fmt.Sprintf("item osd.%d weight 1.0 ", i)
	}
	c, _, err := crush.ParseText([]byte(devices + "type 0 osd\ntype 11 root\nroot default { alg straw2 hash 0 " + items + "}\n" +
		"rule any { id 0 type replicated min_size 1 max_size 10 step take default step choose firstn 0 type osd step emit }\n"))
	if err != nil {
		t.Fatal(err)
	}
	m := osdmap.New(osdmap.UUID{1}, 0)
	change, n, one := m.Next(0), int32(3), crush.One
	change.Crush, change.MaxOSD = c, &n
	for id := range osdmap.OSDID(3) {
		change.OSDs[id] = osdmap.OSDChange{Create: true, Weight: &one, Up: &osdmap.Boot{GID: uint64(id) + 1, Store: osdmap.UUID{2, byte(id)}}}
	}
	change.Pools = []osdmap.Pool{{ID: 1, Name: "demo", Size: 3, MinSize: 2, PGNum: 4, PGPNum: 4, Type: osdmap.Replicated, ObjectHash: osdmap.HashRJenkins, Flags: osdmap.PoolHashPSPool}}
	if m, err = m.Apply(change); err != nil {
		t.Fatal(err)
	}
	return m
}

// TestHome checks that a down OSD still counts as the home (intended location) of its PGs until it is marked out.
func TestHome(t *testing.T) {
	t.Parallel()
	m := threeOSDs(t)
	want, err := Home(m)
	if err != nil {
		t.Fatal(err)
	}
	if len(want) != 4 || len(want["1.3"]) != 3 {
		t.Fatalf("healthy: %v, want three OSDs for each of 1.0 to 1.3", want)
	}
	if m, err = placement.Imagine(m, "osd down 1"); err != nil {
		t.Fatal(err)
	}
	if got, err := Home(m); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("osd.1 is down: %v, want %v; error %v", got, want, err)
	}
	if m, err = placement.Imagine(m, "osd out 1"); err != nil {
		t.Fatal(err)
	}
	if got, err := Home(m); err != nil || len(got["1.3"]) != 2 {
		t.Errorf("osd.1 is out: %v, want two OSDs for each PG; error %v", got, err)
	}
}
