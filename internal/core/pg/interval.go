package pg

import (
	"fmt"
	"slices"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// open initializes the PG from the store.
func (pg *PG) open(ev Open) {
	pg.own.load(ev.Image)
	pg.bounds.assumeAll(pg.own.info.Past)
	if ev.Base.Map != nil {
		pg.m = ev.Base.Map
		pool, _ := pg.m.Pool(pg.cfg.PG.Pool)
		pg.setPool(pool)
		// This incarnation of the OSD is not a member of the stored interval, so the PG takes the non-primary role
		// until the next map starts a new interval.
		pg.rep = newReplica(pg)
	}
	if pg.own.info.BeingRemoved {
		pg.removing = &removal{slice: firstRemoveSlice}
		pg.removeSlice()
	}
}

// create initializes a PG that is not in the store, reconstructing its past intervals from the old maps (11.1).
func (pg *PG) create(ev Create) {
	pool, _ := ev.Views[len(ev.Views)-1].Map.Pool(pg.cfg.PG.Pool)
	for _, v := range ev.Views {
		pg.Replay(pool, v)
	}
	var t store.Txn
	t.MakePG(pg.cfg.PG, pool.PGNum)
	if ev.Damaged {
		pg.createCorrupt(&t)
		return
	}
	pg.intervalSeq++
	pg.own.putInfo(&t)
	pg.host.submit(&t, nil)
	pg.startInterval()
}

// Replay passes one of the views of Create.Views ahead of that event, so that the caller need not hold them all. pool is
// the PG's pool in the current map. The caller may leave out any epoch in which no interval can start or end.
func (pg *PG) Replay(pool osdmap.Pool, v View) {
	prev := pg.m
	pg.m = v.Map
	if prev == nil {
		pg.setPool(pool)
		pg.own.info = wire.PGInfo{Created: pool.Created, PGNum: pool.PGNum, Cleared: pool.Created, Interval: pg.intervalOf(v)}
		pg.own.info.Audit = wire.AuditDone
		pg.own.info.Interval.CutOff = v.Map.Epoch() > pool.Created
	} else if next := pg.intervalOf(v); !pg.continues(prev, &next) {
		pg.closeInterval(prev, v.Map.Epoch())
		pg.own.info.Interval = next
	}
}

// newMap processes the next epoch (3.1).
func (pg *PG) newMap(v View) {
	if pg.removed || v.Map.Epoch() <= pg.Epoch() {
		return
	}
	prev := pg.m
	gap := prev == nil || v.Map.Epoch() != prev.Epoch()+1
	pg.m = v.Map
	if !v.Map.HasPG(pg.cfg.PG) {
		pg.poolAbsent(!gap && prev.HasPG(pg.cfg.PG))
		return
	}
	next := pg.intervalOf(v)
	oldUp := pg.iv.Up
	same := !gap && pg.continues(prev, &next)
	if same && pg.intervalSeq > 0 {
		pg.own.noteShutdowns()
		pg.continueInterval()
		return
	}
	if same {
		return // the PG is still starting up, and more maps will follow
	}
	pg.stop(wire.Interrupted.Errorf("pg %v has a new interval", pg.cfg.PG))
	if gap {
		// The intervening maps were trimmed. Maps are trimmed only after the PG has been clean in a later epoch, so
		// this replica's peers have the history that it is missing (3.4).
		pg.own.info.Past, pg.own.info.Cleared = nil, v.Map.Epoch()
		next.CutOff = true
	} else {
		pg.closeInterval(prev, v.Map.Epoch())
		pg.own.noteShutdowns()
	}
	pg.own.info.Interval, pg.kept = next, false
	// Keep the previously recorded cause of data movement if the up set is unchanged, because a pg_temp change alone
	// moves no data.
	if pg.cause == "" || !slices.Equal(oldUp, next.Up) {
		pg.cause = fmt.Sprintf("epoch %d: up %v, previously %v", next.First, next.Up, oldUp)
	}
	var t store.Txn
	pg.cancelRemoval(&t)
	if pg.removing == nil {
		onlyInterval := len(t.Ops) == 0
		pg.own.putInfo(&t)
		pg.host.submit(&t, nil)
		if pg.rejection == nil {
			pg.host.submitted[len(pg.host.submitted)-1].onlyInterval = onlyInterval
		}
	}
	pg.startInterval()
	if pg.removing != nil {
		pg.resumeRemoval()
	}
}

// intervalOf returns the interval that would start with this map.
func (pg *PG) intervalOf(v View) wire.PGInterval {
	pool, _ := v.Map.Pool(pg.cfg.PG.Pool)
	iv := wire.PGInterval{
		First: v.Map.Epoch(), Primary: osdmap.NoOSD, Size: pool.Size, MinSize: pool.MinSize,
		Lease: uint64(pool.LeaseMS()) * 1000,
	}
	iv.Up = append(iv.Up, v.Mapping.UpMembers()...)
	primary := v.Mapping.ActingPrimary
	if v.Map.IsUp(primary) {
		iv.Primary = primary
		iv.Acting = append(iv.Acting, memberOf(v.Map, primary))
	}
	for _, id := range v.Mapping.Acting {
		if id != primary && v.Map.IsUp(id) { // skip holes in the acting set, which are not members (4.2)
			iv.Acting = append(iv.Acting, memberOf(v.Map, id))
		}
	}
	return iv
}

// memberOf returns an OSD as an interval member, with its current store and gid.
func memberOf(m *osdmap.Map, id osdmap.OSDID) wire.PGMember {
	o, _ := m.OSD(id)
	return wire.PGMember{OSD: id, Store: o.Store, GID: wire.GID(o.GID)}
}

// continues reports whether the current interval carries over into the new map, pg.m. prev is the previous map, and
// next is the result of intervalOf for pg.m. A split ends the interval for both resulting PGs, even if their members
// stay the same (4.1).
func (pg *PG) continues(prev *osdmap.Map, next *wire.PGInterval) bool {
	return sameInterval(&pg.own.info.Interval, next) && pg.spanIn(prev) == pg.spanIn(pg.m)
}

// sameInterval reports whether a and b describe the same interval (4.1). It also compares the members' gids and store
// UUIDs, because one of the intervals may have been loaded from disk and predate an OSD restart.
func sameInterval(a, b *wire.PGInterval) bool {
	return placementOf(a).Equal(placementOf(b)) && slices.Equal(a.Acting, b.Acting)
}

// placementOf extracts the fields that define an interval.
func placementOf(iv *wire.PGInterval) placement.Interval {
	return placement.Interval{
		Up: iv.Up, Acting: osdsOf(iv.Acting), Primary: iv.Primary, Size: iv.Size, MinSize: iv.MinSize,
		LeaseMS: uint32(iv.Lease / 1000),
	}
}

// closeInterval appends the current interval to the past intervals if it may have accepted writes. last is the
// interval's final map, and next is the first epoch of the new interval.
func (pg *PG) closeInterval(last *osdmap.Map, next osdmap.Epoch) {
	iv := pg.own.info.Interval
	iv.Last = next - 1
	iv.Wrote = pg.mayHaveWritten(&iv, last)
	if iv.Wrote { // only intervals that may have served reads or writes need to be remembered
		pg.own.info.Past = append(slices.Clone(pg.own.info.Past), iv)
		pg.own.compactPast()
	}
}

// mayHaveWritten reports whether writes may have been acknowledged in an interval (4.2).
func (pg *PG) mayHaveWritten(iv *wire.PGInterval, last *osdmap.Map) bool {
	if len(iv.Acting) == 0 {
		return false
	}
	wasClean := iv.First <= pg.own.info.LEC && pg.own.info.LEC <= iv.Last
	if iv.CutOff || wasClean {
		return true
	}
	if len(iv.Acting) < int(iv.MinSize) {
		return false
	}
	o, _ := last.OSD(iv.Primary)
	return o.UpFrom <= iv.First && iv.First <= o.UpThru
}

// stop ends all work in the current interval; no reply from that interval is sent afterwards (5.1). Pending client
// operations fail with the given error, and the clients resend them.
func (pg *PG) stop(reason *wire.Error) {
	pg.intervalSeq++
	pg.host.leaveDiskQueue()
	if pg.pri != nil {
		pg.pri.stop(reason)
	}
	if pg.rep != nil {
		pg.rep.writer.dropAll()
		pg.rep.backend.stop(reason)
	}
	pg.pri, pg.rep = nil, nil
	pg.own.dropTemps()
	pg.bounds.endInterval()
	pg.host.emit(ReleaseReservation{PG: pg.cfg.PG})
	pg.host.emit(ReleaseReservation{PG: pg.cfg.PG, Remote: true})
	pg.host.emit(ReleaseReservation{PG: pg.cfg.PG, Scrub: true})
	pg.host.emit(ReleaseReservation{PG: pg.cfg.PG, Remote: true, Scrub: true})
}

// startInterval starts the new interval, as either primary or replica.
func (pg *PG) startInterval() {
	pool, _ := pg.m.Pool(pg.cfg.PG.Pool)
	pg.setPool(pool)
	iv := pg.iv
	pg.host.logInfo("pg interval", "up", iv.Up, "acting", osdsOf(iv.Acting), "primary", iv.Primary)
	pg.cfg.Sched.NotePeering(pg.now.Mono)
	if pg.rejection != nil {
		pg.stepAside()
		return
	}
	if iv.Primary == pg.cfg.OSD && iv.Acting[0].GID == pg.cfg.GID {
		pg.startPeering(1)
		return
	}
	pg.dropCarriedScrub()
	pg.rep = newReplica(pg)
	pg.rep.announce()
}

// startPeering makes this OSD the primary, for a new interval or for another round of the current one.
func (pg *PG) startPeering(round uint64) {
	pg.pri = newPrimary(pg, round)
	pg.pri.peering.advance()
}

// continueInterval processes a new epoch within the same interval. Other OSDs may have come up, gone down or been
// marked lost.
func (pg *PG) continueInterval() {
	pg.pool, _ = pg.m.Pool(pg.cfg.PG.Pool)
	if pg.pri != nil {
		pg.pri.peering.refreshPeers()
		pg.pri.peering.advance()
	}
}

// headFor returns a message's header and sender. It returns false unless the message was sent by a peer OSD's current
// incarnation to this OSD's current incarnation.
func (pg *PG) headFor(r core.Received) (h *wire.PGHead, from osdmap.OSDID, ok bool) {
	body, ok := r.Body.(interface{ Head() *wire.PGHead })
	if !ok || pg.m == nil {
		return nil, osdmap.NoOSD, false
	}
	from, known := pg.host.osdOf(r.From)
	return body.Head(), from, known && body.Head().To == pg.cfg.GID
}

// adoptIntervalStart adopts the primary's value for the interval's first epoch. The primary may know an earlier first
// epoch, because it may still have maps that this OSD no longer has.
func (pg *PG) adoptIntervalStart(r core.Received) {
	h, from, ok := pg.headFor(r)
	if iv := pg.iv; ok && iv.CutOff && from == iv.Primary && h.Interval < iv.First {
		iv.First = h.Interval
	}
}

// isCurrent reports whether a message belongs to the current interval and is addressed to this incarnation (4.5).
func (pg *PG) isCurrent(r core.Received) bool {
	h, _, ok := pg.headFor(r)
	if !ok {
		return false
	}
	iv := pg.iv
	if h.Interval == iv.First {
		return true
	}
	// Also accept a stray's unsolicited notification with a later start epoch. A stray that is missing the interval's
	// first maps records a later start for the same interval.
	_, stray := r.Body.(*wire.PGNotify)
	return stray && h.Round == 0 && h.Interval > iv.First && h.Interval <= pg.Epoch()
}
