package osd

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
	"zeph/pkg/wire"
)

// upThru is the state of requests for a higher up_thru in the osdmap. One request serves all PGs (protocol 4.3).
type upThru struct {
	want  osdmap.Epoch // highest up_thru that PGs need; 0: none
	asked osdmap.Epoch // requested from a monitor, without an answer yet; 0: none
}

// askUpThru requests the up_thru that PGs need, one request at a time.
func (c *Core) askUpThru() {
	u := &c.upThru
	if u.asked != 0 || u.want == 0 || c.phase != up {
		return
	}
	u.asked = u.want
	u.want = 0
	ask := &wire.UpThru{OSD: c.cfg.ID, GID: c.gid, Want: u.asked}
	c.mons.ask(wire.TypeUpThru, ask, time.Second, func(a core.Answered) {
		if u.want <= u.asked {
			u.want = 0 // the PGs ask again if the next osdmap does not have it
		}
		u.asked = 0
		c.fetch.noteDone(a)
	})
}

// temps holds the pg_temps that PGs want, until a monitor gets the request.
type temps struct {
	asks []wire.TempAsk // the latest of each PG, in ascending order of PGs
	busy bool           // a request has no answer yet
}

func (t *temps) add(e pg.WantTemp) {
	i, found := slices.BinarySearchFunc(t.asks, e.PG, func(a wire.TempAsk, id osdmap.PGID) int { return osdmap.PGID(a.PG).Compare(id) })
	ask := wire.TempAsk{PG: wire.PG(e.PG), Interval: e.Interval, OSDs: e.OSDs}
	if found {
		t.asks[i] = ask
		return
	}
	t.asks = slices.Insert(t.asks, i, ask)
}

const maxTemps = 1000 // limit for the pg_temps in one request

// askTemps requests the pg_temps that PGs want, one request at a time. After an error the PGs ask again.
func (c *Core) askTemps() {
	t := &c.temps
	if t.busy || len(t.asks) == 0 || c.phase != up {
		return
	}
	n := min(len(t.asks), maxTemps)
	asks := t.asks[:n:n]
	t.asks = slices.Clone(t.asks[n:])
	t.busy = true
	c.mons.ask(wire.TypePGTemp, &wire.PGTemp{OSD: c.cfg.ID, GID: c.gid, Asks: asks}, 2*time.Second, func(a core.Answered) {
		t.busy = false
		c.fetch.noteDone(a)
	})
}
