package mon

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// getMaps answers a request for maps. Every monitor does that, even if it does not lead and its maps are old: the epoch shows
// the receiver how new a map is.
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

// keptMaps is a State as a mapsync.Source.
type keptMaps struct{ *State }

// MadeAt returns when the map of an epoch was made; 0 if that is not known any more.
func (k keptMaps) MadeAt(e osdmap.Epoch) osdmap.UnixMilli { return k.madeAt(e) }
