package osd

import (
	"fmt"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/mapsync"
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
func (f *fetcher) follows(r *wire.GetMapsReply, ours osdmap.UnixMilli) bool {
	return r.Newest >= f.maps.newest().Epoch() && mapsync.SameHistory(r.Made, ours)
}

// noteMonitor records whether a monitor's osdmaps continue those here. If they do not, the monitor lags behind, or has an old state. Then another
// monitor is asked next.
func (f *fetcher) noteMonitor(mon core.Peer, r *wire.GetMapsReply, ours osdmap.UnixMilli) {
	if f.follows(r, ours) {
		f.asked = true
		f.outdated = outdated{}
		return
	}
	if r.Newest < f.maps.newest().Epoch() && !f.outdated.logged {
		f.polled = min(f.polled, f.now.Mono-pollEvery+tickEvery) // ask soon: another monitor may have the maps
	}
	f.noteOutdated(mon, r.Newest)
}

// noteLeader records the epoch in the answer to a beacon. It shows whether the monitors lag behind, but not whether their maps differ.
func (f *fetcher) noteLeader(e osdmap.Epoch) {
	if e < f.epoch() {
		f.noteOutdated(f.mons.selected().Peer, e)
	} else if !f.outdated.other {
		f.outdated = outdated{}
	}
}

// noteOutdated records a monitor whose osdmaps do not continue those here.
func (f *fetcher) noteOutdated(mon core.Peer, newest osdmap.Epoch) {
	o, has := &f.outdated, f.maps.newest().Epoch()
	if o.since == 0 {
		o.since = max(f.now.Mono, 1)
	}
	o.why = fmt.Sprintf("their newest map is of epoch %d, and this osd has one of epoch %d", newest, has)
	if o.other = newest >= has; o.other {
		o.why = fmt.Sprintf("their map of epoch %d differs from that of this osd", has)
	}
	if f.phase != up || f.now.Mono-o.since > outdatedAfter {
		f.mons.failed(core.Dest{Peer: mon})
	}
}

// reportOutdated logs that the monitors have an old state, and informs them that the OSD waits.
func (f *fetcher) reportOutdated() {
	o := &f.outdated
	if o.since == 0 || f.now.Mono-o.since < outdatedAfter {
		return
	}
	if !o.logged {
		o.logged = true
		f.log(core.Error, "the monitors have an old state: waits until they are recovered (zeph-mon recover --from-osds)", "why", o.why, "epoch", f.epoch())
	}
	if f.phase != up && (o.sent == 0 || f.now.Mono-o.sent >= waitsEvery) {
		o.sent = max(f.now.Mono, 1)
		f.mons.ask(wire.TypeBoot, &wire.Boot{OSD: f.cfg.ID, Store: f.super.Store, Epoch: f.epoch(), Waits: "the monitors have an old state: " + o.why}, time.Second, func(core.Answered) {})
	}
}
