package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A write that is otherwise ready waits while a store may not have room for it, or while backfill targets lag behind.
// The writer keeps the SpaceTracker informed of its in-flight writes.

// maxLaggingBytes limits the acknowledged writes that a PG retains for backfill targets that are slower than the acting
// OSDs. Above this limit, new writes wait.
const maxLaggingBytes = 8 << 20

// mayContinue reports whether a throttled write should be retried, because the free space or the backfill targets'
// progress has changed since it was throttled.
func (ws *writer) mayContinue() bool {
	return ws.throttled && (ws.targetsCaughtUp || ws.spaceNews != ws.space.news)
}

// unthrottle records that the throttled writes are being retried.
func (ws *writer) unthrottle() { ws.throttled, ws.targetsCaughtUp = false, false }

// throttle decides whether a write may be ordered now, must wait, or must be rejected. If it must wait, throttle
// records the reason for mayContinue. For a write that may be ordered, growth is the result of growthOf.
func (ws *writer) throttle(k store.Key, changes []wire.Step, bulk []byte) (growth uint64, v verdict) {
	if ws.laggingBytes > maxLaggingBytes {
		ws.throttled, ws.targetsCaughtUp = true, false
		return 0, spaceLater
	}
	growth = growthOf(k, changes, bulk)
	switch {
	case !grows(changes):
		return growth, enoughSpace
	case ws.isMarkedFull():
		return 0, noSpace
	}
	ws.spaceNews = ws.space.news
	v = ws.spaceFor(growth)
	ws.throttled = ws.throttled || v == spaceLater
	return growth, v
}

// spaceFor decides whether every member's store has room for a write.
func (ws *writer) spaceFor(growth uint64) verdict {
	n := withOverhead(growth)
	v := ws.space.check(ws.cfg.OSD, ws.cfg.OSD, n, ws.m)
	for _, q := range ws.group.members() {
		v = max(v, ws.space.check(q.id, ws.cfg.OSD, n, ws.m))
	}
	return v
}

// addUnacked charges a write's growth as unacknowledged against the local store and every member's store.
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
		return // q is no longer a peer, and its share was already cleared
	}
	var sum uint64
	for _, w := range ws.inFlight {
		if w.sub.Version.Compare(q.acked) > 0 {
			sum += withOverhead(w.growth)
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
