package workload

import (
	"math/rand/v2"
	"os"
	"testing"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// exampleMap returns the osdmap of docs/examples, which has a pool "data" over 36 OSDs.
func exampleMap(t *testing.T) *osdmap.Map {
	t.Helper()
	read := func(name string) []byte {
		text, err := os.ReadFile("../../../../docs/examples/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	tree, _, err := crush.ParseText(read("cluster.crush.txt"))
	if err != nil {
		t.Fatal(err)
	}
	m, _, err := osdmap.ParseDump(read("cluster.osdmap.json"), tree)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// A reader that shares an OSD's network must not start an operation that needs another OSD. During a partition, that
// operation would block until the partition heals, and the blocked reader would miss any stale reads served by its own
// OSD.
func TestReadersBesideAnOSDReadOnlyFromIt(t *testing.T) {
	t.Parallel()
	m := exampleMap(t)
	s := &scenario.Scenario{Pools: []scenario.Pool{{Name: "data"}}, Workload: scenario.Workload{Writers: 2, Objects: 200}}
	w := New(nil, s, 1, nil)
	led := 0
	for id := range m.OSDs() {
		u := &Client{w: w, onlyReads: w.objectsLedBy(m, id.String())}
		if len(u.onlyReads) == 0 {
			continue
		}
		led += len(u.onlyReads)
		r := rand.New(rand.NewPCG(1, uint64(id)))
		for lane := range 20 {
			kind, object := u.chooseOperation(r, lane)
			pool, _ := m.PoolNamed("data")
			if primary := targets.Acting(m, placement.Object{Name: object}.PG(&pool))[0]; kind != history.Read || primary != id {
				t.Errorf("a reader beside %v does a %v of %s, whose primary is %v", id, kind, object, primary)
			}
		}
	}
	if registers, logs := objectCounts(s); led != registers+logs {
		t.Errorf("%d objects have a primary, expected %d", led, registers+logs)
	}
}
