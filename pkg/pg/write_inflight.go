package pg

import (
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The PG's other components use these methods to inspect the writer's in-flight writes.

// isWritingTo reports whether a write to the range is in flight, meaning that not all members have stored it.
func (ws *writer) isWritingTo(keys keyRange) bool {
	return slices.ContainsFunc(ws.inFlight, func(w *write) bool { return keys.holds(w.key) })
}

// mayPush reports whether recovery may push an object to a member. A push is normally not allowed while a write to the
// object is in flight, because a replica that has not received the write would reject the push, and the local store may
// not have the new version yet. The exception is when all in-flight writes to the object are waiting only for this
// push.
func (ws *writer) mayPush(k store.Key, q *peer) bool {
	return !slices.ContainsFunc(ws.inFlight, func(w *write) bool {
		if w.key == k && ws.isErasure() && ws.storedOnActing().Compare(w.sub.Version) < 0 {
			return true // a push now would be decoded from shards that do not have this write yet
		}
		return w.key == k && !(w.durableHere && q.acked.Compare(w.sub.Version) >= 0 && slices.Contains(w.lackedBy, q.id))
	})
}

// hasUnackedWrites reports whether any write up to the given version has yet to be stored by all acting OSDs.
func (ws *writer) hasUnackedWrites(upto wire.PGVersion) bool {
	return slices.ContainsFunc(ws.inFlight, func(w *write) bool { return !w.durableOnActing && w.sub.Version.Compare(upto) <= 0 })
}

// isLagging reports whether a backfill target has yet to store a write that was already acknowledged to its client.
func (ws *writer) isLagging(q *peer) bool {
	return slices.ContainsFunc(ws.inFlight, func(w *write) bool { return w.durableOnActing && w.sub.Version.Compare(q.acked) > 0 })
}

// count returns the number of writes that not all members have stored.
func (ws *writer) count() int { return len(ws.inFlight) }
