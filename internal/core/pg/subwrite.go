package pg

import (
	"errors"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/sched"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// subWriter applies the primary's writes on a replica, in order, and acknowledges each one once it is durable (7.3).
type subWriter struct {
	*env
	own   *localReplica
	scrub interface{ noteWrite(store.Key) }

	// activated is true once the activation transaction has been submitted. Sub-writes can only be applied after that.
	activated  bool
	round      uint64                       // peering round of the activation
	unanswered []core.Request               // sub-write requests that are awaiting a reply
	traced     map[core.Request]*traced     // timings of unanswered traced requests; allocated on first use
	blocked    bool                         // a sub-write waits for a store read, or for room in the store's queue
	queued     []queuedWrite                // sub-writes deferred while blocked is set
	unstored   map[store.Key]unstoredWrites // objects with writes that are not durable yet
}

// queuedWrite is a deferred sub-write.
type queuedWrite struct {
	r core.Received
	w *wire.SubWrite

	since time.Duration // when it arrived
}

// handleSubWrite applies a write from the primary, which arrived at the given time, if it is the next in sequence (7.3).
func (sw *subWriter) handleSubWrite(r core.Received, w *wire.SubWrite, since time.Duration) {
	drop := func() { sw.host.emit(core.Drop{To: r.Request}) }
	id, ok := sw.host.osdOf(r.From)
	stale := !ok || w.To != sw.cfg.GID || w.Interval != sw.iv.First || id != sw.iv.Primary
	if stale || sw.iv.isStray(sw.cfg.OSD) {
		drop()
		return
	}
	if !sw.activated { // a primary sends no write before the activation is acknowledged
		sw.host.fail(r.Request, wire.Busy.Errorf("pg %v: this replica is not activated yet", sw.cfg.PG))
		return
	}
	if w.Round != sw.round {
		drop()
		return
	}
	if sw.blocked {
		sw.queued = append(sw.queued, queuedWrite{r, w, since})
		return
	}
	reply := &wire.SubWriteReply{PG: w.PG, Interval: w.Interval, Round: w.Round, To: r.From.GID}
	sw.unanswered = append(sw.unanswered, r.Request)
	if t := newTraced(r.Trace); t != nil {
		if sw.traced == nil {
			sw.traced = map[core.Request]*traced{}
		}
		sw.traced[r.Request] = t
	}
	switch {
	case w.Version.Compare(sw.own.info.LastUpdate) <= 0: // a duplicate: acknowledge it again
		sw.host.afterDurable(func() { sw.ackSubWrite(&r, reply, w) })
	case w.Previous != sw.own.info.LastUpdate || sw.host.buggify(1):
		sw.host.sometimes("pg asks for writes again")
		reply.Ack, reply.Version = wire.AckResend, sw.own.info.LastUpdate
		sw.replyToSubWrite(r.Request, reply)
	default:
		sw.applyIfPriorMatches(&r, reply, w, since)
	}
}

// unstoredWrites describes the writes to an object that are not yet durable on this replica.
type unstoredWrites struct {
	version wire.PGVersion // version of the last write; zero if it deletes the object
	count   int            // number of writes
}

// applyIfPriorMatches applies a write if this replica has the object at the write's prior version (7.8). It checks the
// version by reading the store, because bit rot and lost writes cannot be detected from in-memory state.
func (sw *subWriter) applyIfPriorMatches(r *core.Received, reply *wire.SubWriteReply, w *wire.SubWrite, since time.Duration) {
	k := sw.own.keyOfWrite(w)
	last, unstored := sw.unstored[k]
	unstored = unstored && !copiesHead(w) && !restores(w) // these also depend on their source, so read the store
	followsUnstored := unstored && last.version == w.Prior
	switch {
	case w.EntryOnly:
		sw.applySubWrite(r, reply, w, logOnly)
	case deletes(w.Steps) || len(w.Steps) == 0 || followsUnstored || w.Replaces:
		sw.applyWhenAdmitted(r, reply, w, fullWrite, since)
	case sw.own.missing.has(k), sw.own.missing.has(k.Head()):
		sw.applySubWrite(r, reply, w, logAndMissing)
	default:
		sw.blocked = true
		sw.traced[r.Request].waited(sw.now)
		sw.host.measure(sw.traced[r.Request])
		sw.readPriors(k, w, func(how extent, newer wire.PGVersion) {
			sw.blocked = false
			sw.host.hasRead(sw.traced[r.Request])
			if newer.IsZero() || !w.MayRefuse {
				sw.applyWhenAdmitted(r, reply, w, how, since)
			} else {
				reply.Ack, reply.Version = wire.AckRefused, newer
				sw.replyToSubWrite(r.Request, reply)
			}
			sw.handleQueued()
		})
	}
}

// applyWhenAdmitted applies a write once the store's queue has room for its data. Later writes wait behind it (16.8).
func (sw *subWriter) applyWhenAdmitted(r *core.Received, reply *wire.SubWriteReply, w *wire.SubWrite, how extent, since time.Duration) {
	n := 0
	if how == fullWrite {
		n = len(r.Bulk)
	}
	if sw.host.diskAdmits(n) {
		sw.applySubWrite(r, reply, w, how)
		sw.host.chargeDisk(n)
		return
	}
	sw.blocked = true
	sw.host.awaitDisk(sched.Waiter{Bytes: n, Since: since, Awaited: true, Resume: func() {
		sw.blocked = false
		sw.applyWhenAdmitted(r, reply, w, how, since)
		sw.handleQueued()
	}})
}

// handleQueued handles the deferred sub-writes in order, until one of them has to wait.
func (sw *subWriter) handleQueued() {
	for len(sw.queued) > 0 && !sw.blocked {
		next := sw.queued[0]
		sw.queued = dropFirst(sw.queued, 1)
		sw.handleSubWrite(next.r, next.w, next.since)
	}
}

// readPrior compares the object's stored version with prior, the version that the write expects, and passes the result
// to the callback. On a mismatch, the callback's newer argument is nonzero if it is the primary that has the wrong
// version. The primary is wrong if the log records a version other than prior, or if the log has no entry for the
// object and the stored version is newer than prior.
func (sw *subWriter) readPrior(k store.Key, prior wire.PGVersion, then func(how extent, newer wire.PGVersion)) {
	shard := sw.own.info.Shard
	stat := func(r store.Reader) any {
		info, err := r.Stat(k)
		isOtherShard := err == nil && info.Shard != shard // counts as absent
		if errors.Is(err, store.ErrNotFound) || isOtherShard {
			return storedVersion{}
		}
		return storedVersion{wire.PGVersion(info.Version), err}
	}
	sw.host.read(stat, func(res any) {
		if res.(storedVersion).is(prior) {
			then(fullWrite, wire.PGVersion{})
			return
		}
		// Wait for in-flight writes to become durable, because they may be the cause of the mismatch.
		sw.host.afterDurable(func() {
			sw.host.read(stat, func(res any) {
				have, last := res.(storedVersion), sw.own.lastLogged(k)
				switch {
				case have.is(prior):
					then(fullWrite, wire.PGVersion{})
				case last != nil && versionAfter(last) != prior:
					then(logAndMissing, last.Version)
				case last == nil && have.Compare(prior) > 0:
					then(logAndMissing, have.PGVersion)
				default:
					sw.own.unsure = true
					then(logAndMissing, wire.PGVersion{})
				}
			})
		})
	})
}

// storedVersion is the result of reading an object's version from the store. The version is zero if there is no such
// object.
type storedVersion struct {
	wire.PGVersion
	err error
}

func (s storedVersion) is(v wire.PGVersion) bool { return s.err == nil && s.PGVersion == v }

// applySubWrite applies a write and acknowledges it once it is durable.
func (sw *subWriter) applySubWrite(r *core.Received, reply *wire.SubWriteReply, w *wire.SubWrite, how extent) {
	k := sw.own.keyOfWrite(w)
	sw.scrub.noteWrite(k)
	if how == fullWrite {
		if sw.unstored == nil {
			sw.unstored = map[store.Key]unstoredWrites{}
		}
		v := w.Version
		if deletes(w.Steps) {
			v = wire.PGVersion{}
		}
		sw.unstored[k] = unstoredWrites{v, sw.unstored[k].count + 1}
	}
	sw.traced[r.Request].waited(sw.now)
	sw.host.measure(sw.traced[r.Request])
	sw.own.apply(w, k, r.Bulk, how, func() {
		sw.host.hasCommitted(sw.traced[r.Request])
		if how == fullWrite {
			last := sw.unstored[k]
			last.count--
			if last.count == 0 {
				delete(sw.unstored, k)
			} else {
				sw.unstored[k] = last
			}
		}
		sw.ackSubWrite(r, reply, w)
		sw.host.recycle(r.Bulk)
	})
}

// ackSubWrite acknowledges a write that is durable.
func (sw *subWriter) ackSubWrite(r *core.Received, ack *wire.SubWriteReply, w *wire.SubWrite) {
	ack.Ack, ack.Version = wire.AckApplied, w.Version
	ack.Complete = completeUpto(w.Version, &sw.own.missing)
	// Tell the primary whether this replica is missing the object. This is unnecessary for a write without steps (see
	// reverter), because the primary already knows that all other replicas are missing that object.
	if len(w.Steps) > 0 {
		m, isMissing := sw.own.missing.need[sw.own.keyOfWrite(w)]
		ack.Lacks = isMissing && m.Need.Compare(w.Version) >= 0
	}
	ack.Times = sw.traced[r.Request].result(sw.now)
	s := sw.host.ownSpace()
	ack.Used, ack.Size, ack.Coming, ack.Spare, ack.At = s.Used, s.Size, s.Coming, s.Spare, s.At
	if w.Asker != (wire.Asker{}) {
		sw.cfg.Trim.noteClient(sw.now.Mono)
	}
	if w.Version.Seq%budgetPeriod == 0 { // the share changes with the number of PGs
		ack.LogShare = sw.cfg.Logs.share()
	}
	ack.Busy = !w.Clone.IsZero() && sw.cfg.Trim.hasClients(sw.now.Mono)
	sw.replyToSubWrite(r.Request, ack)
}

// replyToSubWrite replies to a sub-write. Requests still unanswered at the end of the interval are dropped by dropAll.
func (sw *subWriter) replyToSubWrite(to core.Request, reply *wire.SubWriteReply) {
	delete(sw.traced, to)
	sw.unanswered = slices.DeleteFunc(sw.unanswered, func(r core.Request) bool { return r == to })
	sw.host.emit(core.Reply{To: to, Epoch: sw.Epoch(), Body: reply})
}

// activate starts accepting the sub-writes of a round of peering.
func (sw *subWriter) activate(round uint64) { sw.activated, sw.round = true, round }

// dropAll drops all unanswered sub-writes at the end of the interval.
func (sw *subWriter) dropAll() {
	for _, w := range sw.queued {
		sw.host.emit(core.Drop{To: w.r.Request})
	}
	sw.queued = nil
	for _, r := range sw.unanswered {
		sw.host.emit(core.Drop{To: r})
	}
}
