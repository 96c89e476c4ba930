package pg

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// recovery copies whole objects to copies that lack them, one by one (10.1). Objects that clients wait for come first. Then
// come those that the primary lacks, because it can push only what it has, and then those that the others lack.
type recovery struct {
	*host
	own     *localCopy
	group   *group
	clients traffic
	writes  ordering
	scrub   scrubs

	reservations reservations
	pace         pace
	backfill     backfill

	wanted        []store.Key                 // objects that clients wait for, in the order of the requests
	active        []*transfer                 // transfers that are under way
	unfound       map[store.Key]lostObject    // objects that no reachable copy has
	repairing     map[store.Key]bool          // objects that are damaged here, until it is known which version is needed
	pushNotBefore map[store.Key]time.Duration // earliest time of the next push, for objects that could not be pushed
	pushRounds    uint64                      // newest value of transfer.round
	tooFullUntil  time.Duration               // this store is too full: nothing is pulled before this time
	commands      []core.Request              // commands of operators that wait for the store
}

// init connects recovery and its backfill with the other parts of the primary.
func (rec *recovery) init(g *group, clients traffic, writes ordering, scrub scrubs) {
	*rec = recovery{
		host: g.host, own: g.own, group: g, clients: clients, writes: writes, scrub: scrub,
		reservations: newReservations(g, forRecovery), pace: pace{host: g.host},
		backfill: backfill{host: g.host, own: g.own, group: g, clients: clients, recovery: rec},
	}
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
func (rec *recovery) demand(k store.Key) {
	if !rec.isUnfound(k) && !slices.Contains(rec.wanted, k) {
		rec.wanted = append(rec.wanted, k)
	}
}

// proceed starts as many transfers as allowed.
func (rec *recovery) proceed() {
	if !rec.group.someMissing() && len(rec.wanted) == 0 && !rec.backfill.isNeeded() {
		rec.reservations.release()
		return
	}
	for len(rec.wanted) > 0 && len(rec.active) < 2*rec.settings.RecoveryOps {
		k := rec.wanted[0]
		rec.wanted = rec.wanted[1:]
		rec.recoverObject(k, true)
	}
	if !rec.m.Has(osdmap.FlagNoRecover) {
		rec.reservations.request()
		if rec.reservations.mayStart() {
			rec.recoverOwn()
			rec.recoverOthers()
		}
	}
	rec.backfill.proceed()
}

// recoverOwn starts transfers to this OSD.
func (rec *recovery) recoverOwn() {
	for _, k := range rec.own.missing.keys {
		if len(rec.active) >= rec.pace.transfersAtOnce() {
			return
		}
		if rec.pace.refill(); !rec.pace.hasBudget() {
			return
		}
		if !rec.isUnfound(k) {
			rec.recoverObject(k, false)
		}
	}
}

// recoverOthers starts transfers to the other members.
func (rec *recovery) recoverOthers() {
	for _, q := range rec.group.members() {
		for _, k := range q.missing.keys {
			if len(rec.active) >= rec.pace.transfersAtOnce() || !rec.reservations.isGrantedBy(q) {
				break
			}
			if rec.pace.refill(); !rec.pace.hasBudget() {
				break
			}
			if !rec.own.missing.has(k) {
				rec.recoverObject(k, false)
			}
		}
	}
}

// recoverObject copies an object to this OSD if it is missing here. Otherwise it copies it to the members that lack it and do
// not receive it yet.
func (rec *recovery) recoverObject(k store.Key, client bool) {
	if m, ok := rec.own.missing.need[k]; ok {
		if rec.findTransfer(k, nil) == nil && rec.now.Mono >= rec.tooFullUntil {
			delete(rec.unfound, k)
			tr := &transfer{key: k, need: m.Need, from: osdmap.NoOSD, client: client, began: rec.now.Mono}
			rec.active = append(rec.active, tr)
			if m.Have == m.Need {
				rec.checkOwnCopy(tr)
			} else {
				rec.pull(tr)
			}
		}
		return
	}
	if rec.now.Mono < rec.pushNotBefore[k] {
		return
	}
	for _, q := range rec.group.members() {
		if m, ok := q.missing.need[k]; ok && rec.findTransfer(k, q) == nil && rec.writes.mayPush(k, q) {
			tr := &transfer{key: k, need: m.Need, to: q, client: client, began: rec.now.Mono}
			rec.active = append(rec.active, tr)
			rec.push(tr)
		}
	}
}

// findTransfer returns the transfer of an object to a peer, or nil if no such transfer is under way. A nil peer stands for this
// OSD.
func (rec *recovery) findTransfer(k store.Key, to *peer) *transfer {
	for _, tr := range rec.active {
		if tr.key == k && tr.to == to {
			return tr
		}
	}
	return nil
}

// endTransfer removes a transfer from those that are under way.
func (rec *recovery) endTransfer(tr *transfer) {
	rec.active = slices.DeleteFunc(rec.active, func(other *transfer) bool { return other == tr })
}

// tick repeats messages that have no answer, and continues transfers that waited for the budget.
func (rec *recovery) tick() {
	rec.pace.refill()
	rec.reservations.renew()
	for _, tr := range slices.Clone(rec.active) {
		if !tr.awaitsAnswer || rec.now.Mono < tr.sent+4*rec.settings.Repeat {
			continue
		}
		if tr.to != nil {
			rec.push(tr)
			continue
		}
		if !rec.m.IsUp(tr.from) || rec.group.peerOf(tr.from) == nil {
			tr.tried, tr.from = append(tr.tried, tr.from), osdmap.NoOSD
		}
		rec.pull(tr)
	}
	rec.backfill.tick()
}

// handleLocalGrant receives the reservation of this OSD. It reports false if that is not wanted any more.
func (rec *recovery) handleLocalGrant() bool { return rec.reservations.handleLocalGrant() }

// handleReserve receives a member's answer to the request for a reservation.
func (rec *recovery) handleReserve(from osdmap.OSDID, v *wire.PGReserve) {
	rec.reservations.handleAnswer(from, v.Step)
}
