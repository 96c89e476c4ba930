package pg

import "zeph/pkg/store"

// Recovery copies an object and its clones, which form a family, one by one and in full. The receiver's store then
// shares the blocks that they have in common (10.11). Until that happens, a copy takes its full size, so the members of
// a family take turns.

// addDeduplication makes an object that t stores share blocks with its family, if it can have one.
func (c *localReplica) addDeduplication(t *store.Txn, k store.Key) {
	if k.IsClone() || len(c.host.snaps()) > 0 {
		t.Deduplicate(k)
	}
}

// familyTurn is a transfer's place among the transfers of its family to the same destination.
type familyTurn uint8

const (
	noTurn     familyTurn = iota // the transfer has not asked for a turn
	awaitsTurn                   // another transfer has the turn
	holdsTurn                    // the transfer may copy data
)

// findSibling returns the oldest transfer in the given state that takes turns with tr, or nil. A client never waits for
// a background transfer, whose source may be slow or unreachable.
func (rec *recovery) findSibling(tr *transfer, turn familyTurn) *transfer {
	for _, other := range rec.activeByHash[tr.key.Hash] {
		if other.turn == turn && other.to == tr.to && other.client == tr.client && other.key.Head() == tr.key.Head() {
			return other
		}
	}
	return nil
}

// takeTurn reports whether a transfer may copy data now. If not, resumeTransfers restarts it when its turn has come.
func (rec *recovery) takeTurn(tr *transfer) bool {
	switch {
	case tr.turn != noTurn:
	case rec.findSibling(tr, holdsTurn) != nil:
		rec.host.sometimes("pg recovers the clones of an object in turn")
		tr.turn = awaitsTurn
	default:
		tr.turn = holdsTurn
	}
	return tr.turn == holdsTurn
}

// jumpTurn makes the waiting transfers of an object queue again as a client's.
func (rec *recovery) jumpTurn(k store.Key) {
	for _, tr := range rec.activeByHash[k.Hash] {
		if tr.key == k && tr.turn == awaitsTurn && !tr.client && tr.batch == 0 {
			tr.client, tr.turn = true, noTurn
			rec.resumed = append(rec.resumed, tr)
		}
	}
}

// passTurn gives the turn of a transfer that is ending to the sibling that has waited longest.
func (rec *recovery) passTurn(tr *transfer) {
	if tr.turn != holdsTurn {
		return
	}
	if next := rec.findSibling(tr, awaitsTurn); next != nil {
		next.turn = holdsTurn
		rec.resumed = append(rec.resumed, next)
	}
}

// resumeTransfers restarts the transfers that were given their turn in this step.
func (rec *recovery) resumeTransfers() {
	for len(rec.resumed) > 0 {
		tr := rec.resumed[0]
		rec.resumed = dropFirst(rec.resumed, 1)
		tr.reading, tr.startedAt = false, rec.now.Mono // waiting says nothing about the speed of transfers
		switch {
		case rec.findTransfer(tr.key, tr.to) != tr: // it has ended in the meantime
		case tr.to == nil:
			rec.pull(tr)
		default:
			rec.push(tr)
		}
	}
}
