package pg

import (
	"fmt"
	"slices"
	"time"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Backfill trusts its listings. Before the last batch changes the target, the primary checks the outcome against the
// object counts that both stores keep as they write, which do not depend on any listing (10.20).
//
// A first mismatch may come from a stale count or a faulty disk, so both stores recount, and the backfill starts over.
// Only a mismatch after that is reported. The target then stays incomplete, so the PG keeps its old replicas.

// The pause before a backfill is repeated after a reported mismatch. It doubles each time.
const (
	firstMismatchPause = 10 * time.Second
	maxMismatchPause   = time.Hour
)

// countCheck is the state of that check for one target.
type countCheck struct {
	own, target wire.PGCount // read along with the listings of the last batch
	sawCorrupt  bool         // a listing had a corrupt record, which a store counts but backfill may not copy
	recounted   bool         // the backfill has started over
	rewinds     bool         // the cursor is being moved back to the start
	mismatch    wire.CountMismatch
	pause       time.Duration
	heldUntil   time.Duration
}

// counter returns a function that reads the replica's object count in a store read. The count is unknown unless it is
// wanted and no object is missing.
func (c *localReplica) counter(wanted bool) func(store.Reader) wire.PGCount {
	id, tail, wanted := c.cfg.PG, c.log.tail, wanted && c.missing.len() == 0
	return func(r store.Reader) wire.PGCount {
		if !wanted {
			return wire.PGCount{}
		}
		state, err := r.PG(id)
		return wire.PGCount{Known: err == nil, Objects: state.Stats.Objects, At: later(tail, wire.PGVersion(state.Head))}
	}
}

// checkCounts reports whether a batch may proceed with the transfers in its queue. If not, it starts the backfill over.
func (f *backfill) checkCounts(b *batch) bool {
	c := &b.counts
	c.sawCorrupt = c.sawCorrupt || slices.ContainsFunc(b.ownObjects, func(it store.Item) bool { return it.Damaged }) ||
		slices.ContainsFunc(b.targetObjects, func(o wire.PGScanObj) bool { return o.Version.IsZero() })
	if !b.keys.end {
		return true
	}
	c.mismatch = wire.CountMismatch{}
	if !f.canCompareCounts(b) {
		return true
	}
	// Writes outside the batch may fall between the two counts. Each of them creates or removes at most one object.
	projected := f.projectedCount(b)
	if distance(projected, c.own.Objects) <= distance(c.target.At.Seq, c.own.At.Seq) {
		return true
	}
	// A primary that serves alone cannot find out whether it has lost objects, and starting over would delete them.
	if len(f.iv.Acting) == 1 && projected > c.own.Objects && !b.keys.first {
		return true
	}
	f.host.sometimes("pg backfill ends with the wrong number of objects")
	f.host.logWarn("pg repeats a backfill that ends with the wrong number of objects",
		"osd", b.target.id, "objects", projected, "expected", c.own.Objects)
	if c.recounted {
		c.mismatch = wire.CountMismatch{OSD: b.target.id, Target: projected, Primary: c.own.Objects}
		c.pause = min(max(2*c.pause, firstMismatchPause), maxMismatchPause)
	}
	b.step, b.keys = rewinding, keyRange{first: true, end: true}
	b.queue, b.ownObjects = nil, nil
	return false
}

func distance(a, b uint64) uint64 { return max(a, b) - min(a, b) }

// canCompareCounts reports whether the target must end up with exactly the objects that the primary has counted.
func (f *backfill) canCompareCounts(b *batch) bool {
	isUnsure := f.own.unsure && f.iv.Size > 1 // no comparison ever clears the flag in a pool of size 1
	missing := f.own.missing.len() + b.target.missing.len()
	isRecovered := missing == 0 && len(f.recovery.unfound) == 0 && !f.recovery.isRepairingAny()
	return b.counts.own.Known && b.counts.target.Known && !b.counts.sawCorrupt && !isUnsure && isRecovered
}

// projectedCount returns how many objects the target will have after the transfers in the batch's queue.
func (f *backfill) projectedCount(b *batch) uint64 {
	has := map[store.Key]bool{}
	for _, o := range b.targetObjects {
		has[f.host.keyOf(o.Object)] = true
	}
	n := b.counts.target.Objects
	for _, tr := range b.queue {
		switch {
		case tr.delete:
			n--
		case !has[tr.key]:
			n++
		}
	}
	return n
}

// rewind moves the target's cursor back to the start. That changes how the target applies every write, so the batch
// covers the whole PG, and waits for the writes in flight.
func (f *backfill) rewind(b *batch) {
	switch {
	case f.clients.isWritingTo(b.keys):
	case b.target.missing.len() > 0 || f.recovery.scrub.isRunning(): // no object beyond a cursor may be missing
		f.abandonBatch(b)
	default:
		b.step, b.counts.rewinds = moving, true
		f.requestCursorMove(b)
	}
}

// rewound prepares the next pass once the target has moved its cursor back.
func (f *backfill) rewound(b *batch) {
	c := &b.counts
	c.rewinds, c.recounted, c.heldUntil = false, true, f.now.Mono+c.pause
	b.objectsDone, b.target.finishing = 0, false
	// The primary may be at fault, so it recounts only after an audit has compared it with the acting replicas.
	f.own.info.Audit = max(f.own.info.Audit, wire.AuditDue)
}

// isHeld reports whether a target's backfill is pausing after a mismatch.
func (f *backfill) isHeld(q *peer) bool {
	b := f.batches[q.id]
	return b != nil && f.now.Mono < b.counts.heldUntil
}

// mismatch returns the first reported mismatch, or the zero value.
func (f *backfill) mismatch() wire.CountMismatch {
	for _, q := range f.group.members() {
		if b := f.batches[q.id]; b != nil && b.counts.mismatch != (wire.CountMismatch{}) {
			return b.counts.mismatch
		}
	}
	return wire.CountMismatch{}
}

// why explains a reported mismatch for "pg query".
func (f *backfill) why() []string {
	m := f.mismatch()
	if m == (wire.CountMismatch{}) {
		return nil
	}
	return []string{fmt.Sprintf("backfill leaves %v with an object count of %d instead of %d, so the old replicas are kept",
		m.OSD, m.Target, m.Primary)}
}
