package osd

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// moved is the state of an OSD that boots from a moved or copied store (Config.Moved). A copy has a lock of its own,
// so the earlier incarnation may still be serving from the original. Before booting, the OSD therefore tries to fence
// that incarnation, in a way that depends on its state in the osdmap:
//
//	up                        wait until it is marked down, and give up after a while
//	down                      tell all OSDs, so that they grant it no lease; wait for its last lease to expire
//	stopped cleanly, or none  boot immediately
//
// As a result, an OSD whose disk was moved to another machine boots slightly later, and a copy of a directory that is
// still in use does not boot (protocol 1.6). But the fence does not reach across a partition, so PGs do not rely on it,
// and wait for that incarnation's leases like any others (protocol 6.5).
type moved struct {
	*env
	mons        *monitors
	onConfirmed func() // called when another OSD confirms that the earlier incarnation is down

	run   wire.GID      // gid of the earlier incarnation
	up    bool          // the osdmap shows the earlier incarnation as up
	since time.Duration // when the earlier incarnation's gid or up state last changed; 0 if not recorded yet
	lease time.Duration // longest pool lease in any osdmap since the store was last used

	informed  []wire.GID    // gids of the OSDs that have confirmed that the earlier incarnation is down
	confirmed time.Duration // when an OSD last confirmed that it sees the earlier incarnation as down
	asked     time.Duration // when the other OSDs or the monitors were last notified; 0 if never
}

// ErrElsewhere means that the OSD exited because its store was moved or copied, and the earlier incarnation is still
// serving from the original.
var ErrElsewhere = errors.New("is up elsewhere")

const (
	// elsewhereFor is how long the OSD waits for its earlier incarnation to be marked down before it gives up and
	// exits. If that incarnation has stopped, the monitors mark it down within this time (see mon_osd_report_timeout).
	elsewhereFor = 15 * time.Second
	informEvery  = 500 * time.Millisecond
)

// noteLease records the longest lease of any pool in an osdmap. The earlier incarnation may still be using an older
// osdmap with longer leases.
func (w *moved) noteLease(m *osdmap.Map) {
	for p := range m.Pools() {
		w.lease = max(w.lease, time.Duration(p.LeaseMS())*time.Millisecond)
	}
}

// isNews reports whether the earlier incarnation's gid or up state has changed since it was last recorded.
func (w *moved) isNews(run wire.GID, up bool) bool {
	return w.run != run || w.up != up || w.since == 0
}

// restart starts the wait over after the earlier incarnation's gid or up state has changed.
func (w *moved) restart(run wire.GID, up bool, now time.Duration) {
	w.run, w.up, w.since = run, up, max(now, 1)
	w.informed, w.confirmed, w.asked = nil, 0, 0
}

// endEarlierRun takes the next step toward fencing a moved store's earlier incarnation. It is called repeatedly until
// mayServeElsewhere returns false.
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
			w.log(core.Info, "the directory was moved; waiting for the previous incarnation's leases to expire", "epoch", w.epoch(), "lease", w.lease)
		}
		w.informOthers(&o)
	}
}

// mayServeElsewhere reports whether a moved store's earlier incarnation may still be serving.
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
	// Add a margin for clock drift, which is at most one percent (protocol 6.2).
	return !w.now.After(max(w.since, w.confirmed) + w.lease + w.lease/8)
}

// waitUntilDown waits for the earlier incarnation to be marked down in the osdmap, and makes this OSD exit if that
// takes longer than elsewhereFor. It also notifies the leader monitor, which can mark the earlier incarnation down even
// if no other OSD is left to report its failure.
func (w *moved) waitUntilDown(o *osdmap.OSD) {
	at := "at no address"
	for _, a := range o.Addrs {
		if a.Name == "public.control" {
			at = a.Addr
		}
	}
	if run := wire.GID(o.GID); w.isNews(run, true) {
		w.restart(run, true, w.now.Mono)
		w.log(core.Warn, "another daemon is serving from the original of this directory, or was when it was moved: stop one of them", "up", at, "epoch", w.epoch())
	}
	if w.now.Mono-w.since >= elsewhereFor {
		w.exit(fmt.Errorf("osd.%d %w (%s): this directory is a copy, or was moved while that daemon was running; if it has stopped, run: zeph osd down %d",
			int32(w.cfg.ID), ErrElsewhere, at, int32(w.cfg.ID)))
		return
	}
	if w.asked == 0 || w.now.Mono-w.asked >= waitsEvery {
		w.asked = max(w.now.Mono, 1)
		w.mons.ask(wire.TypeBoot, &wire.Boot{OSD: w.cfg.ID, Store: w.super.Store, Waits: "its directory was moved"}, time.Second, func(core.Answered) {})
	}
}

// isUninformed reports whether another OSD has yet to confirm that the earlier incarnation is down. An OSD that came up
// after that incarnation was marked down need not confirm, because it never granted the incarnation a lease.
func (w *moved) isUninformed(other *osdmap.OSD, downAt osdmap.Epoch) bool {
	gid := wire.GID(other.GID)
	return gid != 0 && other.UpFrom <= downAt && !slices.Contains(w.informed, gid)
}

// mayGrantLease reports whether some OSD that is up may still grant the earlier incarnation a lease.
func (w *moved) mayGrantLease(o *osdmap.OSD) bool {
	for _, other := range w.cur.Map().OSDs() {
		if other.Up && w.isUninformed(&other, o.DownAt) {
			return true
		}
	}
	return false
}

// informOthers ensures that every other OSD has an osdmap in which the earlier incarnation is down, so that none of
// them grants it a lease. It sends each OSD a map request that carries the local epoch, and the reply shows whether
// that OSD has the same osdmap. The request also goes to the earlier incarnation itself and to OSDs that are marked
// down, because they may still be running while partitioned from the monitors. For OSDs that are unreachable because
// they are on the earlier incarnation's side of a partition, see protocol 1.6.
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

// runs returns the gids to send in a Boot request. The leader uses them to verify that the store is not a copy
// (protocol 1.3). A moved store lists only two: the gid of the incarnation that ran before the move, and its current
// gid. If an OSD has since been restarted from the original store, its gid is not in the list, so the leader rejects
// the request.
func (l *lifecycle) runs() []wire.GID {
	switch w := l.moved; {
	case w == nil:
		return l.super.GIDs
	case slices.Contains(l.super.GIDs, w.run):
		return []wire.GID{w.run, l.gid}
	}
	return []wire.GID{l.gid}
}

// isSuperseded reports whether another directory with the same store has taken this one's place in the osdmap. The
// monitors will then reject the boot (protocol 1.3).
func (l *lifecycle) isSuperseded() bool {
	o, _ := l.cur.Map().OSD(l.cfg.ID)
	return o.Store == l.super.Store && o.GID != 0 && !slices.Contains(l.super.GIDs, wire.GID(o.GID))
}

// servedAlone returns the PGs in which this store may have acknowledged writes that no other store has.
func (c *Core) servedAlone() (pgs []wire.PG) {
	for _, s := range c.pgs.order {
		if len(pgs) < wire.MaxAlonePGs && s.pg.MayHaveServedAlone(c.super.GIDs) {
			pgs = append(pgs, wire.PG(s.id))
		}
	}
	return pgs
}
