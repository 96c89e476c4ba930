package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// reportWritesTo makes the queue report each completed write.
func (qu *queue) reportWritesTo(o writeObserver) { qu.observer = o }

// readVersion reads an object's version as a client's stat would, under the object's lock and the lease. The version is
// zero if the object does not exist.
func (qu *queue) readVersion(k store.Key, then func(wire.PGVersion, *wire.Error)) {
	stat := &wire.Read{Steps: []wire.Step{{Op: wire.StepStat}}}
	op := &operation{key: k, read: stat, since: qu.now.Mono, deadline: qu.now.Mono + wire.WatchLease}
	op.then = func(body any, err *wire.Error) {
		var v wire.PGVersion
		if reply, ok := body.(*wire.ReadReply); ok {
			v = reply.Version
		}
		then(v, err)
	}
	qu.ops = append(qu.ops, op)
	o := qu.object(k)
	o.queue = append(o.queue, op)
	qu.run(o)
}
