package osd

import (
	"fmt"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// outdated is the state of an OSD whose monitors have older osdmaps than its own, or other maps of the same epochs. That happens if the folders of
// the monitors come from a backup, or if they were recovered without the newest osdmaps. The OSD keeps its osdmaps and waits. An operator can make
// new monitors from them.
type outdated struct {
	since  time.Duration // when the first answer of such a monitor came; 0: the osdmaps of the last monitor that answered continue those here
	other  bool          // the last such monitor has a different map of an epoch that is here
	why    string        // what is wrong with the osdmaps of the last such monitor
	sent   time.Duration // when the monitors were last informed that the OSD waits; 0: not yet
	logged bool          // reportOutdated has logged the problem
}

// outdatedAfter is how long monitors may lag behind this OSD before their state counts as old. A monitor that has just started, or was cut off, needs
// some time to catch up.
const outdatedAfter = 2 * time.Second

// follows reports whether a monitor's osdmaps continue those here, according to its answer. ours is when the newest map here was made, at the time of
// the request.
func (c *Core) follows(r *wire.GetMapsReply, ours osdmap.UnixMilli) bool {
	return r.Newest >= c.maps.newest().Epoch() && (r.Made == 0 || r.Made == ours)
}

// noteMonitor records whether a monitor's osdmaps continue those here. If they do not, the monitor lags behind, or has an old state. Then another
// monitor is asked next.
func (c *Core) noteMonitor(mon core.Peer, r *wire.GetMapsReply, ours osdmap.UnixMilli) {
	if c.follows(r, ours) {
		c.fetch.asked = true
		c.outdated = outdated{}
		return
	}
	if r.Newest < c.maps.newest().Epoch() && !c.outdated.logged {
		c.polled = min(c.polled, c.now.Mono-pollEvery+tickEvery) // ask soon: another monitor may have the maps
	}
	c.noteOutdated(mon, r.Newest)
}

// noteOutdated records a monitor whose osdmaps do not continue those here.
func (c *Core) noteOutdated(mon core.Peer, newest osdmap.Epoch) {
	o, has := &c.outdated, c.maps.newest().Epoch()
	if o.since == 0 {
		o.since = max(c.now.Mono, 1)
	}
	o.why = fmt.Sprintf("their newest map is of epoch %d, and this osd has one of epoch %d", newest, has)
	if o.other = newest >= has; o.other {
		o.why = fmt.Sprintf("their map of epoch %d differs from that of this osd", has)
	}
	if c.phase != up || c.now.Mono-o.since > outdatedAfter {
		c.mons.failed(core.Dest{Peer: mon})
	}
}

// reportOutdated logs that the monitors have an old state, and informs them that the OSD waits.
func (c *Core) reportOutdated() {
	o := &c.outdated
	if o.since == 0 || c.now.Mono-o.since < outdatedAfter {
		return
	}
	if !o.logged {
		o.logged = true
		c.log(core.Error, "the monitors have an old state: waits until they are recovered (zeph-mon recover --from-osds)", "why", o.why, "epoch", c.epoch())
	}
	if c.phase != up && (o.sent == 0 || c.now.Mono-o.sent >= waitsEvery) {
		o.sent = max(c.now.Mono, 1)
		c.mons.ask(wire.TypeBoot, &wire.Boot{OSD: c.cfg.ID, Store: c.super.Store, Epoch: c.epoch(), Waits: "the monitors have an old state: " + o.why}, time.Second, func(core.Answered) {})
	}
}
