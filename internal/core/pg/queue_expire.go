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

// expireWaiting fails operations whose deadline has passed, and large writes that have waited too long.
//
// The error is "expired" if the operation definitely was not executed. This OSD can be sure of that only if it received
// the client's first attempt, because all later resends were then attached to the same queue entry. Otherwise the error
// is "interrupted", meaning that the operation may have been executed.
func (qu *queue) expireWaiting() {
	for _, o := range qu.ops {
		if qu.hasWaitedTooLong(o) {
			qu.endOp(o, nil, nil, wire.Busy.Errorf("object %v: it waited %s", o.key, qu.operationWaitsFor(o).Text))
		}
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

// A write larger than largeWrite bytes waits at most largeWriteWait while its PG or object is unavailable. It then
// fails with "busy" and the client resends it. This prevents writes queued on a down PG from using up memory that the
// OSD's other PGs need.
const (
	largeWrite     = 64 << 10
	largeWriteWait = 2 * time.Second
)

// hasWaitedTooLong reports whether o is a large write that has waited longer than largeWriteWait for an unavailable PG
// or object.
func (qu *queue) hasWaitedTooLong(o *operation) bool {
	if o.done || o.started || len(o.bulk) <= largeWrite || !qu.now.After(o.since+largeWriteWait) {
		return false
	}
	return qu.recovery.isUnfound(o.key) || !qu.peering.serving()
}
