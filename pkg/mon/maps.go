package mon

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// getMaps serves a request for maps. Any monitor can do so, even a follower with stale maps, because the epoch tells
// the receiver how recent a map is.
func (c *Core) getMaps(a asker, ask *wire.GetMaps) {
	if c.st.m == nil {
		c.fail(a, wire.NoQuorum.Errorf("%v has no map yet", c.entity))
		return
	}
	r, part, err := c.mapServer.Answer(keptMaps{c.st}, ask)
	if err != nil {
		c.fail(a, err)
		return
	}
	r.Monmap = c.monmap(ask.Mons)
	c.reply(a, r, part)
}

// keptMaps adapts a State to mapsync.Source.
type keptMaps struct{ *State }

// MadeAt returns when the map of an epoch was made, or 0 if that is no longer known.
func (k keptMaps) MadeAt(e osdmap.Epoch) osdmap.UnixMilli { return k.madeAt(e) }
