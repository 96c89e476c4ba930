package osd

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

func TestMiniCluster(t *testing.T) {
	t.Parallel()
	m := newMini(t, 4)
	m.begin()
	m.write(1)
	m.check(1)

	// The primary of o0 is killed. The PG continues with two replicas, and is clean again after the OSD has come back.
	pool, _ := m.atlas.newest().Pool(1)
	away := m.primary(placement.Object{Name: "o0"}.PG(&pool))
	m.kill(away)
	m.write(2)
	m.check(2)
	if m.atlas.newest().IsUp(away.id) {
		t.Fatalf("osd.%d is still up", away.id)
	}
	m.start(away)
	m.run("clean again", time.Minute, m.clean)
	m.check(2)

	// Another OSD is shut down gracefully and comes back.
	other := m.osds[(away.id+1)%4]
	m.step(other, core.Stop{})
	m.run("goodbye", 5*time.Second, func() bool { return other.ended })
	if other.exit != nil {
		t.Fatal(other.exit)
	}
	m.kill(other)
	m.write(3)
	m.start(other)
	m.run("clean after goodbye", time.Minute, m.clean)
	m.check(3)
}

// An OSD is down for so long that the osdmaps after its newest one are trimmed everywhere (protocol 3.4). Meanwhile its
// data moves to other OSDs and clients change it. The OSD comes back with stale replicas, and all of them are brought
// up to date.
func TestMiniClusterForgetsMaps(t *testing.T) {
	t.Parallel()
	m := newMini(t, 4)
	m.begin()
	m.write(1)
	away := m.osds[2]
	m.kill(away)
	m.write(2)
	weigh := func(w crush.Weight) {
		m.atlas.change(func(c *osdmap.Change) { c.OSDs[away.id] = osdmap.OSDChange{Weight: &w} })
		m.hint()
	}
	weigh(0)
	m.run("clean without it", time.Minute, m.clean)
	m.write(3)
	for range 2 * trimAt {
		m.atlas.change(func(*osdmap.Change) {})
	}
	m.hint()
	m.run("newest osdmap in force", time.Second, func() bool { return m.osds[0].core.epoch() == m.atlas.newest().Epoch() })
	m.atlas.oldest = m.atlas.newest().Epoch()
	m.run("trimmed", 10*time.Second, func() bool {
		for _, o := range m.osds {
			if o != away && o.core.maps.oldest() != m.atlas.oldest {
				return false
			}
		}
		return true
	})
	m.start(away)
	m.run("up", 10*time.Second, func() bool { return m.atlas.newest().IsUp(away.id) })
	weigh(crush.One)
	m.run("clean with it", time.Minute, m.clean)
	m.check(3)
	for _, o := range m.osds { // the OSDs must also be able to restart without the trimmed osdmaps
		m.kill(o)
		m.start(o)
	}
	m.run("clean after all restarted", time.Minute, m.clean)
	m.check(3)
}

// begin waits until all OSDs are up, makes a pool, and waits until it is clean.
func (m *mini) begin() {
	m.t.Helper()
	m.run("boot", 5*time.Second, func() bool {
		for _, o := range m.osds {
			if !m.atlas.newest().IsUp(o.id) {
				return false
			}
		}
		return true
	})
	m.atlas.pool(1, "demo", 3, m.pgs)
	m.hint()
	m.run("clean", 10*time.Second, m.clean)
}

func text(i, round int) []byte { return []byte(fmt.Sprintf("object %d, round %d", i, round)) }

const miniObjects = 20

// write replaces the content of all objects. The content differs in each round.
func (m *mini) write(round int) {
	m.t.Helper()
	for i := range miniObjects {
		m.ask(fmt.Sprintf("o%d", i), text(i, round))
	}
}

// check reads all objects, and fails the test unless each has the content written in the given round.
func (m *mini) check(round int) {
	m.t.Helper()
	for i := range miniObjects {
		if got := m.ask(fmt.Sprintf("o%d", i), nil); !slices.Equal(got, text(i, round)) {
			m.t.Fatalf("o%d: %q, expected %q", i, got, text(i, round))
		}
	}
}
