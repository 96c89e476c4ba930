package pg

import (
	"slices"
	"time"

	"zeph/pkg/wire"
)

// dropClients fails all client operations with err, in arrival order. Clients then resend them. A write that was
// already executed is not repeated, because its result is recorded in the log.
func (qu *queue) dropClients(err *wire.Error) {
	for _, o := range qu.ops {
		if !o.done {
			qu.endOp(o, nil, nil, err)
		}
	}
	qu.ops = nil
	qu.lister.failAll(err)
}

// expireWaiting fails operations whose deadline has passed, and the excess of stuck ones.
//
// The error is "expired" if the operation definitely was not executed. This OSD can be sure of that only if it received
// the client's first attempt, because all later resends were then attached to the same queue entry. Otherwise the error
// is "interrupted", meaning that the operation may have been executed.
func (qu *queue) expireWaiting() {
	qu.shedStuck()
	for _, o := range qu.ops {
		if o.done || o.started || o.deadline == 0 || !qu.now.After(o.deadline) {
			continue
		}
		err := wire.Expired.Errorf("object %v: it waited %s", o.key, qu.operationWaitsFor(o).Text)
		err.Attempts = uint32(len(o.requests))
		if o.write != nil && o.write.Resend {
			err = wire.Interrupted.Errorf("object %v: it waited %s", o.key, qu.operationWaitsFor(o).Text)
		}
		qu.endOp(o, nil, nil, err)
	}
	qu.ops = slices.DeleteFunc(qu.ops, func(o *operation) bool { return o.done })
	qu.lister.expire()
}

// Operations that wait for an unavailable PG or object hold memory that the OSD's other PGs need. After stuckAfter, a PG
// therefore keeps only stuckBytes of them. The others fail with "busy", and their clients resend them.
const (
	stuckAfter     = 2 * time.Second
	stuckBytes     = 64 << 10
	operationBytes = 512 // what an operation counts in addition to its data
)

// shedStuck fails the stuck operations that exceed stuckBytes, and keeps the oldest. A write that exceeds the limit by
// itself may wait for stuckAfter each time, so that its client does not resend much data too often.
func (qu *queue) shedStuck() {
	kept, isStuck := 0, false
	for _, o := range qu.ops {
		isOld := qu.now.After(o.since + stuckAfter)
		if o.done || o.started || !(isOld || isStuck) {
			continue
		}
		if qu.peering.serving() && !qu.recovery.isUnfound(o.key) {
			continue
		}
		isStuck = true
		isExcess := isOld
		if len(o.bulk) <= stuckBytes {
			isExcess = kept >= stuckBytes && o.then == nil
			kept += len(o.bulk) + operationBytes
		}
		if isExcess {
			qu.endOp(o, nil, nil, wire.Busy.Errorf("object %v: it waited %s", o.key, qu.operationWaitsFor(o).Text))
		}
	}
}
