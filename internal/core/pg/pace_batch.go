package pg

import (
	"time"

	"zeph/internal/core/sched"
)

// batchBytes is the size limit of a backfill batch without a scheduler.
const batchBytes = 4 << 20

// batchLimits bounds a backfill batch.
type batchLimits struct {
	objects   int
	bytes     uint64 // an object larger than this forms a batch of its own
	transfers int    // objects in flight
	partBytes int    // the most data in one push; 0 means Settings.PushBytes
}

// batchFacts holds the measurements that the size of a batch depends on, apart from the load.
type batchFacts struct {
	transfers  int           // how many objects can be in flight without making the clients wait too long
	perTick    int           // how many objects the operator's limits allow at once
	spread     int           // how many objects were recently compared for each one that had to be copied; at least 1
	perObject  time.Duration // the time per object in the OSD's last batch; 0 if there was none
	roundLeft  time.Duration // the time until the clients' next turn
	lightBytes uint64        // what the target stores in one short round trip; 0 if it is too slow for such batches
}

// limitBatch returns the limits of a backfill batch. A batch blocks writes to its objects and cannot pause, so the load
// determines how long it may last, and therefore how many objects it may copy.
func limitBatch(l load, f batchFacts, s *Settings) batchLimits {
	const roundTrips = 4 // of a batch under a moderate load
	mostCopied := idleFactor * s.Batch
	mostCompared := mostCopied
	limits := batchLimits{bytes: 4 * batchBytes, transfers: f.transfers}
	allowed := func(copies int) int { return max(1, min(copies, mostCopied, f.perTick)) }

	var copies int
	switch {
	case l.level == loadIdle:
		copies = allowed(mostCopied)
		limits.transfers = 2 * s.IdleDepth
	case l.isLight && f.lightBytes > 0: // one short round of pushes, or one large object in small parts
		copies = allowed(int(f.lightBytes / sched.ObjectCost))
		limits.transfers = copies
		limits.bytes = min(limits.bytes, f.lightBytes*uint64(f.spread))
		limits.partBytes = int(min(f.lightBytes, uint64(s.PushBytes)))
	case l.level == loadModerate:
		copies = allowed(roundTrips * f.transfers)
	default:
		copies = allowed(copiesInRound(l, f, s))
		mostCompared = s.Batch
	}
	// Objects that the target already has cost almost nothing, so a batch may span more objects than it may copy.
	limits.objects = max(copies, min(mostCompared, copies*f.spread))
	return limits
}

// copiesInRound returns how many objects a batch may copy if it is to end with the round. That matters most to writers,
// because they soon all wait for one of its objects.
func copiesInRound(l load, f batchFacts, s *Settings) int {
	if f.perObject == 0 {
		return f.transfers
	}
	fit := int((f.roundLeft + l.overrun()) / f.perObject)
	if l.hasWriters {
		return min(f.transfers, max(s.RecoveryOps, fit))
	}
	return max(f.transfers, fit)
}
