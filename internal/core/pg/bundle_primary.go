package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// tryBundle queues a transfer to or from q for sendBundles. It returns false if the caller must start the transfer
// itself, which is always the case after the first attempt.
func (rec *recovery) tryBundle(tr *transfer, q *peer) bool {
	isNew := !tr.attempted
	tr.attempted = true
	if !isNew || !rec.settings.Bundles || q == nil || !q.bundles || tr.client || !tr.isPlain() {
		return false
	}
	rec.unsent = append(rec.unsent, tr)
	return true
}

// sendBundles starts the transfers that tryBundle has queued.
func (rec *recovery) sendBundles() {
	for len(rec.unsent) > 0 {
		first := rec.unsent[0]
		var transfers []*transfer
		objects := make([]wire.PGBundled, 0, min(len(rec.unsent), bundleObjects))
		rec.unsent = slices.DeleteFunc(rec.unsent, func(tr *transfer) bool {
			if tr.to != first.to || tr.from != first.from || len(objects) == bundleObjects {
				return false
			}
			transfers = append(transfers, tr)
			objects = append(objects,
				wire.PGBundled{Object: objectOf(tr.key), Version: tr.need, Batch: tr.batch, Go: tr.round})
			return true
		})
		if first.to == nil {
			pull := &wire.PGBundle{Step: wire.BundlePull, Objects: objects}
			rec.group.sendTo(first.from, wire.Bulk, wire.TypePGBundle, pull, nil)
		} else {
			rec.host.readBundle(objects, func(got *bundleRead) { rec.pushBundle(transfers, got) })
		}
	}
}

// pushBundle sends the objects that were read for some transfers to one member.
func (rec *recovery) pushBundle(transfers []*transfer, got *bundleRead) {
	objects := got.objects
	for i, tr := range transfers {
		tr.reading = false
		if slices.Contains(got.left, i) {
			rec.push(tr)
			continue
		}
		tr.sent, tr.awaitsReply, tr.bytes, tr.growth = rec.now.Mono, true, objects[0].Size, objects[0].Size
		rec.pace().spend(int(tr.bytes), tr.client)
		objects = objects[1:]
	}
	if len(got.objects) > 0 {
		push := &wire.PGBundle{Step: wire.BundlePush, Objects: got.objects}
		rec.group.sendTo(transfers[0].to.id, wire.Bulk, wire.TypePGBundle, push, got.data)
	}
}

// handleBundle handles a member's reply to a bundle.
func (rec *recovery) handleBundle(id osdmap.OSDID, b *wire.PGBundle, bulk []byte) {
	if b.Step == wire.BundlePulled {
		rec.storePulled(id, b, bulk)
		return
	}
	for _, o := range b.Objects {
		rec.handlePushed(id, &wire.PGPushed{Object: o.Object, Version: o.Version, Batch: o.Batch, Go: o.Go, Last: true})
	}
}

// storePulled is like handlePulledPart, for a bundle.
func (rec *recovery) storePulled(id osdmap.OSDID, b *wire.PGBundle, bulk []byte) {
	transfers := make([]*transfer, 0, len(b.Objects))
	t := rec.own.bundleTxn(b, bulk, func(k store.Key, o *wire.PGBundled) bool {
		tr := rec.findTransfer(k, nil)
		transfers = append(transfers, tr)
		return tr != nil && tr.awaits(id, pushOf(b, o)) && tr.isPlain() && rec.own.missing.needs(k, o.Version)
	}, func(p *wire.PGPush, data []byte) { rec.handlePulledPart(id, p, data) })
	if t == nil {
		return
	}
	for i, tr := range transfers {
		tr.awaitsReply, tr.bytes = false, b.Objects[i].Size
		rec.pace().spend(int(tr.bytes), tr.client)
	}
	rec.rejectedPart = 0
	rec.counts.recovered += uint64(len(bulk))
	rec.host.submitAcrossIntervals(t, func() {
		for _, tr := range transfers {
			rec.pulled(tr)
		}
		rec.host.recycle(bulk)
	}, func() {
		for _, tr := range transfers {
			rec.own.removeMissing(tr.key, tr.need)
		}
	})
}
