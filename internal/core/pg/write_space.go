package pg

import (
	"fmt"
	"strings"

	"zeph/internal/core/headroom"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A write that is otherwise ready waits while a store may not have room for it, or while backfill targets lag behind.
// The writer keeps the SpaceTracker informed of its in-flight writes.

// maxLaggingBytes limits the acknowledged writes that a PG retains for backfill targets that are slower than the acting
// OSDs. Above this limit, new writes wait.
const maxLaggingBytes = 8 << 20

// mayContinue reports whether a throttled write should be retried, because the free space or the backfill targets'
// progress has changed since it was throttled, or because there is memory for its shards.
func (ws *writer) mayContinue() bool {
	hasNews := ws.throttled && (ws.targetsCaughtUp || ws.spaceNews != ws.space.news)
	gotMemory := ws.needsMemory && ws.backend.hasMemory()
	return hasNews || gotMemory
}

// unthrottle records that the throttled writes are being retried.
func (ws *writer) unthrottle() {
	ws.throttled, ws.targetsCaughtUp, ws.needsMemory = false, false, false
}

// awaitTargets reports whether writes must wait because backfill targets lag behind.
func (ws *writer) awaitTargets() bool {
	if ws.laggingBytes <= maxLaggingBytes {
		return false
	}
	ws.throttled, ws.targetsCaughtUp = true, false
	return true
}

// throttle is the step of startWrite that checks for free space, and sets w.growth. If the write must wait, throttle
// records why, so that mayContinue can tell when to retry it.
func (ws *writer) throttle(w *write) outcome {
	if ws.awaitTargets() {
		return waiting
	}
	steps, bulk := w.largest()
	w.growth = ws.host.growthOf(w.key, steps, bulk)
	if !wire.NeedsSpace(steps) {
		return undecided
	}
	// Truncating or zeroing part of a stripe writes parity, which needs store space but adds nothing to the pool.
	addsData := wire.NeedsSpace(w.sub.Steps)
	if addsData && ws.pool.Flags&osdmap.PoolFullQuota != 0 {
		return ws.queue.failOp(w.op, wire.Full.Errorf("pool '%s' has reached its quota", ws.pool.Name))
	}
	ws.spaceNews = ws.space.news
	switch v, full := ws.spaceFor(w.key, w.growth); {
	case v == noSpace:
		return ws.queue.failOp(w.op, ws.rejectFor(full, w.growth))
	case addsData && ws.m.Has(osdmap.FlagFull):
		return ws.queue.failOp(w.op, ws.fullError("the cluster is full; zeph health names the full OSDs"))
	case addsData && ws.pool.Flags&osdmap.PoolFull != 0:
		return ws.queue.failOp(w.op, ws.fullError("pool '%s' is full", ws.pool.Name))
	case v == spaceLater:
		ws.throttled = true
		return waiting
	}
	return undecided
}

// spaceFor decides whether every store that applies a write has room for it, and returns the OSDs that do not. A
// backfill target needs no room for an object beyond its cursor, because it only logs the write.
func (ws *writer) spaceFor(k store.Key, growth uint64) (v verdict, full []osdmap.OSDID) {
	check := func(id osdmap.OSDID) {
		one := ws.space.check(id, ws.cfg.OSD, headroom.WithOverhead(growth), ws.m)
		v = max(v, one)
		if one == noSpace {
			full = append(full, id)
		}
	}
	check(ws.cfg.OSD)
	for _, q := range ws.group.members() {
		if !q.target || !isBeyondCursor(q.info, k) {
			check(q.id)
		}
	}
	return v, full
}

// rejectFor records that a write does not fit on some OSDs, and returns the error for the client.
func (ws *writer) rejectFor(full []osdmap.OSDID, growth uint64) *wire.Error {
	var texts []string
	for _, id := range full {
		ws.space.noteRejected(id, growth, ws.now.Mono)
		s := ws.space.reportOf(id, ws.cfg.OSD)
		texts = append(texts, fmt.Sprintf("%v has used %s %% of %s and accepts writes of at most %s", id,
			status.Share(s.Used, s.Size).Percent(), units.SizeText(s.Size),
			units.SizeText(ws.space.limitsOf(ws.m).LargestWrite(s.Used, s.Size))))
	}
	return ws.fullError("pg %v has no space for %s: %s", ws.cfg.PG, units.SizeText(growth), strings.Join(texts, "; "))
}

// fullError returns the error for a write that is rejected for lack of space.
func (ws *writer) fullError(format string, args ...any) *wire.Error {
	return wire.Full.Errorf("%s%s", fmt.Sprintf(format, args...), ws.m.SnapSpaceHint(ws.cfg.PG.Pool))
}

// addUnacked adds n bytes to the unacknowledged growth of the local store and of every member's store.
func (ws *writer) addUnacked(n uint64) {
	ws.space.setUnacked(ws.cfg.OSD, ws.localGrowth, ws.localGrowth+n)
	ws.localGrowth += n
	for _, q := range ws.group.members() {
		ws.space.setUnacked(q.id, q.unackedGrowth, q.unackedGrowth+n)
		q.unackedGrowth += n
	}
}

// recountUnacked recomputes a member's unacknowledged growth after it has acknowledged writes.
func (ws *writer) recountUnacked(q *peer) {
	if ws.group.peerOf(q.id) != q {
		return // q is no longer a peer, so its unacknowledged growth has already been cleared
	}
	var sum uint64
	for _, w := range ws.inFlight {
		if w.sub.Version.Compare(q.acked) > 0 {
			sum += headroom.WithOverhead(w.growth)
		}
	}
	ws.space.setUnacked(q.id, q.unackedGrowth, sum)
	q.unackedGrowth = sum
}

// subtractOwnUnacked subtracts a write that is now durable locally from the local store's unacknowledged growth.
func (ws *writer) subtractOwnUnacked(n uint64) {
	ws.space.setUnacked(ws.cfg.OSD, ws.localGrowth, ws.localGrowth-n)
	ws.localGrowth -= n
}

// clearAllUnacked clears this PG's contribution to every store's unacknowledged growth when the interval ends.
func (ws *writer) clearAllUnacked() {
	ws.space.setUnacked(ws.cfg.OSD, ws.localGrowth, 0)
	ws.localGrowth = 0
	for _, q := range ws.group.peers {
		ws.clearUnacked(q)
	}
}

// clearUnacked clears this PG's contribution to one member's unacknowledged growth.
func (ws *writer) clearUnacked(q *peer) {
	ws.space.setUnacked(q.id, q.unackedGrowth, 0)
	q.unackedGrowth = 0
}
