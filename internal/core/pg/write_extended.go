package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Replicas apply a write unconditionally, so the primary must not accept a write that some member would be unable to
// receive or store.

// These limits bound the changes that one write makes. They leave room in the transaction for the object's version and
// the log entry.
const (
	maxOps  = 16_000
	maxRows = 65_000

	// maxEncoded limits the encoded steps and payload of a sub-write, leaving 4 KiB of the frame for its other fields.
	maxEncoded = wire.MaxDataFrame - 4<<10
	// maxModified is the last day of the year 9999, in Unix milliseconds. Clients cannot decode later times.
	maxModified = 253_402_214_400_000
)

// awaitMembers reports whether a rollback or a replacement must wait, because a backfill target has not acknowledged its
// activation yet, in which it says what it supports (7.11). The write is retried when a member is activated.
func (ws *writer) awaitMembers() bool {
	if !slices.ContainsFunc(ws.group.members(), func(q *peer) bool { return !q.activated }) {
		return false
	}
	ws.throttled, ws.targetsCaughtUp = true, false
	return true
}

// checkSize returns an error if the changes do not fit into a sub-write or a transaction. locator is the object's
// locator key, which the sub-write carries too.
func checkSize(k store.Key, locator string, changes []wire.Step, bulk []byte) *wire.Error {
	size := len(locator) + len(bulk)
	for i := range changes {
		size += len(changes[i].Name)
	}
	if len(changes) <= maxSteps && size <= store.MaxWrite/2 {
		return nil // too small to reach any limit, so skip the exact check
	}
	var t store.Txn
	addSteps(&t, k, changes, bulk)
	if len(t.Ops) > maxOps || len(changes) > maxRows {
		return wire.TooLarge.Errorf("%d steps, the limit is %d, or %d if they set omap keys in ascending order", len(changes), maxOps, maxRows)
	}
	if n := len(wire.AppendBody(nil, &wire.SubWrite{Steps: changes})) + len(locator) + len(bulk); n > maxEncoded {
		return wire.TooLarge.Errorf("%d steps take %d bytes, the limit for one write is %d", len(changes), n, maxEncoded)
	}
	return nil
}

// extendSetOmap appends an omap entry to the transaction's last operation, provided that the operation sets keys in the
// same omap that all sort before the new key. It reports whether the entry was appended.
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

// modifiedBy returns an object's modification time after a write: the time set by the write's last StepSetModified, or
// otherwise the time at which the write was ordered. The log entry always records the latter, because it determines how
// long the write's result is kept for resends.
func modifiedBy(changes []wire.Step, ordered osdmap.UnixMilli) osdmap.UnixMilli {
	for i := len(changes) - 1; i >= 0; i-- {
		if changes[i].Op == wire.StepSetModified {
			return osdmap.UnixMilli(changes[i].Offset)
		}
	}
	return ordered
}
