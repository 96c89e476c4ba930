package osd

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// replicas returns the number of PG replicas in an OSD's store.
func (m *mini) replicas(o *miniOSD) int {
	m.t.Helper()
	ids, err := o.store.PGs()
	if err != nil {
		m.t.Fatal(err)
	}
	return len(ids)
}

// release sends an OSD the command "osd release".
func (m *mini) release(o *miniOSD) {
	admin, _ := wire.ParseEntity("client.admin")
	m.reqs++
	m.asked[m.reqs] = func(any, []byte, error) {}
	m.post(o, core.Received{From: core.Peer{Entity: admin, GID: 77}, Session: 1, Class: wire.Control,
		Request: m.reqs, Type: wire.TypeCommand, Body: &wire.Command{Name: "osd release"}})
}

// trimAll makes a few epochs, and then trims all changes from the monitors and the running OSDs.
func (m *mini) trimAll() {
	for range 2 * trimAt {
		m.atlas.change(func(*osdmap.Change) {})
	}
	m.hint()
	m.pass(time.Second)
	m.atlas.oldest = m.atlas.newest().Epoch()
	m.pass(3 * time.Second)
}

// An OSD is down while its replicas become obsolete, and the epochs that say so are trimmed (protocol 11.5).
func TestRemovalAcrossGap(t *testing.T) {
	t.Parallel()
	obsolete := map[string]func(*osdmap.Change){
		"pool":  func(c *osdmap.Change) { c.RemovedPools = []osdmap.PoolID{1} },
		"stray": func(c *osdmap.Change) { c.OSDs[2] = osdmap.OSDChange{Weight: new(crush.Weight)} },
	}
	for name, change := range obsolete {
		start := func(t *testing.T, forgetful bool) (m *mini, away *miniOSD, had int) {
			t.Parallel()
			m = newMini(t, 4)
			m.begin()
			m.write(1)
			away = m.osds[2]
			had = m.replicas(away)
			m.kill(away)
			m.write(2)
			m.atlas.change(change)
			m.hint()
			m.run("clean without it", time.Minute, m.clean)
			m.atlas.forgetful, m.atlas.staysOut = forgetful, true
			m.trimAll()
			m.start(away)
			return m, away, had
		}
		t.Run(name+" with proof", func(t *testing.T) {
			m, away, _ := start(t, false)
			m.run("removed", time.Minute, func() bool { return m.replicas(away) == 0 })
		})
		t.Run(name+" without proof", func(t *testing.T) {
			m, away, had := start(t, true)
			for range 2 { // the second time after a restart, with monitors that can prove all later epochs
				m.pass(10 * time.Second)
				if n, kept := m.replicas(away), len(away.core.gaps.kept()); had == 0 || n != had || kept != had {
					t.Fatalf("of %d replicas, %d are left, and %d are reported", had, n, kept)
				}
				m.kill(away)
				m.atlas.forgetful = false
				m.trimAll()
				m.start(away)
			}
			m.pass(10 * time.Second)
			m.release(away)
			m.run("released", time.Minute, func() bool { return m.replicas(away) == 0 })
		})
	}
}

// The monitors go back to before the first pool, create another pool with its id, and trim their maps beyond the OSDs'
// epoch. Whether or not they remember when the trimmed maps were created, no OSD follows them.
func TestOtherHistoryAcrossGap(t *testing.T) {
	t.Parallel()
	for _, forgetful := range []bool{false, true} {
		m := newMini(t, 3)
		m.begin()
		m.write(1)
		pool, _ := m.atlas.newest().Pool(1)
		for _, o := range m.osds {
			m.kill(o)
		}
		had, a := m.atlas.newest().Epoch(), m.atlas
		a.maps, a.changes, a.forgetful = a.maps[:pool.Created], a.changes[:pool.Created], forgetful
		a.change(func(c *osdmap.Change) { c.Modified += 500 })
		a.pool(1, "other", 3, m.pgs)
		m.trimAll()
		for _, o := range m.osds {
			m.start(o)
		}
		m.pass(10 * time.Second)
		for _, o := range m.osds {
			if o.core.epoch() > had || m.replicas(o) != int(m.pgs) {
				t.Errorf("forgetful %v: %v went from epoch %d to %d, and has %d replicas", forgetful, o.id, had, o.core.epoch(), m.replicas(o))
			}
		}
		if !strings.Contains(m.logs.String(), "the monitors have an old state") {
			t.Errorf("forgetful %v: the OSDs do not say why they wait", forgetful)
		}
	}
}

// A snapshot disappears in epochs that all OSDs skip.
func TestSnapshotAcrossGap(t *testing.T) {
	t.Parallel()
	for _, forgetful := range []bool{false, true} {
		m := newMini(t, 3)
		m.begin()
		m.write(1)
		snap := osdmap.Snap{Pool: 1, ID: m.atlas.newest().Epoch() + 1, Name: "s"}
		m.atlas.change(func(c *osdmap.Change) { c.Require, c.NewSnaps = osdmap.FeatureSnapshots, []osdmap.Snap{snap} })
		m.hint()
		m.write(2)
		clones := func() (n int) {
			for seed := range m.pgs {
				st, _ := m.osds[0].store.PG(osdmap.PGID{Pool: 1, Seed: seed})
				n += int(st.Stats.Clones)
			}
			return n
		}
		for _, o := range m.osds {
			m.kill(o)
		}
		m.atlas.change(func(c *osdmap.Change) { c.RemovedSnaps = []osdmap.Snap{snap} })
		m.atlas.forgetful = forgetful
		m.trimAll()
		for _, o := range m.osds {
			m.start(o)
		}
		m.pass(20 * time.Second)
		if forgetful {
			if n := clones(); n != miniObjects {
				t.Fatalf("without proof, %d of %d clones are left", n, miniObjects)
			}
			for _, o := range m.osds {
				m.release(o)
			}
		}
		m.run("trimmed", time.Minute, func() bool { return clones() == 0 })
	}
}
