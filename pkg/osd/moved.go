package osd

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// moved is the state of an OSD that boots from a moved or copied store (Config.Moved). Usually the lock of a store proves that its earlier run has
// ended (protocol 6.5). But a copy has a lock of its own, so the earlier run may still serve from the original. What the OSD does before it boots
// depends on the osdmap:
//
//	it has the earlier run up                  wait until that run is down, and give up after a while
//	it has the earlier run down                make sure that all OSDs know that, so that they grant no lease; wait until the last lease has ended
//	the run sent a goodbye, or there was none  boot at once
//
// So an OSD whose disk moved to another machine boots a little later, and a copy of a folder that is in use never does (protocol 1.6).
type moved struct {
	*env
	mons        *monitors
	onConfirmed func() // called when another OSD has confirmed that the earlier run is down

	run   wire.GID      // the earlier run
	up    bool          // the osdmap has that run up
	since time.Duration // since when up has its value; 0: it has none yet
	lease time.Duration // longest lease of any pool, in all osdmaps since the store was last used

	informed  []wire.GID    // runs of other OSDs that have confirmed that the earlier run is down
	confirmed time.Duration // when the last of them confirmed that
	asked     time.Duration // when the other OSDs, or the monitors, were last informed; 0: not yet
}

// ErrElsewhere means that an OSD has ended because its store was moved or copied, and the earlier run still serves from the original.
var ErrElsewhere = errors.New("is up elsewhere")

const (
	elsewhereFor = 15 * time.Second // how long to wait for the earlier run; one that has ended is marked down sooner, see mon_osd_report_timeout
	informEvery  = 500 * time.Millisecond
)

// noteLease records the longest lease of the pools in an osdmap. The earlier run may still have an older osdmap, with longer leases.
func (w *moved) noteLease(m *osdmap.Map) {
	for p := range m.Pools() {
		w.lease = max(w.lease, time.Duration(p.LeaseMS())*time.Millisecond)
	}
}

// isNews reports whether the osdmap newly has an earlier run up, or down.
func (w *moved) isNews(run wire.GID, up bool) bool {
	return w.run != run || w.up != up || w.since == 0
}

// restart begins to wait for the end of an earlier run that the osdmap has up, or down.
func (w *moved) restart(run wire.GID, up bool, now time.Duration) {
	w.run, w.up, w.since = run, up, max(now, 1)
	w.informed, w.confirmed, w.asked = nil, 0, 0
}

// endEarlierRun takes the steps after which the earlier run of a moved store cannot serve any more. It is called until mayServeElsewhere returns
// false.
func (w *moved) endEarlierRun() {
	o, known := w.cur.Map().OSD(w.cfg.ID)
	run := wire.GID(o.GID)
	switch {
	case !known || run == 0 || o.Store != w.super.Store:
		w.run = 0
	case o.Up:
		w.waitUntilDown(&o)
	case o.Goodbye:
		w.run = run
	default:
		if w.isNews(run, false) {
			w.restart(run, false, w.now.Mono)
			w.log(core.Info, "the folder was moved: waits until the leases of its last run have ended", "epoch", w.epoch(), "lease", w.lease)
		}
		w.informOthers(&o)
	}
}

// mayServeElsewhere reports whether the earlier run of a moved store may still serve.
func (w *moved) mayServeElsewhere() bool {
	o, known := w.cur.Map().OSD(w.cfg.ID)
	switch {
	case !known || o.GID == 0 || o.Store != w.super.Store:
		return false
	case o.Up:
		return true
	case o.Goodbye:
		return false
	case w.now.Mono-w.since < elsewhereFor && w.mayGrantLease(&o):
		return true
	}
	return !w.now.After(max(w.since, w.confirmed) + w.lease + w.lease/8) // the rates of clocks differ by at most one percent (protocol 6.2)
}

// waitUntilDown waits for the end of a run that the osdmap has up. After elsewhereFor it ends this OSD instead. It also informs the leader, which
// checks the earlier run if no OSD is left to report it.
func (w *moved) waitUntilDown(o *osdmap.OSD) {
	at := "at no address"
	for _, a := range o.Addrs {
		if a.Name == "public.control" {
			at = a.Addr
		}
	}
	if run := wire.GID(o.GID); w.isNews(run, true) {
		w.restart(run, true, w.now.Mono)
		w.log(core.Warn, "another daemon serves from the original of this folder, or served from it when it was moved: stop one of them", "up", at, "epoch", w.epoch())
	}
	if w.now.Mono-w.since >= elsewhereFor {
		w.exit(fmt.Errorf("osd.%d %w (%s): this folder is a copy, or was moved while that daemon ran; if it does not run any more: zeph osd down %d",
			int32(w.cfg.ID), ErrElsewhere, at, int32(w.cfg.ID)))
		return
	}
	if w.asked == 0 || w.now.Mono-w.asked >= waitsEvery {
		w.asked = max(w.now.Mono, 1)
		w.mons.ask(wire.TypeBoot, &wire.Boot{OSD: w.cfg.ID, Store: w.super.Store, Waits: "its folder was moved"}, time.Second, func(core.Answered) {})
	}
}

// isUninformed reports whether another OSD still has to confirm that the earlier run is down. An OSD that came up after that never granted it a
// lease.
func (w *moved) isUninformed(other *osdmap.OSD, downAt osdmap.Epoch) bool {
	gid := wire.GID(other.GID)
	return gid != 0 && other.UpFrom <= downAt && !slices.Contains(w.informed, gid)
}

// mayGrantLease reports whether some OSD that is up may still grant the earlier run a lease.
func (w *moved) mayGrantLease(o *osdmap.OSD) bool {
	for _, other := range w.cur.Map().OSDs() {
		if other.Up && w.isUninformed(&other, o.DownAt) {
			return true
		}
	}
	return false
}

// informOthers makes sure that all other OSDs know that the earlier run is down, so that they grant it no lease. The request for osdmaps has the
// epoch here, and the answer shows that the other OSD has that osdmap, too. OSDs that are down may still run, cut off from the monitors. They get the
// request if they can be reached, and so does the earlier run itself. Protocol 1.6 describes the remaining case: OSDs that are cut off together with
// that run.
func (w *moved) informOthers(o *osdmap.OSD) {
	if w.asked != 0 && w.now.Mono-w.asked < informEvery {
		return
	}
	w.asked = max(w.now.Mono, 1)
	for id, other := range w.cur.Map().OSDs() {
		if !w.isUninformed(&other, o.DownAt) {
			continue
		}
		gid := wire.GID(other.GID)
		if to, ok := w.dest(id); ok {
			w.call(core.Send{To: to, Class: wire.Control, Type: wire.TypeGetMaps, Body: &wire.GetMaps{After: w.epoch()}, Reserved: true}, informEvery, func(a core.Answered) {
				if r, ok := a.Body.(*wire.GetMapsReply); ok && r.Newest >= o.DownAt && w.run == wire.GID(o.GID) && !slices.Contains(w.informed, gid) {
					w.informed, w.confirmed = append(w.informed, gid), w.now.Mono
					w.onConfirmed()
				}
			})
		}
	}
}

// runs returns the gids for a Boot request, which prove that the store is not a copy (protocol 1.3). For a moved store these are only the gid of the
// earlier run that has ended, and its own. So if the original was started again since, the leader refuses the Boot.
func (l *lifecycle) runs() []wire.GID {
	switch w := l.moved; {
	case w == nil:
		return l.super.GIDs
	case slices.Contains(l.super.GIDs, w.run):
		return []wire.GID{w.run, l.gid}
	}
	return []wire.GID{l.gid}
}
