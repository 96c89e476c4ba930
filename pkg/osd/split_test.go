package osd

import (
	"fmt"
	"testing"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
)

// An OSD that was down through five doublings returns with 32 times its PGs. Together they may hold no more log entries
// and results than before, apart from markers, or the OSD would run out of memory.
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

			for range 2 { // the second start reads what the first one has stored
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
