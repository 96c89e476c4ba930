package osd

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// outdated tracks monitors whose osdmap history is behind this OSD's or has diverged from it. That happens when the
// monitors' directories are restored from a backup, or rebuilt without the newest osdmaps. The OSD keeps its osdmaps
// and waits, so that an operator can rebuild the monitors from them.
type outdated struct {
	// since is when an outdated monitor first replied. It is 0 if the latest monitor reply was consistent with the
	// local maps.
	since  time.Duration
	other  bool          // the last outdated monitor's osdmap history has diverged from this OSD's
	why    string        // describes how the last outdated monitor's osdmaps are wrong
	sent   time.Duration // when the monitors were last told that the OSD is waiting; 0 if never
	logged bool          // reportOutdated has logged the problem
}

// outdatedAfter is how long the monitors may lag behind this OSD before their state is considered stale. A monitor that
// has just started or was partitioned needs some time to catch up.
const outdatedAfter = 2 * time.Second

// follows reports whether a reply shows that the monitor has the same osdmap history as this OSD and is not behind it.
// The ours argument identifies the newest local osdmap at the time the request was sent.
func (f *fetcher) follows(r *wire.GetMapsReply, ours mapsync.Identity) bool {
	return r.Newest >= f.maps.newest().Epoch() && ours.Fits(r)
}

// noteMonitor records whether a monitor has the same osdmap history as this OSD and is not behind it. A monitor that
// fails this check is lagging or stale, so the next request goes to another monitor.
func (f *fetcher) noteMonitor(mon core.Peer, r *wire.GetMapsReply, ours mapsync.Identity) {
	has := f.maps.newest().Epoch()
	if f.follows(r, ours) {
		f.asked = true
		if r.Digest != 0 || !mapsync.Trimmed(r, has) { // otherwise only the full map can show a divergence
			f.outdated = outdated{}
		}
		return
	}
	if r.Newest >= has {
		f.noteOutdated(mon, true, fmt.Sprintf("their map of epoch %d differs from this OSD's", has))
		return
	}
	if !f.outdated.logged {
		f.polled = min(f.polled, f.now.Mono-pollEvery+tickEvery) // poll again soon: another monitor may have the maps
	}
	f.noteBehind(mon, r.Newest)
}

// noteLeader checks the leader's epoch from a beacon reply. The epoch alone shows whether the monitors are behind this
// OSD, but not whether their osdmap history has diverged.
func (f *fetcher) noteLeader(e osdmap.Epoch) {
	if e < f.epoch() {
		f.noteBehind(f.mons.selected().Peer, e)
	} else if !f.outdated.other {
		f.outdated = outdated{}
	}
}

// noteBehind records a monitor whose newest epoch is older than this OSD's.
func (f *fetcher) noteBehind(mon core.Peer, newest osdmap.Epoch) {
	f.noteOutdated(mon, false, fmt.Sprintf("their newest map is epoch %d, but this OSD has epoch %d", newest, f.maps.newest().Epoch()))
}

// noteOutdated records a monitor that is behind this OSD, or whose osdmap history has diverged from this OSD's.
func (f *fetcher) noteOutdated(mon core.Peer, diverged bool, why string) {
	o := &f.outdated
	if o.since == 0 {
		o.since = max(f.now.Mono, 1)
	}
	o.other, o.why = diverged, why
	if f.phase != up || f.now.Mono-o.since > outdatedAfter {
		f.mons.failed(core.Dest{Peer: mon})
	}
}

// reportOutdated logs that the monitors' state is stale, and tells them that the OSD is waiting.
func (f *fetcher) reportOutdated() {
	o := &f.outdated
	if o.since == 0 || f.now.Mono-o.since < outdatedAfter {
		return
	}
	if !o.logged {
		o.logged = true
		f.log(core.Error, "the monitors have an old state: waiting until they are recovered, or restarted with the right disks (zeph health detail)", "why", o.why, "epoch", f.epoch())
	}
	if (f.phase != up || o.other) && (o.sent == 0 || f.now.Mono-o.sent >= waitsEvery) {
		o.sent = max(f.now.Mono, 1)
		report := &wire.Boot{
			OSD: f.cfg.ID, Store: f.super.Store, Epoch: f.epoch(), Diverged: o.other,
			Waits: "the monitors have an old state: " + o.why,
		}
		f.mons.ask(wire.TypeBoot, report, time.Second, func(core.Answered) {})
	}
}
