package osd

import (
	"slices"
	"testing"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// On each OSD in turn, the records or logs of two PGs are corrupted while it is down. Its other PGs start as usual. The
// corrupt ones are backfilled from the other replicas, and no acknowledged write is lost.
func TestCorruptPGsAreReplaced(t *testing.T) {
	t.Parallel()
	m := newMini(t, 4)
	m.begin()
	m.write(1)
	for round, o := range m.osds {
		m.kill(o)
		ids, err := o.store.PGs()
		if err != nil || len(ids) < 3 {
			t.Fatalf("osd.%d has pgs %v, %v", o.id, ids, err)
		}
		for _, id := range ids[:2] {
			if !m.damage(o, id, round) {
				t.Fatalf("osd.%d: pg %v has nothing to damage", o.id, id)
			}
		}
		m.start(o)
		replaced := false
		m.run("clean again", time.Minute, func() bool {
			replaced = replaced || m.isReplaced(o.id)
			return m.clean()
		})
		if !replaced {
			t.Errorf("no primary replaces the damaged copies of osd.%d", o.id)
		}
		m.check(round + 1)
		m.write(round + 2)
	}
	for _, o := range m.osds {
		if o.exit != nil || o.ended {
			t.Errorf("osd.%d ended: %v", o.id, o.exit)
		}
	}
	m.check(len(m.osds) + 1)
}

// isReplaced reports whether the statistics of some PG say that its replica on an OSD is being replaced.
func (m *mini) isReplaced(id osdmap.OSDID) bool {
	for _, o := range m.osds {
		for _, s := range o.core.pgs.order {
			if s.primary() && slices.Contains(s.pg.Stat().Anew, id) {
				return true
			}
		}
	}
	return false
}

// damage corrupts a PG in an OSD's store. Depending on the round, it corrupts the PG's record, a log entry, or a log
// entry's key. It reports whether there was anything to corrupt.
func (m *mini) damage(o *miniOSD, id osdmap.PGID, round int) bool {
	log, _, err := o.store.LogAfter(id, store.Version{}, 0)
	switch {
	case err != nil || round == 0 || len(log) == 0:
		return o.store.DamagePG(id)
	case round == 1:
		return o.store.DamageLog(id, log[len(log)/2].Version)
	case round == 2:
		return o.store.LoseLog(id, log[len(log)-1].Version)
	}
	return o.store.LoseLog(id, log[len(log)/2].Version)
}
