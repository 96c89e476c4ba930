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
		if w.key == k && !ws.backend.isPushable(w) {
			return true
		}
		return w.key == k && !(w.durableHere && q.acked.Compare(w.sub.Version) >= 0 && slices.Contains(w.missingOn, q.id))
	})
}

// hasUnackedWrites reports whether any write up to the given version has yet to be stored by all acting OSDs.
func (ws *writer) hasUnackedWrites(upto wire.PGVersion) bool {
	return slices.ContainsFunc(ws.inFlight, func(w *write) bool { return !w.durableOnActing && w.sub.Version.Compare(upto) <= 0 })
}

// isReplacingMissing reports whether a write has taken an object out of the missing set, while the store still has the
// outdated record that the set has been hiding from listings.
func (ws *writer) isReplacingMissing() bool {
	return slices.ContainsFunc(ws.inFlight, func(w *write) bool { return w.replacesMissing && !w.durableHere })
}

// isLagging reports whether a backfill target has yet to store a write that was already acknowledged to its client.
func (ws *writer) isLagging(q *peer) bool {
	return slices.ContainsFunc(ws.inFlight, func(w *write) bool { return w.durableOnActing && w.sub.Version.Compare(q.acked) > 0 })
}

// count returns the number of writes that not all members have stored.
func (ws *writer) count() int { return len(ws.inFlight) }

// storedOnActing returns the newest version whose log entry is durable on all acting OSDs. Unlike completeOnAll, it
// ignores missing objects, because a single unfound object would otherwise prevent deletions from freeing any space
// (23.6).
func (ws *writer) storedOnActing() wire.PGVersion {
	low := ws.durableHead()
	for _, q := range ws.group.peers {
		if q.isMember() && !q.target {
			low = earlier(low, q.acked)
		}
	}
	return low
}

// mayBeSettled is like storedOnActing, but stops at a write that the next peering may have to undo (23.21).
func (ws *writer) mayBeSettled() wire.PGVersion {
	if !ws.backend.toleratesLack() {
		if at := slices.IndexFunc(ws.inFlight, func(w *write) bool { return !w.durableOnActing }); at >= 0 {
			return earlier(ws.storedOnActing(), ws.inFlight[at].sub.Previous)
		}
	}
	return ws.storedOnActing()
}

// completeOnAll returns the newest version through which every acting OSD has all objects on disk.
func (ws *writer) completeOnAll() wire.PGVersion {
	low := completeUpto(ws.durableHead(), &ws.own.missing)
	for _, q := range ws.group.members() {
		if !q.target && q.complete.Compare(low) < 0 {
			low = q.complete
		}
	}
	return low
}

// durableHead returns the newest version through which all writes are locally durable.
func (ws *writer) durableHead() wire.PGVersion {
	head := ws.own.info.LastUpdate
	for i := len(ws.inFlight) - 1; i >= 0; i-- {
		if w := ws.inFlight[i]; !w.durableHere {
			head = w.sub.Previous
		}
	}
	return head
}
