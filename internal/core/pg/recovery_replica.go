package pg

import (
	"zeph/internal/core/sched"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// recoveryReplica is the non-primary side of recovery and backfill. It serves the primary's pulls and stores its
// pushes.
type recoveryReplica struct {
	*env
	own *localReplica

	batch    uint64                  // number of the current backfill batch
	incoming map[store.Key]*incoming // objects that are being pushed to this replica
	pulls    map[wire.PGPull]bool    // pulls whose part is being read
}

// incoming is an object that is being pushed to this replica.
type incoming struct {
	version  wire.PGVersion
	batch    uint64
	round    uint64 // see transfer.round; pushes from a lower round are stale and ignored
	nextPart uint64 // number of the next expected part
	partial  bool   // the parts so far are in a temporary object
	done     bool   // all parts have arrived
	waits    bool   // the next part has arrived, and waits for room in the store's queue
}

// handlePull replies to a pull with one part of an object that the primary is missing. The replica may be missing
// the object too, and still have the requested version: an older one, a divergent one, or one that is partly corrupt.
func (rr *recoveryReplica) handlePull(p *wire.PGPull) {
	// Reads wait for memory that the parts in a backlog hold, so the primary may ask again before it sees any progress.
	if rr.pulls[*p] && rr.cfg.Links.HasBacklog(rr.now.Mono) {
		return
	}
	rr.pulls[*p] = true
	k := rr.host.keyOf(p.Object)
	push := &wire.PGPush{Object: p.Object, Version: p.Need, Pulled: true, Part: p.Part}
	read := rr.host.partReader(k, p.Need, part{p.Part, p.Offset, p.Row}, 0)
	rr.host.afterDurable(func() {
		rr.host.read(read, func(res any) {
			delete(rr.pulls, *p)
			got := res.(*partRead)
			rr.own.testify(k, p.Need, got, push)
			class := wire.Bulk
			if p.Urgent && len(got.data) < largePart && len(got.rows) == 0 {
				class = wire.Data
			}
			rr.host.send(rr.iv.Primary, class, wire.TypePGPush, p.Round, push, got.data)
		})
	})
}

// handlePush handles a pushed part. A recovery push is applied only while the object is missing at exactly that version
// (10.1). A backfill push is applied only while its batch is current and the object is beyond the cursor (10.2).
// Otherwise a delayed push could overwrite a newer write with old data (H25).
func (rr *recoveryReplica) handlePush(p *wire.PGPush, bulk []byte) {
	rr.cfg.Parts.note(len(bulk), rr.now.Mono)
	k := rr.host.keyOf(p.Object)
	ack := &wire.PGPushed{Object: p.Object, Version: p.Version, Batch: p.Batch, Part: p.Part, Last: p.Last, Go: p.Go}
	sendAck := func() { rr.host.send(rr.iv.Primary, wire.Bulk, wire.TypePGPushed, p.Round, ack, nil) }
	if !rr.acceptsPush(k, p) {
		ack.Refused = true
		rr.host.afterDurable(sendAck)
		return
	}
	in := rr.incoming[k]
	if in != nil && p.Go < in.round {
		return // superseded by a newer transfer
	}
	isStored := in != nil && in.done && in.version == p.Version && in.batch == p.Batch
	isNewTransfer := in == nil || in.round != p.Go
	if isNewTransfer && !isStored {
		in = &incoming{version: p.Version, batch: p.Batch, round: p.Go}
		rr.incoming[k] = in
	}
	switch {
	case p.Part < in.nextPart || in.done: // a duplicate part: acknowledge it again
		rr.host.afterDurable(sendAck)
		return
	case p.Part > in.nextPart:
		return // an earlier part was lost
	case in.waits:
		return // a duplicate of the part that waits
	case p.Probe:
		ack.Resend = true
		sendAck()
		return
	case !rr.own.expects(k, p), !p.Delete && rr.host.isTooFullFor(rr.host.partGrowth(k, p, bulk), p.Urgent):
		rr.own.dropTemp(k) // the primary starts over once there is space
		ack.NoRoom = true
		sendAck()
		return
	case !rr.host.diskAdmits(len(bulk)):
		in.waits = true
		rr.host.awaitDisk(sched.Waiter{Bytes: len(bulk), Since: rr.now.Mono, Awaited: p.Urgent, Resume: func() {
			in.waits = false
			rr.handlePush(p, bulk)
		}})
		return
	}
	defer rr.host.chargeDisk(len(bulk))
	in.nextPart, in.partial = in.nextPart+1, !p.Last
	var t *store.Txn
	if p.Delete {
		t = rr.cfg.Txns.get()
		t.Remove(k)
	} else {
		t = rr.own.addPart(k, p, bulk)
	}
	stored := func() {
		sendAck()
		rr.host.recycle(bulk)
	}
	if !p.Last {
		rr.host.submit(t, stored)
		return
	}
	in.done = true
	if p.Batch != 0 {
		rr.host.submit(t, stored)
		return
	}
	rr.own.deleteMissingRow(t, p.Version)
	rr.host.submitAcrossIntervals(t, stored, func() { rr.recovered(k, in) })
}

// recovered completes a recovery push whose object is durable.
func (rr *recoveryReplica) recovered(k store.Key, in *incoming) {
	rr.own.removeMissing(k, in.version)
	if rr.incoming[k] == in { // forget the transfer so that the same version can be pushed again
		delete(rr.incoming, k)
	}
}

// acceptsPush reports whether a push may be applied.
func (rr *recoveryReplica) acceptsPush(k store.Key, p *wire.PGPush) bool {
	if p.Batch != 0 {
		return rr.own.info.Incomplete && p.Batch == rr.batch && isBeyondCursor(&rr.own.info, k)
	}
	m, ok := rr.own.missing.need[k]
	return ok && m.Need == p.Version
}

// dropIncoming discards the state of an object's incoming push, so that the next push is accepted.
func (rr *recoveryReplica) dropIncoming(k store.Key) {
	if in := rr.incoming[k]; in != nil && in.partial {
		rr.own.dropTemp(k)
	}
	delete(rr.incoming, k)
}
