package pg

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// recovery copies whole objects to copies that lack them, one by one (10.1). Objects that clients wait for come first. Then
// come those that the primary lacks, because it can push only what it has, and then those that the others lack.
type recovery struct {
	wanted        []store.Key                 // objects that clients wait for, in the order of the requests
	active        []*transfer                 // transfers that are under way
	unfound       map[store.Key]lostObject    // objects that no reachable copy has
	repairing     map[store.Key]bool          // objects that are damaged here, until it is known which version is needed
	pushNotBefore map[store.Key]time.Duration // earliest time of the next push, for objects that could not be pushed
	reservations  reservations
	budget        budget
	pushRounds    uint64        // newest value of transfer.round
	tooFullUntil  time.Duration // this store is too full: nothing is pulled before this time
}

// lostObject is an object that is unfound.
type lostObject struct {
	damaged bool // there are copies, but no intact one
}

// transfer is an object on its way to the primary, or from it to one copy.
type transfer struct {
	key          store.Key
	need         wire.PGVersion // version to copy
	to           *peer          // receiver; nil: the primary
	from         osdmap.OSDID   // sender of the present part, if the primary is the receiver
	tried        []osdmap.OSDID // OSDs that do not have the object
	damagedAt    []osdmap.OSDID // OSDs on which the present part is damaged
	keepOwn      bool           // the primary's copy has the right version, and only its damaged parts are replaced
	round        uint64         // distinguishes this transfer from earlier ones of the object to the same copy
	current      part           // part that is under way
	next         part           // part after it
	bytes        uint64         // bytes sent so far
	began        time.Duration  // when the transfer began
	sent         time.Duration  // when the last message was sent
	reading      bool           // the store is being read
	awaitsAnswer bool           // a message was sent, and has no answer yet
	batch        uint64         // number of the backfill batch; 0: recovery
	delete       bool           // the receiver has to delete the object
	client       bool           // a client waits for the object
}

// part is the position of a part within an object.
type part struct {
	number uint64
	offset uint64 // first byte of data
	row    string // first row of the omap
}

// demand makes recovery copy an object before others.
func (pg *PG) demand(k store.Key) {
	r := &pg.pri.recovery
	if _, lost := r.unfound[k]; !lost && !slices.Contains(r.wanted, k) {
		r.wanted = append(r.wanted, k)
	}
}

// continueRecovery starts as many transfers as allowed.
func (pg *PG) continueRecovery() {
	p := pg.pri
	if p.phase != active {
		return
	}
	r := &p.recovery
	if !pg.pri.group.someMissing() && len(r.wanted) == 0 && !pg.backfilling() {
		pg.pri.recovery.reservations.release()
		return
	}
	for len(r.wanted) > 0 && len(r.active) < 2*pg.settings.RecoveryOps {
		k := r.wanted[0]
		r.wanted = r.wanted[1:]
		pg.recoverObject(k, true)
	}
	if !pg.m.Has(osdmap.FlagNoRecover) {
		pg.pri.recovery.reservations.request()
		if pg.pri.recovery.reservations.mayStart() {
			pg.recoverOwn()
			pg.recoverOthers()
		}
	}
	pg.continueBackfill()
}

// recoverOwn starts transfers to this OSD.
func (pg *PG) recoverOwn() {
	r := &pg.pri.recovery
	for _, k := range pg.own.missing.keys {
		if len(r.active) >= pg.transfersAtOnce() {
			return
		}
		if pg.refillBudget(); !pg.hasBudget() {
			return
		}
		if _, lost := r.unfound[k]; !lost {
			pg.recoverObject(k, false)
		}
	}
}

// recoverOthers starts transfers to the other members.
func (pg *PG) recoverOthers() {
	r := &pg.pri.recovery
	for _, q := range pg.pri.group.members() {
		for _, k := range q.missing.keys {
			if len(r.active) >= pg.transfersAtOnce() || !pg.pri.recovery.reservations.isGrantedBy(q) {
				break
			}
			if pg.refillBudget(); !pg.hasBudget() {
				break
			}
			if !pg.own.missing.has(k) {
				pg.recoverObject(k, false)
			}
		}
	}
}

// recoverObject copies an object to this OSD if it is missing here. Otherwise it copies it to the members that lack it and do
// not receive it yet.
func (pg *PG) recoverObject(k store.Key, client bool) {
	if m, ok := pg.own.missing.need[k]; ok {
		if pg.findTransfer(k, nil) == nil && pg.now.Mono >= pg.pri.recovery.tooFullUntil {
			delete(pg.pri.recovery.unfound, k)
			tr := &transfer{key: k, need: m.Need, from: osdmap.NoOSD, client: client, began: pg.now.Mono}
			pg.pri.recovery.active = append(pg.pri.recovery.active, tr)
			if m.Have == m.Need {
				pg.checkOwnCopy(tr)
			} else {
				pg.pull(tr)
			}
		}
		return
	}
	if pg.now.Mono < pg.pri.recovery.pushNotBefore[k] {
		return
	}
	// While a write is under way, a copy that has not received it refuses the push, and this store may not have the new version
	// yet.
	inFlight := pg.pri.writes.hasInFlight(k)
	for _, q := range pg.pri.group.members() {
		if inFlight && !pg.pri.writes.waitsOnlyForRecovery(k, q) {
			continue
		}
		if m, ok := q.missing.need[k]; ok && pg.findTransfer(k, q) == nil {
			tr := &transfer{key: k, need: m.Need, to: q, client: client, began: pg.now.Mono}
			pg.pri.recovery.active = append(pg.pri.recovery.active, tr)
			pg.push(tr)
		}
	}
}

// findTransfer returns the transfer of an object to a peer, or nil if no such transfer is under way. A nil peer stands for this
// OSD.
func (pg *PG) findTransfer(k store.Key, to *peer) *transfer {
	for _, tr := range pg.pri.recovery.active {
		if tr.key == k && tr.to == to {
			return tr
		}
	}
	return nil
}

// endTransfer removes a transfer from those that are under way.
func (pg *PG) endTransfer(tr *transfer) {
	r := &pg.pri.recovery
	r.active = slices.DeleteFunc(r.active, func(other *transfer) bool { return other == tr })
}

// tickRecovery repeats messages that have no answer, and continues transfers that waited for the budget.
func (pg *PG) tickRecovery() {
	pg.refillBudget()
	pg.pri.recovery.reservations.renew()
	for _, tr := range slices.Clone(pg.pri.recovery.active) {
		if !tr.awaitsAnswer || pg.now.Mono < tr.sent+4*pg.settings.Repeat {
			continue
		}
		if tr.to != nil {
			pg.push(tr)
			continue
		}
		if !pg.m.IsUp(tr.from) || pg.pri.group.peerOf(tr.from) == nil {
			tr.tried, tr.from = append(tr.tried, tr.from), osdmap.NoOSD
		}
		pg.pull(tr)
	}
	pg.tickBackfill()
}
