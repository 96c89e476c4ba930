package osd

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// Clients write many objects concurrently until the stores are full. The OSDs reject writes before a store runs out of
// space, because a failed transaction would crash every OSD that holds a replica. Objects can still be read, and writes
// succeed again once some objects are removed.
func TestFullStores(t *testing.T) {
	t.Parallel()
	for _, size := range []uint64{2 << 20, 27 << 20} {
		t.Run(fmt.Sprintf("%d MiB", size>>20), func(t *testing.T) {
			t.Parallel()
			m := newMini(t, 3)
			m.begin()
			for _, o := range m.osds {
				o.store.SetSize(size)
			}
			m.run("new size noted", time.Second, func() bool { return m.osds[2].core.stats.Size == size })
			testFullStores(t, m, size)
		})
	}
}

func testFullStores(t *testing.T, m *mini, size uint64) {
	const atOnce = 32
	object := make([]byte, size/50)
	var kept []string
	refused := 0
	for round := 0; refused < 3*atOnce; round++ {
		if round > 100 {
			t.Fatal("never full")
		}
		var names []string
		for i := range atOnce {
			names = append(names, fmt.Sprintf("o%d.%d", round, i))
		}
		for i, err := range m.burst(names, wire.StepWriteFull, object) {
			if err == nil {
				kept = append(kept, names[i])
			} else if refused++; !errors.Is(err, wire.Full) || !strings.Contains(err.Error(), ": osd.") {
				t.Fatalf("%s: %v", names[i], err)
			}
		}
	}
	for _, o := range m.osds {
		used := o.store.Stats().Used
		if used > size/100*97 || used < size/2 {
			t.Errorf("osd.%d: %d of %d bytes in use", o.id, used, size)
		}
	}
	if !slices.ContainsFunc(m.osds, func(o *miniOSD) bool { return len(o.core.space.Rejected(o.core.now.Mono)) > 0 }) {
		t.Error("no OSD reports a rejected write")
	}
	if got := m.ask(kept[0], nil); len(got) != len(object) {
		t.Errorf("%d bytes of an object of %d in a full store", len(got), len(object))
	}
	for i, err := range m.burst(kept[:len(kept)/2], wire.StepRemove, nil) {
		if err != nil {
			t.Fatalf("remove %s from a full store: %v", kept[i], err)
		}
	}
	m.pass(2 * time.Second)
	for i, err := range m.burst(kept[:4], wire.StepWriteFull, object) {
		if err != nil {
			t.Errorf("write %s after others were removed: %v", kept[i], err)
		}
	}
}

// A backfill target is too full and later regains space. While it is full, client writes still succeed, because the
// target only logs them. No lease or write traffic tells the primary that the target has space again, but the primary
// must still find out and resume the backfill.
func TestFullTargetHasSpaceAgain(t *testing.T) {
	t.Parallel()
	for _, osds := range []int{4, 40} {
		t.Run(fmt.Sprint(osds, " OSDs"), func(t *testing.T) { testFullTarget(t, newMini(t, osds)) })
	}
}

func testFullTarget(t *testing.T, m *mini) {
	m.pgs = 1
	m.begin()
	m.set.PG = pg.Settings{MinLog: 1, DegradedLog: 1} // short logs, so that a new replica needs backfill
	for _, o := range m.osds {
		m.kill(o)
		m.start(o)
	}
	m.run("clean with short logs", time.Minute, m.clean)
	pool, _ := m.atlas.newest().Pool(1)
	leads := m.primary(placement.Object{Name: "o0"}.PG(&pool))
	mapping, _ := m.table.PG(osdmap.PGID{Pool: 1})
	last := m.osds[mapping.Up[2]]
	weigh := func(w crush.Weight) {
		m.atlas.change(func(c *osdmap.Change) { c.OSDs[last.id] = osdmap.OSDChange{Weight: &w} })
		m.hint()
	}
	weigh(0)
	m.run("clean without it", time.Minute, m.clean)
	m.write(1)
	m.write(2)
	last.store.SetSize(max(1000, last.store.Stats().Used))
	m.pass(time.Second)
	weigh(crush.One)
	m.pass(5 * time.Second)
	m.write(3)
	m.pass(20 * time.Second)
	if m.clean() {
		t.Fatal("clean although the target is full")
	}
	if isLarge := len(m.osds) > core.MaxSmallCluster; isLarge && last.core.beats.peer(leads.id) != nil {
		t.Fatal("the target still pings its primary, so this tests nothing that a small cluster does not")
	}
	last.store.SetSize(1 << 40)
	m.run("backfill resumes", 2*time.Second, m.clean)
	m.check(3)
}

// pass advances virtual time by a duration.
func (m *mini) pass(d time.Duration) {
	over := false
	m.after(d, func() { over = true })
	m.run("time", d, func() bool { return over })
}

// burstKey is the omap key that a burst sets.
const burstKey = "key"

// burst concurrently sends a single-step write to each named object, and returns the error of each write.
func (m *mini) burst(names []string, step wire.StepOp, data []byte) []error {
	m.t.Helper()
	pool, _ := m.atlas.newest().Pool(1)
	client, _ := wire.ParseEntity("client.a")
	steps := []wire.Step{{Op: step, Length: uint64(len(data))}}
	if step == wire.StepSetOmap {
		steps[0].Name = burstKey
	}
	errs := make([]error, len(names))
	left := len(names)
	for i, name := range names {
		id := placement.Object{Name: name}.PG(&pool)
		m.ids++
		m.reqs++
		m.asked[m.reqs] = func(_ any, _ []byte, err error) {
			errs[i] = err
			left--
		}
		m.post(m.primary(id), core.Received{
			From: core.Peer{Entity: client, GID: 77}, Session: 1, Class: wire.Data, Epoch: m.atlas.newest().Epoch(), Request: m.reqs, ID: m.ids,
			Type: wire.TypeWrite, Bulk: data, Body: &wire.Write{
				Target: wire.Target{PG: wire.PG(id), Object: name}, Steps: steps,
				Floor: wire.PGVersion{Epoch: m.atlas.newest().Epoch()}, Timeout: 30_000,
			}})
	}
	m.run("a burst", time.Minute, func() bool { return left == 0 })
	return errs
}
