package softstate_test

import (
	"testing"

	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
)

// "osd replace" follows "osd lost" at once, so it must be retried rather than rejected until the primary reports again.
func TestRiskJustAfterLost(t *testing.T) {
	t.Parallel()
	c, pg := softtest.New(), osdmap.PGID{Pool: 1, Seed: 1}
	pool, _ := c.Map.Pool(pg.Pool)
	c.Down(3)
	c.PGs[1].State, c.PGs[1].Blocked = "down", []osdmap.OSDID{3}
	if r := c.View().RiskOf(&pool, pg); r.Why == "" || r.Brief {
		t.Errorf("while the PG waits: %+v", r)
	}
	c.PGs = c.PGs[:1]
	c.Edit(func(ch *osdmap.Change) { ch.OSDs[3] = osdmap.OSDChange{Lost: true} })
	if r := c.View().RiskOf(&pool, pg); !r.Brief {
		t.Errorf("after the OSD was marked lost: %+v", r)
	}
}
