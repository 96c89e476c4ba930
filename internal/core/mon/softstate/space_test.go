package softstate_test

import (
	"testing"

	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// The third OSD of PG 1.0 is full, and waits for backfill.
func TestDutyOfFullOSD(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name                      string
		edit                      func(*wire.PGStat)
		stopsWrites, canStartOver bool
	}{
		{"obsolete data", func(*wire.PGStat) {}, false, true},
		{"its PGs would fill it again", func(s *wire.PGStat) { s.Footprint = 95 * softtest.GiB }, true, false},
		{"another replica is incomplete", func(s *wire.PGStat) { s.Lacking = s.Up[1:] }, false, false},
		{"an object is unfound", func(s *wire.PGStat) { s.Unfound = 1 }, false, false},
	} {
		c, pg := softtest.New(), osdmap.PGID{Pool: 1}
		at, _ := c.View().Mappings.Table.PG(pg)
		full := at.Up[2]
		c.Edit(func(ch *osdmap.Change) {
			ch.PGTemp[pg] = at.Up[:2]
			ch.PGTemp[osdmap.PGID{Pool: 1, Seed: 1}] = at.Up
		})
		c.Beacons[full].Used = 96 * softtest.GiB
		s := &c.PGs[0]
		s.State, s.Up, s.TooFull = "active+undersized+degraded+remapped+backfill_toofull", at.Up, at.Up[2:]
		test.edit(s)
		v := c.View()
		d := v.Duties(at.Up[2:])[full]
		if v.IsClusterFull() != test.stopsWrites || d.CanStartOver() != test.canStartOver {
			t.Errorf("%s: %+v", test.name, d)
		}
	}
}
