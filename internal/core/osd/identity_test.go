package osd

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// H290: restored monitors give a new map the epoch and creation time of a lost one, and then remove the pool. No OSD may
// follow them, however their maps reach it (protocol 3.4).
func TestSameTimeOtherMap(t *testing.T) {
	t.Parallel()
	push := func(m *mini, after osdmap.Epoch) {
		base := m.atlas.maps[after]
		mon, _ := wire.ParseEntity("mon.a")
		for _, o := range m.osds {
			m.post(o, core.Received{From: core.Peer{Entity: mon}, Type: wire.TypeMaps, Body: &wire.Maps{
				Newest: m.atlas.newest().Epoch(), Changes: m.atlas.changes[after+1:],
				Made: base.Modified(), Digest: base.Digest(),
			}})
		}
	}
	for name, deliver := range map[string]func(m *mini, had osdmap.Epoch){
		"changes":                   func(m *mini, _ osdmap.Epoch) { m.hint() },
		"push":                      push,
		"push from after the fork":  func(m *mini, had osdmap.Epoch) { push(m, had-1) },
		"push from before the fork": func(m *mini, had osdmap.Epoch) { push(m, had-2) },
		"full map": func(m *mini, _ osdmap.Epoch) {
			m.atlas.oldest = m.atlas.newest().Epoch() + 1
			m.hint()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMini(t, 3)
			m.begin()
			m.write(1)
			a, fork := m.atlas, m.atlas.newest().Epoch()+1
			branch := func(flag osdmap.Flags) *osdmap.Map {
				a.maps, a.changes = a.maps[:fork:fork], a.changes[:fork:fork]
				a.change(func(c *osdmap.Change) { c.SetFlags = flag })
				a.change(func(*osdmap.Change) {}) // the same change in both histories
				return a.newest()
			}
			lost := branch(osdmap.FlagNoOut)
			m.hint()
			m.pass(time.Second)
			if other := branch(osdmap.FlagNoDown); other.Epoch() != lost.Epoch() || other.Modified() != lost.Modified() {
				t.Fatal("the maps do not collide")
			}
			a.change(func(c *osdmap.Change) { c.RemovedPools = []osdmap.PoolID{1} })
			deliver(m, lost.Epoch())
			m.pass(5 * time.Second)
			for _, o := range m.osds {
				if o.core.epoch() != lost.Epoch() || m.replicas(o) != int(m.pgs) {
					t.Errorf("%v went from epoch %d to %d, and has %d replicas", o.id, lost.Epoch(), o.core.epoch(), m.replicas(o))
				}
			}
			if !strings.Contains(m.logs.String(), "the monitors have an old state") {
				t.Error("the OSDs do not say why they wait")
			}
		})
	}
}

// Monitors of release 0.7 send only a creation time. An OSD follows them across a gap, but removes nothing.
func TestTimeAloneIsNoProof(t *testing.T) {
	t.Parallel()
	m := newMini(t, 3)
	m.atlas.noDigests = true
	m.begin()
	m.write(1)
	away := m.osds[2]
	m.kill(away)
	m.atlas.change(func(c *osdmap.Change) { c.RemovedPools = []osdmap.PoolID{1} })
	m.trimAll()
	m.start(away)
	m.pass(10 * time.Second)
	if kept := len(away.core.gaps.kept()); away.core.epoch() != m.atlas.newest().Epoch() || kept != int(m.pgs) {
		t.Errorf("the OSD is at epoch %d of %d, and keeps %d replicas", away.core.epoch(), m.atlas.newest().Epoch(), kept)
	}
}
