package osd

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// asks batches the PGs' up_thru and pg_temp requests to the monitors.
type asks struct {
	*env
	mons  *monitors
	fetch *fetcher

	upThru upThru
	temps  temps
}

// send sends the pending requests, unless one of the same kind is already in flight.
func (q *asks) send() {
	q.askUpThru()
	q.askTemps()
}

// fall drops the pending requests when the OSD is marked down.
func (q *asks) fall() { q.upThru.want, q.temps.asks = 0, nil }

// upThru tracks requests to raise this OSD's up_thru in the osdmap. One request covers all PGs (protocol 4.3).
type upThru struct {
	want  osdmap.Epoch // highest up_thru that PGs need; 0 if none
	asked osdmap.Epoch // value in the request that is in flight; 0 if none
}

// wantUpThru records that a PG needs an up_thru of at least e.
func (q *asks) wantUpThru(e osdmap.Epoch) { q.upThru.want = max(q.upThru.want, e) }

// askUpThru requests the up_thru that PGs need, one request at a time.
func (q *asks) askUpThru() {
	u := &q.upThru
	if u.asked != 0 || u.want == 0 || q.phase != up {
		return
	}
	u.asked = u.want
	u.want = 0
	ask := &wire.UpThru{OSD: q.cfg.ID, GID: q.gid, Want: u.asked}
	q.mons.ask(wire.TypeUpThru, ask, time.Second, func(a core.Answered) {
		if u.want <= u.asked {
			// The completed request covered every PG's need. A PG asks again if the next osdmap does not raise up_thru.
			u.want = 0
		}
		u.asked = 0
		q.fetch.noteDone(a)
	})
}

// temps holds the PGs' pg_temp requests until they are sent to a monitor.
type temps struct {
	asks []wire.TempAsk // the latest request of each PG, sorted by PG
	busy bool           // a request is in flight
}

// wantTemp records a PG's pg_temp request, replacing any earlier one.
func (q *asks) wantTemp(e pg.WantTemp) {
	t := &q.temps
	i, found := slices.BinarySearchFunc(t.asks, e.PG, func(a wire.TempAsk, id osdmap.PGID) int { return osdmap.PGID(a.PG).Compare(id) })
	ask := wire.TempAsk{PG: wire.PG(e.PG), Interval: e.Interval, OSDs: e.OSDs}
	if found {
		t.asks[i] = ask
		return
	}
	t.asks = slices.Insert(t.asks, i, ask)
}

const maxTemps = 1000 // maximum number of pg_temps per request

// askTemps sends the pending pg_temps, one request at a time. If a request fails, the PGs ask again.
func (q *asks) askTemps() {
	t := &q.temps
	if t.busy || len(t.asks) == 0 || q.phase != up {
		return
	}
	n := min(len(t.asks), maxTemps)
	asks := t.asks[:n:n]
	t.asks = slices.Clone(t.asks[n:])
	t.busy = true
	q.mons.ask(wire.TypePGTemp, &wire.PGTemp{OSD: q.cfg.ID, GID: q.gid, Asks: asks}, 2*time.Second, func(a core.Answered) {
		t.busy = false
		q.fetch.noteDone(a)
	})
}
