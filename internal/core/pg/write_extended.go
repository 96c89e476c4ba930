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
	// maxOlderBytes limits Txn.Bytes for releases up to 0.4. Later stores accept whatever fits into a sub-write.
	maxOlderBytes = store.MaxTxnBytes - 1<<20

	// maxEncoded limits the encoded steps and payload of a sub-write, leaving 4 KiB of the frame for its other fields.
	maxEncoded = wire.MaxDataFrame - 4<<10
	// maxModified is the last day of the year 9999, in Unix milliseconds. Clients cannot decode later times.
	maxModified = 253_402_214_400_000
)

// isExtended reports whether the changes need features that replicas running release 0.1 or 0.2 do not have. Those
// releases silently skip unknown steps, and they use one store operation per omap key, so they cannot apply more than
// maxOps steps.
func isExtended(changes []wire.Step) bool {
	return len(changes) > maxOps || slices.ContainsFunc(changes, func(s wire.Step) bool {
		return releaseFor(s.Op) > release02
	})
}

// awaitMembers reports whether an extended write (see isExtended) must wait because a backfill target has not
// acknowledged its activation yet. Only that acknowledgement tells the primary whether the target supports extended
// writes. A waiting write is retried when the next member is activated.
func (ws *writer) awaitMembers() bool {
	if !slices.ContainsFunc(ws.group.members(), func(q *peer) bool { return !q.activated }) {
		return false
	}
	ws.throttled, ws.targetsCaughtUp = true, false
	return true
}

// checkExtended returns an error if the changes are extended, and a member does not support that.
func (ws *writer) checkExtended(changes []wire.Step) *wire.Error {
	if !isExtended(changes) {
		return nil
	}
	for _, q := range ws.group.members() {
		if q.predates(release03) {
			return wire.UnknownStep.Errorf("%v runs an older release, which cannot remove an omap range, set a modification time, "+
				"or apply more than %d steps; upgrade it", q.id, maxOps)
		}
		if i := slices.IndexFunc(changes, func(s wire.Step) bool { return q.predates(releaseFor(s.Op)) }); i >= 0 {
			return wire.UnknownStep.Errorf("%v runs an older release, which cannot apply the step %q; upgrade it",
				q.id, changes[i].Op)
		}
	}
	return nil
}

// checkFits rejects a write unless every member can receive and store the given changes.
func (ws *writer) checkFits(w *write, changes []wire.Step, bulk []byte) outcome {
	if err := checkSize(w.key, w.sub.Key, changes, bulk); err != nil {
		return ws.queue.failOp(w.op, err)
	}
	if len(changes) <= maxSteps {
		return undecided
	}
	var t store.Txn
	addSteps(&t, w.key, changes, bulk)
	if t.Bytes() > maxOlderBytes {
		return ws.requireFullLimits(w.op, "apply this many steps with such long names")
	}
	return undecided
}

// requireFullLimits rejects a write if a member runs release 0.4 or older, whose store overestimates its size.
func (ws *writer) requireFullLimits(op *operation, what string) outcome {
	if ws.awaitMembers() {
		return waiting
	}
	if old := ws.group.membersWhere(func(q *peer) bool { return q.predates(release05) }); len(old) > 0 {
		return ws.queue.failOp(op, wire.TooLarge.Errorf("the release on %s cannot %s; upgrade it", namesOf(old), what))
	}
	return undecided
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
