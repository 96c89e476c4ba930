package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A write that is ready waits while a store may lack the space for it, or while targets of backfill lag behind. The writer
// keeps the SpaceTracker informed about its writes that are under way.

// maxLaggingBytes limits the acknowledged writes that a PG keeps for targets of backfill that are slower than the acting OSDs.
// Beyond it, writes wait.
const maxLaggingBytes = 8 << 20

// mayContinue reports whether a write waits for space or for targets of backfill, and there is news about them.
func (ws *writer) mayContinue() bool {
	return ws.throttled && (ws.targetsCaughtUp || ws.spaceNews != ws.space.news)
}

// unthrottle notes that the writes that wait are tried again.
func (ws *writer) unthrottle() { ws.throttled, ws.targetsCaughtUp = false, false }

// throttle decides whether a write may be ordered now, has to wait, or must be refused. If it has to wait, throttle notes what for,
// see mayContinue. growth is the result of growthOf for a write that may be ordered.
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

// spaceFor returns whether the stores of all members have space for a write.
func (ws *writer) spaceFor(growth uint64) verdict {
	n := withOverhead(growth)
	v := ws.space.check(ws.cfg.OSD, ws.cfg.OSD, n, ws.m)
	for _, q := range ws.group.members() {
		v = max(v, ws.space.check(q.id, ws.cfg.OSD, n, ws.m))
	}
	return v
}

// addUnacked adds the growth of a write to the unacknowledged growth of all members and of this store.
func (ws *writer) addUnacked(n uint64) {
	ws.space.setUnacked(ws.cfg.OSD, ws.localGrowth, ws.localGrowth+n)
	ws.localGrowth += n
	for _, q := range ws.group.members() {
		ws.space.setUnacked(q.id, q.unackedGrowth, q.unackedGrowth+n)
		q.unackedGrowth += n
	}
}

// recountUnacked computes the unacknowledged growth of a member again, after it has acknowledged writes.
func (ws *writer) recountUnacked(q *peer) {
	if ws.group.peerOf(q.id) != q {
		return // it is not a peer any more, and its share was cleared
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

// subtractOwnUnacked subtracts the growth of a write from the unacknowledged growth of this store, where it is durable now.
func (ws *writer) subtractOwnUnacked(n uint64) {
	ws.space.setUnacked(ws.cfg.OSD, ws.localGrowth, ws.localGrowth-n)
	ws.localGrowth -= n
}

// clearAllUnacked removes this PG's share of the unacknowledged growth of all stores, because the interval ends.
func (ws *writer) clearAllUnacked() {
	ws.space.setUnacked(ws.cfg.OSD, ws.localGrowth, 0)
	ws.localGrowth = 0
	for _, q := range ws.group.peers {
		ws.clearUnacked(q)
	}
}

// clearUnacked removes this PG's share of the unacknowledged growth of one member.
func (ws *writer) clearUnacked(q *peer) {
	ws.space.setUnacked(q.id, q.unackedGrowth, 0)
	q.unackedGrowth = 0
}
