package mon

import (
	"zeph/internal/core/compat"
	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// getMaps serves a request for maps. Any monitor can do so, even a follower with stale maps, because the epoch tells
// the receiver how recent a map is. While the monitors may have lost epochs, OSDs get no maps (protocol 14.13).
func (c *Core) getMaps(a asker, ask *wire.GetMaps) {
	if c.st.m == nil {
		c.fail(a, wire.NoQuorum.Errorf("%v has no map yet", c.entity))
		return
	}
	if ask.Verify > c.st.Epoch() {
		c.verifyEpoch(a, ask)
		return
	}
	withhold := false
	if id, isOSD := a.entity.Number(wire.OSD); isOSD {
		theirs := mapsync.Identity{Made: ask.Made, Digest: ask.Digest}
		if c.lead == nil && (c.outdated || c.st.unconfirmed() != 0 || c.st.differsAt(ask.After, theirs)) {
			c.forward(a, wire.TypeGetMaps, ask) // only the leader collects evidence of lost epochs
			return
		}
		withhold = c.lead != nil && (c.lead.checkMap(osdmap.OSDID(id), ask.After, theirs) || c.lead.view().Withholds())
	}
	if withhold && ask.Whole {
		c.fail(a, wire.Busy.Errorf("the monitors may have an old state, so OSDs get no maps; see zeph health detail"))
		return
	}
	r, part, err := c.mapsFor(a, ask)
	if err != nil {
		c.fail(a, err)
		return
	}
	// Monitors get their maps from the log, and ask only to compare them (see compareState). Sending the changes back
	// would hold up the leader's heartbeats on a slow link.
	if withhold || a.entity.Kind() == wire.Mon {
		r.Changes = nil
	}
	r.Monmap = c.monmap(ask.Mons)
	if a.entity.Kind() == wire.Client {
		r.Doubt = c.doubt()
	}
	c.reply(a, r, part)
}

// doubt explains why the monitors may have lost epochs, or returns "" (protocol 14.22).
func (c *Core) doubt() string {
	switch {
	case c.lead != nil && c.lead.ready:
		return c.lead.view().Doubt()
	case c.st.unconfirmed() != 0:
		return "the monitors' recovery is unconfirmed, so they may have lost recent changes; see zeph health detail"
	case c.outdated:
		return "the monitors have an old state; see zeph health detail"
	}
	return ""
}

// verifyEpoch tells a client whether an epoch that this monitor does not have is lost (protocol 14.12). Only the leader
// knows that, after a barrier, and only if the OSDs follow its maps.
func (c *Core) verifyEpoch(a asker, ask *wire.GetMaps) {
	l := c.lead
	if l == nil {
		c.forward(a, wire.TypeGetMaps, ask)
		return
	}
	l.afterBarrier(a, func() {
		lost := ask.Verify > c.st.Epoch() && !l.view().Withholds()
		c.reply(a, &wire.GetMapsReply{Newest: c.st.Epoch(), Lost: lost, Doubt: c.doubt()}, nil)
	})
}

// mapsFor returns the reply to a request for maps. A peer that is too old to decode the newest map is not rejected
// here, because it would retry GetMaps indefinitely. Instead it receives a minimal map, so that it proceeds to its next
// request, whose rejection it does show to the user (protocol 20.4).
func (c *Core) mapsFor(a asker, ask *wire.GetMaps) (*wire.GetMapsReply, []byte, *wire.Error) {
	st := c.st
	rejection := compat.Check(a.entity, a.lacks, st.m.Requires())
	switch {
	case rejection == nil:
		return c.mapServer.Answer(keptMaps{st}, ask)
	// serve a minimal map, so that the client reaches a primary and gets the rejection from there
	case a.entity.Kind() == wire.Client:
		return c.oldServer.Answer(plainMaps{st, st.Epoch()}, ask)
	// send no maps, so that the OSD believes it is up to date and sends a Boot, which is then rejected
	case !ask.Whole && ask.After > 0:
		return &wire.GetMapsReply{Oldest: min(st.Oldest(), ask.After), Newest: ask.After}, nil, nil
	// A new OSD persists the map that it receives, so serve it only a map that needs no optional features stripped from
	// it.
	case st.base.Requires() == 0 && ask.Epoch <= st.base.Epoch():
		return new(mapsync.Server).Answer(plainMaps{st, st.base.Epoch()}, ask)
	}
	// use NoAccess because an old OSD logs errors with this code
	return nil, nil, wire.NoAccess.Errorf("%s", rejection.Text)
}

// plainMaps is a mapsync.Source that serves maps up to a given epoch, stripped of all fields that belong to optional
// features. It claims that all incremental changes were trimmed, so that the receiver fetches full maps.
type plainMaps struct {
	st     *State
	newest osdmap.Epoch
}

func (p plainMaps) Epoch() osdmap.Epoch                { return p.newest }
func (p plainMaps) Oldest() osdmap.Epoch               { return p.newest + 1 }
func (plainMaps) Change(osdmap.Epoch) ([]byte, bool)   { return nil, false }
func (plainMaps) MadeAt(osdmap.Epoch) osdmap.UnixMilli { return 0 }

func (p plainMaps) MapAt(e osdmap.Epoch) (*osdmap.Map, bool) {
	m, ok := p.st.MapAt(e)
	if !ok {
		return nil, false
	}
	return m.WithoutFeatures(), true
}

// keptMaps adapts a State to mapsync.DigestSource.
type keptMaps struct{ *State }

// MadeAt returns the creation time of an epoch's map, or 0 if it is no longer known.
func (k keptMaps) MadeAt(e osdmap.Epoch) osdmap.UnixMilli { return k.madeAt(e) }

// DigestAt returns the digest of an epoch's map, or 0 if it is not known.
func (k keptMaps) DigestAt(e osdmap.Epoch) uint64 { return k.digestAt(e) }
