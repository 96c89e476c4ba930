package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// handleBundle handles a bundle from the primary.
func (rr *recoveryReplica) handleBundle(b *wire.PGBundle, bulk []byte) {
	if b.Step == wire.BundlePull {
		rr.replyToPulls(b)
	} else {
		rr.storePushed(b, bulk)
	}
}

// replyToPulls is like handlePull, for a bundle.
func (rr *recoveryReplica) replyToPulls(b *wire.PGBundle) {
	single := func(o wire.PGBundled) {
		rr.handlePull(&wire.PGPull{PGHead: b.PGHead, Object: o.Object, Need: o.Version})
	}
	wanted := make([]wire.PGBundled, 0, len(b.Objects))
	for _, o := range b.Objects {
		if rr.own.missing.has(rr.host.keyOf(o.Object)) {
			single(o)
		} else {
			wanted = append(wanted, wire.PGBundled{Object: o.Object, Version: o.Version})
		}
	}
	rr.host.afterDurable(func() {
		rr.host.readBundle(wanted, func(got *bundleRead) {
			for _, i := range got.left {
				single(wanted[i])
			}
			if len(got.objects) > 0 {
				reply := &wire.PGBundle{Step: wire.BundlePulled, Objects: got.objects}
				rr.host.send(rr.iv.Primary, wire.Bulk, wire.TypePGBundle, b.Round, reply, got.data)
			}
		})
	})
}

// storePushed is like handlePush, for a bundle.
func (rr *recoveryReplica) storePushed(b *wire.PGBundle, bulk []byte) {
	t := rr.own.bundleTxn(b, bulk, func(k store.Key, o *wire.PGBundled) bool {
		return rr.acceptsPush(k, pushOf(b, o)) && rr.incoming[k] == nil
	}, rr.handlePush)
	if t == nil {
		return
	}
	ack := &wire.PGBundle{Step: wire.BundlePushed, Objects: make([]wire.PGBundled, len(b.Objects))}
	arrived := make([]incoming, len(b.Objects))
	for i, o := range b.Objects {
		ack.Objects[i] = wire.PGBundled{Object: o.Object, Version: o.Version, Batch: o.Batch, Go: o.Go}
		arrived[i] = incoming{version: o.Version, batch: o.Batch, round: o.Go, nextPart: 1, done: true}
		rr.incoming[rr.host.keyOf(o.Object)] = &arrived[i]
	}
	rr.host.submitAcrossIntervals(t, func() {
		rr.host.send(rr.iv.Primary, wire.Bulk, wire.TypePGBundle, b.Round, ack, nil)
		rr.host.recycle(bulk)
	}, func() {
		for i, o := range b.Objects {
			if o.Batch == 0 {
				rr.recovered(rr.host.keyOf(o.Object), &arrived[i])
			}
		}
	})
}
