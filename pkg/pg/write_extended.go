package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Replicas apply a write unconditionally, so the primary must not order one that a member cannot receive or store.

// Limits for the changes of one write. They leave room in the transaction for the version and the log entry.
const (
	maxOps   = 16_000
	maxRows  = 65_000
	maxBytes = store.MaxTxnBytes - 1<<20

	maxEncoded  = wire.MaxDataFrame - 4<<10 // steps and bulk of a sub-write; the rest is for its other fields
	maxModified = 253_402_214_400_000       // the last day of the year 9999, beyond which clients cannot decode a time
)

// isExtended reports whether replicas of releases 0.1 and 0.2 cannot apply the changes. They skip steps that they do
// not know, and use one store operation for each omap key.
func isExtended(changes []wire.Step) bool {
	return len(changes) > maxOps || slices.ContainsFunc(changes, func(s wire.Step) bool {
		return s.Op == wire.StepRemoveOmapRange || s.Op == wire.StepSetModified
	})
}

// awaitMembers reports whether a backfill target has yet to acknowledge its activation, which tells whether it can
// apply extended writes. If so, the write is retried after the next activation.
func (ws *writer) awaitMembers() bool {
	if !slices.ContainsFunc(ws.group.members(), func(q *peer) bool { return !q.activated }) {
		return false
	}
	ws.throttled, ws.targetsCaughtUp = true, false
	return true
}

// checkReplicable returns an error unless every member can apply the changes.
func (ws *writer) checkReplicable(k store.Key, changes []wire.Step, bulk []byte) *wire.Error {
	if err := checkSize(k, changes, bulk); err != nil || !isExtended(changes) {
		return err
	}
	for _, q := range ws.group.members() {
		if !q.extended {
			return wire.UnknownStep.Errorf("%v runs an older release, which cannot remove an omap range, set a modification time, "+
				"or apply more than %d steps; upgrade it", q.id, maxOps)
		}
	}
	return nil
}

// checkSize returns an error if the changes do not fit into a sub-write or a transaction.
func checkSize(k store.Key, changes []wire.Step, bulk []byte) *wire.Error {
	if len(changes) <= maxSteps && len(bulk) <= store.MaxWrite/2 {
		return nil // far from the limits
	}
	var t store.Txn
	addSteps(&t, k, changes, bulk)
	if len(t.Ops) > maxOps || len(changes) > maxRows {
		return wire.TooLarge.Errorf("%d steps, the limit is %d, or %d if they set omap keys in ascending order", len(changes), maxOps, maxRows)
	}
	if n := len(wire.AppendBody(nil, &wire.SubWrite{Steps: changes})) + len(bulk); n > maxEncoded || t.Bytes() > maxBytes {
		return wire.TooLarge.Errorf("%d steps with %d bytes do not fit into one write", len(changes), n)
	}
	return nil
}

// extendSetOmap adds an entry to the transaction's last operation, if that sets lower keys of the same omap. It reports
// whether it did.
func extendSetOmap(t *store.Txn, k store.Key, row store.Row) bool {
	if len(t.Ops) == 0 {
		return false
	}
	last := &t.Ops[len(t.Ops)-1]
	if last.Kind != store.OpSetOmap || last.Key != k || last.Rows[len(last.Rows)-1].Key >= row.Key {
		return false
	}
	last.Rows = append(last.Rows, row)
	return true
}

// modifiedBy returns an object's modification time after a write that was ordered at the given time. The log entry
// keeps the time of ordering, because that determines how long the write's result is kept for resends.
func modifiedBy(changes []wire.Step, ordered osdmap.UnixMilli) osdmap.UnixMilli {
	for i := len(changes) - 1; i >= 0; i-- {
		if changes[i].Op == wire.StepSetModified {
			return osdmap.UnixMilli(changes[i].Offset)
		}
	}
	return ordered
}
