package pg

import (
	"slices"
	"time"

	"zeph/pkg/wire"
)

// dropClients ends all operations of clients with an error, in the order in which they arrived. Clients send them again, and
// results in the log show what was executed.
func (qu *queue) dropClients(err *wire.Error) {
	for _, o := range qu.ops {
		if !o.done {
			qu.endOp(o, nil, nil, err)
		}
	}
	qu.ops = nil
	qu.lister.failAll(err)
}

// expireWaiting ends operations that have waited until their deadline, and large writes that have waited too long.
//
// The error is "expired" if the operation was certainly not executed. That is so if its first request here was not a resend,
// because later requests of the same operation have waited with the first. Otherwise the error is "interrupted": the operation
// may have been executed.
func (qu *queue) expireWaiting() {
	for _, o := range qu.ops {
		if qu.hasWaitedTooLong(o) {
			qu.endOp(o, nil, nil, wire.Busy.Errorf("object %v: it waited %s", o.key, qu.operationWaitsFor(o).Text))
		}
		if o.done || o.started || o.deadline == 0 || !qu.now.After(o.deadline) {
			continue
		}
		err := wire.Expired.Errorf("object %v: it waited %s", o.key, qu.operationWaitsFor(o).Text)
		if o.write != nil && o.write.Resend {
			err = wire.Interrupted.Errorf("object %v: it waited %s", o.key, qu.operationWaitsFor(o).Text)
		}
		qu.endOp(o, nil, nil, err)
	}
	qu.ops = slices.DeleteFunc(qu.ops, func(o *operation) bool { return o.done })
	qu.lister.expire()
}

// A write of more than largeWrite bytes waits only for largeWriteWait if the PG or its object cannot be served. Then it ends
// with "busy", and the client sends it again. So a PG that is down cannot fill the OSD's memory, which the other PGs need.
const (
	largeWrite     = 64 << 10
	largeWriteWait = 2 * time.Second
)

// hasWaitedTooLong reports whether an operation is a large write that has waited longer than largeWriteWait, and whose PG or
// object cannot be served.
func (qu *queue) hasWaitedTooLong(o *operation) bool {
	if o.done || o.started || len(o.bulk) <= largeWrite || !qu.now.After(o.since+largeWriteWait) {
		return false
	}
	return qu.recovery.isUnfound(o.key) || !qu.peering.serving()
}
