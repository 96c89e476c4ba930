package pg

import (
	"errors"
	"slices"
	"sort"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/erasure"
	"zeph/internal/core/headroom"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// writer handles each client write, from when it reaches the head of its object's queue until the reply is sent (7.2):
//
//	startWrite ─▶ orderWrite ─▶ localReplica.apply ───────────────────▶ completeWrites ─▶ endWrite
//	decide        give it   └─▶ sendWrites ─▶ handleSubWriteReply ──┘  when all acting    reply and
//	              a version     to each member                      OSDs have it       release the lock
type writer struct {
	*env
	own      *localReplica
	group    *group
	queue    *queue
	recovery healing
	scrub    findingKeeper
	backend  ioBackend
	pg       restarter

	// writes that have been assigned a version but are not yet stored by every member, oldest first
	inFlight        []*write
	localGrowth     uint64 // potential growth of the local store from writes not yet durable here, in bytes
	laggingBytes    int    // bytes of acknowledged writes that are retained for slow backfill targets
	throttled       bool   // an operation is waiting for free space or for backfill targets
	targetsCaughtUp bool   // backfill targets have stored more writes since throttled was set
	needsMemory     bool   // a write is waiting for memory for its shards
	spaceNews       uint64 // value of SpaceTracker.news when free space was last checked
}

// write is a write that startWrite is preparing, or that has a version and is in flight.
type write struct {
	// the sub-write for the replicas; To and EntryOnly are set separately for each replica
	sub             *wire.SubWrite
	bulk            []byte
	shards          []erasure.Write // steps and payload for each shard; nil if all members get the same
	key             store.Key
	extent          extent         // how much of it the primary applies
	next            projected      // the object's state after a client's write
	logOnlyAt       []osdmap.OSDID // backfill targets that log the write without applying it
	obj             *object        // the locked object, if any
	op              *operation     // nil if no client is waiting
	replacesMissing bool           // the write gives up a missing version that a listing would show
	durableHere     bool           // the write is durable on this OSD
	durableOnActing bool           // the write is durable on all acting OSDs
	missingOn       []osdmap.OSDID // members that logged the write but were missing the object; recovery pushes it
	bytes           int            // approximate memory footprint
	charged         uint64         // bytes that the backend has charged to its memory limit
	openSends       int            // number of sub-write calls that members have not replied to yet
	admitted        int            // bytes of data for which the local store's queue has room; see awaitRoom
	growth          uint64         // upper bound on the object's growth, in bytes; see growthOf
}

// traced returns the trace of the client's request, or nil.
func (w *write) traced() *traced {
	if w.op == nil {
		return nil
	}
	return w.op.traced
}

// stepsFor returns the steps and payload of a member's sub-write.
func (w *write) stepsFor(q *peer) ([]wire.Step, []byte) {
	if w.shards == nil {
		return w.sub.Steps, w.bulk
	}
	return w.shards[q.shard-1].Steps, w.shards[q.shard-1].Bulk
}

// largest returns the steps and payload that take the most space on any member.
func (w *write) largest() ([]wire.Step, []byte) {
	if n := len(w.shards); n > 0 { // the last shard holds parity
		return w.shards[n-1].Steps, w.shards[n-1].Bulk
	}
	return w.sub.Steps, w.bulk
}

// orderWrite assigns a write its version and sends it to the local store and to all members (7.2).
func (ws *writer) orderWrite(w *write) {
	ws.scrub.noteOrdered(w.key, w.sub)
	ws.backend.finalize(w)
	sub := w.sub
	sub.PG = wire.PG(ws.cfg.PG)
	sub.Interval, sub.Round = ws.iv.First, ws.group.round
	sub.Version, sub.Previous = ws.own.nextVersion(), ws.own.info.LastUpdate
	if sub.Modified == 0 {
		sub.Modified = ws.now.Wall
	}
	sub.Trim = ws.trimTo()
	if !sub.Trim.IsZero() {
		sub.Trim = earlier(sub.Trim, ws.mayBeSettled())
	}
	sub.Complete = ws.completeOnAll()
	sub.MayRefuse = true
	// A write with this many steps may fill the transaction, so leave log trimming to the next write.
	if len(sub.Steps) > maxSteps {
		sub.Trim = wire.PGVersion{}
	}
	for _, q := range ws.group.members() {
		if q.target && isBeyondCursor(q.info, w.key) {
			w.logOnlyAt = append(w.logOnlyAt, q.id)
		}
	}
	if m, isMissing := ws.own.missing.need[w.key]; isMissing {
		w.replacesMissing = !w.key.IsClone() || ws.host.isInSnapshot(w.key, m.Need)
	}
	w.bytes = len(w.bulk)*max(1, len(w.shards)) + 512
	ws.inFlight = append(ws.inFlight, w)
	ws.addUnacked(headroom.WithOverhead(w.growth))
	w.traced().waited(ws.now)
	ws.host.measure(w.traced())
	ws.own.apply(sub, w.key, w.bulk, w.extent, func() {
		w.durableHere = true
		ws.host.hasCommitted(w.traced())
		ws.subtractOwnUnacked(headroom.WithOverhead(w.growth))
		ws.completeWrites()
	})
	if ws.rejection != nil { // the write breaks an invariant that only the primary can check
		return
	}
	for _, q := range ws.group.members() {
		ws.sendWrites(q)
	}
}

// sendWrites sends a member the writes that it does not have, in order.
func (ws *writer) sendWrites(q *peer) {
	if !q.activated || q.stalled {
		return
	}
	to, ok := ws.host.dest(q.id)
	if !ok {
		return
	}
	first := sort.Search(len(ws.inFlight), func(i int) bool {
		v := ws.inFlight[i].sub.Version
		return v.Compare(q.acked) > 0 && v.Compare(q.lastSent) > 0
	})
	for _, w := range ws.inFlight[first:] {
		if q.rejectedWrite.holdsBack(w.sub.Version) {
			return
		}
		q.lastSent = w.sub.Version
		sub := *w.sub
		sub.To, sub.EntryOnly = to.GID, slices.Contains(w.logOnlyAt, q.id)
		var bulk []byte
		sub.Steps, bulk = w.stepsFor(q)
		if ws.maySkipSteps(q, w) {
			sub.Steps, bulk = ws.skipSteps(q, w), nil
		}
		sub.Replaces = sub.Replaces && startsWithRemoval(sub.Steps)
		round, trace := q.sendRound, uint64(0)
		if !q.target { // not traced for backfill targets, since the client does not wait for them
			trace = w.traced().sentTo(q.id, ws.now)
			ws.host.measure(w.traced())
		}
		w.openSends++
		size := len(bulk)
		q.openBytes += size
		ws.host.call(core.Call{
			Send: core.Send{To: to, Class: wire.Data, Type: wire.TypeSubWrite, Epoch: ws.Epoch(), Body: &sub, Bulk: bulk, Reserved: true,
				Trace: trace},
			Timeout: subWriteTimeout, Patience: 12 * subWriteTimeout,
		}, func(a core.Answered) {
			q.openBytes -= size
			if a.Err == nil {
				w.openSends--
				w.traced().repliedBy(q.id, &a, ws.now)
			} else if errors.Is(a.Err, wire.Malformed) {
				ws.noteRejected(q, w, a.Err)
			}
			ws.handleSubWriteReply(q, round, a)
		})
	}
}

// addMember starts sending writes to a member that has stored its activation.
func (ws *writer) addMember(q *peer) {
	ws.targetsCaughtUp = true // retry writes that awaitMembers deferred until this member was activated
	ws.recountUnacked(q)
	ws.sendWrites(q)
}

// subWriteTimeout is the timeout for sub-write calls. It matters only if the peer drops the request without replying:
// if a message is lost in transit, the resulting connection reset fails the call sooner.
const subWriteTimeout = 5 * time.Second

// handleSubWriteReply handles the outcome of a sub-write call.
func (ws *writer) handleSubWriteReply(q *peer, round uint64, a core.Answered) {
	reply, ok := a.Body.(*wire.SubWriteReply)
	switch {
	case a.Err != nil || !ok:
		// All sends since the last resend share a round number, and only the first failure in a round is handled. That
		// failure causes this write and all later ones to be resent (7.3).
		if round == q.sendRound {
			q.sendRound++
			q.stalled, q.queueWasFull = true, errors.Is(a.Err, core.ErrQueueFull)
			if errors.Is(a.Err, core.ErrReset) {
				ws.host.wakeAt(ws.now.Mono + 20*time.Millisecond)
			}
		}
	case reply.Interval != ws.iv.First || reply.Round != ws.group.round || reply.To != ws.cfg.GID:
		return
	case reply.Ack == wire.AckResend:
		if round == q.sendRound {
			q.sendRound++
			q.lastSent = reply.Version
			q.stalled = false
			ws.sendWrites(q)
		}
	case reply.Ack == wire.AckRefused:
		ws.host.logWarn("pg primary has lost an object that a replica has, and will be backfilled", "copy", q.id, "version", reply.Version.String())
		ws.pg.restartCorrupt()
	case reply.Ack == wire.AckApplied:
		if reply.Version.Compare(q.acked) > 0 {
			ws.noteRemovals(q, reply.Version)
			q.acked = reply.Version
		}
		if reply.Complete.Compare(q.complete) > 0 {
			q.complete = reply.Complete
		}
		if reply.Lacks {
			ws.noteMissing(q, reply.Version)
		}
		if reply.LogShare > 0 {
			q.logShare = reply.LogShare
		}
		if reply.Busy {
			ws.cfg.Trim.noteBusyPeer(ws.now.Mono)
		}
		ws.space.SetPeer(q.id, q.gid, StoreSpace{
			Used: reply.Used, Size: reply.Size, Coming: reply.Coming, Spare: reply.Spare, At: reply.At,
		})
		ws.recountUnacked(q)
		ws.passRejected(q)
		ws.completeWrites()
	}
}

// resendWrites resends writes to members for which a call has failed, starting from the oldest unacknowledged one.
func (ws *writer) resendWrites() {
	for _, q := range ws.group.members() {
		// A full send queue still has the earlier writes, even if the messenger has yet to report a backlog (H276).
		isBackedUp := q.queueWasFull || ws.cfg.Links.MayCarry(q.id, wire.Data, ws.now.Mono, ws.now.Mono)
		isDraining := q.openBytes > 0 && isBackedUp
		if q.stalled && !isDraining {
			q.stalled = false
			q.lastSent = q.acked
			ws.sendWrites(q)
		}
	}
}

// noteMissing records that a member has logged a write but is missing the object. The write completes once recovery has
// pushed the object to that member (7.8).
func (ws *writer) noteMissing(q *peer, v wire.PGVersion) {
	for _, w := range ws.inFlight {
		if w.sub.Version != v {
			continue
		}
		if !slices.Contains(w.missingOn, q.id) {
			w.missingOn = append(w.missingOn, q.id)
			ws.host.logWarn("pg replica has lost an object or a write to it", "copy", q.id, "object", w.key.String())
		}
		q.missing.raise(w.key, v)
		ws.group.markUnsure(q)
	}
}

// noteRemovals drops the objects that a member's writes up to v have removed from its missing set, as the member has
// done. A removal can follow a write so closely that the primary did not yet know that the object was missing.
func (ws *writer) noteRemovals(q *peer, v wire.PGVersion) {
	if q.missing.len() == 0 {
		return
	}
	for _, w := range ws.inFlight {
		m, missing := q.missing.need[w.key]
		if missing && deletes(w.sub.Steps) && m.Need.Compare(w.sub.Version) < 0 && w.sub.Version.Compare(v) <= 0 {
			q.missing.remove(w.key)
		}
	}
}

// completeWrites replies, in order, to the writes that all acting OSDs have stored (7.5), and drops the ones that all
// members have stored.
func (ws *writer) completeWrites() {
	for _, w := range ws.inFlight {
		if w.durableOnActing {
			continue
		}
		if !ws.isDurableOnAll(w, false) {
			if len(w.missingOn) == 0 {
				break
			}
			ws.recovery.demand(w.key)
			if !ws.backend.toleratesLack() {
				break
			}
			continue // later writes do not wait for the recovery of this object
		}
		w.durableOnActing = true
		ws.laggingBytes += w.bytes
		ws.endWrite(w)
	}
	n := 0
	for n < len(ws.inFlight) && ws.inFlight[n].durableOnActing && ws.isDurableOnAll(ws.inFlight[n], true) {
		w := ws.inFlight[n]
		ws.laggingBytes -= w.bytes
		// Reuse the payload buffer only if no call is outstanding, because a duplicate send may still reference it.
		if w.op != nil && w.openSends == 0 {
			ws.host.recycle(w.op.bulk)
			for _, shard := range w.shards {
				ws.host.recycle(shard.Bulk)
			}
		}
		n++
	}
	if n > 0 {
		ws.inFlight = dropFirst(ws.inFlight, n)
		ws.targetsCaughtUp = true
	}
	ws.queue.lister.replyToLists()
}

// isDurableOnAll reports whether all acting OSDs have stored a write. If targets is set, all backfill targets must have
// stored it, too.
func (ws *writer) isDurableOnAll(w *write, targets bool) bool {
	if !w.durableHere {
		return false
	}
	have, all := 1, 1
	for _, q := range ws.group.members() {
		if !q.mustAck() && !targets {
			continue
		}
		all++
		if q.acked.Compare(w.sub.Version) >= 0 && !ws.awaitsPush(w, q) {
			have++
		}
	}
	return have == all
}

// awaitsPush reports whether a write waits for recovery to copy its object to a member. It does not wait for an object
// that has been set aside, unless the next peering would undo the write.
func (ws *writer) awaitsPush(w *write, q *peer) bool {
	return w.isMissingOn(q) && (ws.recovery.whyRejected(w.key) == "" || !ws.backend.toleratesLack())
}

// isMissingOn reports whether a member has only logged the write, and has not received its object since.
func (w *write) isMissingOn(q *peer) bool {
	return slices.Contains(w.missingOn, q.id) && q.missing.has(w.key)
}

// endWrite replies to a write and releases the object's lock.
func (ws *writer) endWrite(w *write) {
	ws.queue.observer.noteWrite(w.key)
	ws.backend.release(w)
	isUnreplicated := func(q *peer) bool { return q.mustAck() && w.isMissingOn(q) }
	switch {
	case w.op == nil:
	case len(w.missingOn) > 0 && slices.ContainsFunc(ws.group.members(), isUnreplicated):
		ws.queue.failOp(w.op, ws.queue.rejectionOf(w.key, wire.Forgotten))
	default:
		modified := modifiedBy(w.sub.Steps, w.sub.Modified)
		ws.queue.endOp(w.op, &wire.WriteReply{Version: w.sub.Version, Modified: modified, Times: w.traced().result(ws.now)}, nil, nil)
	}
	if w.obj != nil {
		w.obj.writers--
		ws.queue.run(w.obj)
	}
}

// orderWithoutClient takes the object's lock, then assigns a version to an internally generated write and submits it.
func (ws *writer) orderWithoutClient(k store.Key, sub *wire.SubWrite) {
	ws.orderLocked(&write{sub: sub, key: k})
}

// orderLocked is like orderWrite, for a write that does not hold its object's lock yet.
func (ws *writer) orderLocked(w *write) {
	w.obj = ws.queue.object(w.key.Head())
	w.obj.writers++
	w.obj.known = false
	ws.orderWrite(w)
}

// stop releases the memory and disk space charged to in-flight writes when the interval ends.
func (ws *writer) stop() {
	if slices.ContainsFunc(ws.group.members(), func(q *peer) bool { return !q.target }) {
		ws.own.replicated = later(ws.own.replicated, ws.completeOnAll())
	}
	ws.clearAllUnacked()
	for _, w := range ws.inFlight {
		ws.backend.release(w)
	}
}
