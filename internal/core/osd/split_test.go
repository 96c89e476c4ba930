package osd

import (
	"fmt"
	"testing"
	"time"

	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// An OSD that was down while pg_num doubled five times comes back to 32 times as many PGs. Apart from up to two marker
// entries each, these PGs together must hold no more log entries and request results than the unsplit PG would, or the
// OSD would run out of memory.
func TestFiveDoublingsWhileDown(t *testing.T) {
	t.Parallel()
	for _, trimmed := range []bool{false, true} {
		t.Run(fmt.Sprint("maps trimmed ", trimmed), func(t *testing.T) {
			t.Parallel()
			m := newMini(t, 3)
			m.pgs, m.set.PG.MinLog = 1, 100
			for _, o := range m.osds {
				m.start(o)
			}
			m.begin()
			const rounds = 15
			for round := range rounds {
				m.write(round)
			}
			away := m.osds[2]
			m.kill(away)
			m.atlas.down(away.id)
			for pgs := uint32(2); pgs <= 32; pgs *= 2 {
				m.atlas.split(pgs, nil)
				m.hint()
				m.wait(50 * time.Millisecond)
			}
			m.write(rounds)
			if trimmed {
				m.trimMaps()
			}

			for range 2 { // the second start loads the state that the first start stored
				m.start(away)
				m.run("up and clean", time.Minute, func() bool { return away.core.IsUp() && m.clean() })
				pgs, kept := 0, 0
				away.core.Each(func(_ osdmap.PGID, replica *pg.PG) {
					pgs++
					kept += int(replica.Stat().Log) + replica.Query().Info.ResultsKept
				})
				const writes, markersPerPG = (rounds + 1) * miniObjects, 2
				if pgs != 32 || kept < writes || kept > writes+markersPerPG*pgs {
					t.Errorf("%d PGs keep %d log entries and results of %d writes", pgs, kept, writes)
				}
				m.check(rounds)
				m.kill(away)
			}
		})
	}
}

// A PG moves from osd.2 to osd.3, and splits during the backfill or during the removal that follows.
func TestSplitWhileMoving(t *testing.T) {
	t.Parallel()
	parent, before, after := osdmap.PGID{Pool: 1}, []osdmap.OSDID{0, 1, 2}, []osdmap.OSDID{0, 1, 3}
	for moment, reached := range map[string]func(source, target *miniOSD) bool{
		"cursor in the parent": func(_, target *miniOSD) bool { return countObjects(target) > 2 },
		"cursor in the child":  func(_, target *miniOSD) bool { return countObjects(target) > miniObjects-5 },
		"backfill ends":        func(_, target *miniOSD) bool { return countObjects(target) == miniObjects },
		"removal starts":       func(source, _ *miniOSD) bool { return source.core.PG(parent).Query().Info.Incomplete },
		"first slice removed":  func(source, _ *miniOSD) bool { return countObjects(source) < miniObjects },
		"last slice removed":   func(source, _ *miniOSD) bool { return countObjects(source) == 0 },
	} {
		for _, children := range [][]osdmap.OSDID{before, after} {
			t.Run(fmt.Sprint(moment, ", child on ", children), func(t *testing.T) {
				t.Parallel()
				p := &clusterPlay{t: t}
				p.create(4, map[string]string{"on": "0,1,2", "log": "2", "batch": "2"})
				p.write(1)
				p.atlas.change(func(c *osdmap.Change) { c.Upmap[parent] = after })
				p.hint()
				p.run(moment, time.Minute, func() bool { return reached(p.osds[2], p.osds[3]) })
				p.atlas.split(2, children)
				p.hint()
				p.run("clean, and no strays", time.Minute, func() bool {
					return p.clean() && countObjects(p.osds...) == 3*miniObjects
				})
				p.check(1)
			})
		}
	}
}

// countObjects returns the number of replicas of pool 1's objects in the stores of some OSDs.
func countObjects(osds ...*miniOSD) (n int) {
	for _, o := range osds {
		items, _, _ := o.store.List(store.Key{Pool: 1}, store.Key{Pool: 2}, 0)
		n += len(items)
	}
	return n
}
