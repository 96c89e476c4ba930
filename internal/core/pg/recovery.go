package pg

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// recovery copies whole objects, one by one, to the replicas that are missing them (10.1). It recovers objects in this
// order: those that clients are waiting for, those missing on the primary (which can only push what it has), and those
// missing on other replicas.
type recovery struct {
	*env
	own     *localReplica
	group   *group
	clients traffic
	writes  ordering
	scrub   scrubs
	backend recoveryBackend

	reservations  reservations
	scheduledPace scheduledPace
	fixedPace     fixedPace
	backfill      backfill
	reverter      reverter

	wanted        []store.Key                 // objects that clients are waiting for, in request order
	active        []*transfer                 // transfers in flight
	activeByHash  map[uint32][]*transfer      // the same transfers, by the hash of their object
	unsent        []*transfer                 // transfers that sendBundles will start at the end of this step
	resumed       []*transfer                 // transfers that resumeTransfers will restart at the end of this step
	unfound       map[store.Key]lostObject    // objects that no reachable replica has
	repairing     map[store.Key]bool          // locally corrupt objects whose needed version is not known yet
	pushNotBefore map[store.Key]time.Duration // earliest retry time for objects that could not be pushed
	rejected      map[store.Key]rejection     // objects that were set aside; see isRejected
	pushRounds    uint64                      // last value assigned to transfer.round
	// rejectedPart is the store space, in bytes, needed by the last pulled part of an object, if that part was rejected
	// because the local store is too full. Otherwise it is 0.
	rejectedPart uint64
	// When a pulled part does not fit into the local store, background pulls are paused until this time.
	tooFullUntil time.Duration
	lastAsked    time.Duration // when askAwaited last sent its queries
}

// init wires recovery and its inner parts to the primary's other parts.
func (rec *recovery) init(g *group, clients traffic, writes ordering, scrub scrubs, backend recoveryBackend) {
	*rec = recovery{
		env: g.env, own: g.own, group: g, clients: clients, writes: writes, scrub: scrub, backend: backend,
		reservations:  newReservations(g, forRecovery),
		scheduledPace: scheduledPace{turns: turns{env: g.env, group: g}}, fixedPace: fixedPace{env: g.env},
		backfill: backfill{env: g.env, own: g.own, group: g, clients: clients, recovery: rec},
		reverter: reverter{env: g.env, own: g.own, group: g, writes: writes, recovery: rec},
	}
}

// transfer is an object being pulled to the primary, or pushed from it to one replica.
type transfer struct {
	key         store.Key
	need        wire.PGVersion // version that the destination is missing
	source      storedAs       // what to pull; see isPlain
	reverts     bool           // the source is pulled in place of the needed version, which stays missing
	rescue      *rescue        // set if the source is the clone of the needed version
	salvage     *salvageJob    // set if only the readable metadata is wanted, and nothing is stored
	outdated    bool           // a replica has appeared since the object was pulled under its own key and version
	stored      bool           // the pulled object is durable
	early       *pulledCopy    // what reads may use until then; see offerEarly
	replies     replies        // what the OSDs have that do not have the needed version
	to          *peer          // destination; nil for the primary
	from        osdmap.OSDID   // source of the current part, when pulling
	tried       []osdmap.OSDID // OSDs that do not have the object
	corruptAt   []osdmap.OSDID // OSDs on which the current part is corrupt
	malformed   string         // why this OSD has rejected the current part from a source in corruptAt, if it has
	corrupt     bool           // an earlier attempt to pull the object from another source met corruption
	round       uint64         // distinguishes this transfer from earlier ones with the same object and destination
	turn        familyTurn     // see takeTurn
	current     part           // the part in flight
	next        part           // the next part to transfer
	partBytes   int            // the most data in one part, which is fixed for the transfer; 0 means the default
	bytes       uint64         // bytes sent so far
	omapBytes   uint64         // length of the omap entries in the part that was pushed last
	growth      uint64         // bytes of store space needed by the last part pushed
	startedAt   time.Duration  // when the transfer started
	sent        time.Duration  // when the last message was sent
	sentBytes   int            // data in the last part pushed
	sentLast    bool           // that part completes the object
	probed      bool           // the destination has been asked whether that part has arrived
	reading     bool           // the store is being read
	awaitsReply bool           // a message has been sent and is awaiting a reply
	batch       uint64         // backfill batch number; 0 for recovery
	delete      bool           // the destination must delete the object
	client      bool           // a client is waiting for the object
	attempted   bool           // the transfer has been tried before; retries are never bundled
}

// awaits reports whether p, from the OSD id, is the reply to the transfer's current pull.
func (tr *transfer) awaits(id osdmap.OSDID, p *wire.PGPush) bool {
	isPart := tr.current.number == p.Part && (p.Absent || p.Damaged || tr.current.offset == p.Offset)
	return p.Pulled && tr.awaitsReply && tr.from == id && isPart &&
		tr.source == storedAs{keyIn(tr.key.Pool, p.Object), p.Version}
}

// storedAs identifies the content of an object by the key and the version under which replicas store it.
type storedAs struct {
	key     store.Key
	version wire.PGVersion
}

// isPlain reports whether a transfer copies the needed version of the object itself, rather than another version, a
// clone's head or a head's clone.
func (tr *transfer) isPlain() bool { return tr.to != nil || tr.source == storedAs{tr.key, tr.need} }

// part identifies a position within an object, which is transferred in parts.
type part struct {
	number uint64
	offset uint64 // offset of the part's first data byte
	row    string // first omap key in the part
}

// demand gives an object priority over background recovery because a client is waiting for it.
func (rec *recovery) demand(k store.Key) {
	if !rec.isUnfound(k) && !slices.Contains(rec.wanted, k) {
		rec.wanted = append(rec.wanted, k)
	}
}

// proceed starts as many transfers as the limits allow.
func (rec *recovery) proceed() {
	if !rec.group.someMissing() && len(rec.wanted) == 0 && !rec.backfill.isNeeded() {
		rec.reservations.release()
		rec.backfill.proceed() // abandons any batch in progress if a cluster flag now forbids backfill
		return
	}
	rec.demandInterrupted()
	for len(rec.wanted) > 0 && rec.hasRoomForWanted() {
		k := rec.wanted[0]
		rec.wanted = rec.wanted[1:]
		rec.recoverObject(k, true)
	}
	rec.pace().refill()
	if !rec.canCopy() {
		// The wait may be long, and other PGs need the reservations, for example to move data off a full OSD (H62).
		rec.reservations.release()
	} else if !rec.m.Has(osdmap.FlagNoRecover) {
		rec.reservations.request()
		if rec.reservations.mayStart() && !rec.pace().waitsForGroup(len(rec.active)) {
			rec.recoverOwn()
			rec.recoverOthers()
		}
	}
	rec.backfill.proceed()
}

// hasRoomForWanted reports whether another object that a client is waiting for may be transferred. Under the scheduler
// there can be hundreds of background transfers, so they do not count.
func (rec *recovery) hasRoomForWanted() bool {
	n := 0
	for _, tr := range rec.active {
		if inBudget := tr.client || !rec.settings.isScheduled(); inBudget && tr.turn != awaitsTurn {
			n++
		}
	}
	return n < 2*rec.settings.RecoveryOps
}

// demandInterrupted gives priority to objects that are missing because an interval change interrupted a write. These
// objects are not reported as degraded, so their recovery must not be left waiting for a reservation behind other PGs'
// backfills (10.7).
func (rec *recovery) demandInterrupted() {
	demandAll := func(m *missing) {
		if m.interrupted && !rec.isStalled() {
			for _, k := range m.keys[:min(m.len(), rec.settings.RecoveryOps)] {
				rec.demand(k)
			}
		}
	}
	demandAll(&rec.own.missing)
	for _, q := range rec.group.members() {
		if !q.target {
			demandAll(&q.missing)
		}
	}
}

// recoverOwn starts pulling the objects that this OSD is missing.
func (rec *recovery) recoverOwn() {
	for _, k := range rec.skipStarted(rec.own.missing.keys, nil) {
		if len(rec.active) >= rec.pace().transfersAtOnce() || !rec.pace().mayStart() {
			return
		}
		if !rec.isUnfound(k) {
			rec.recoverObject(k, false)
		}
	}
}

// recoverOthers starts pushing objects to the members that are missing them.
func (rec *recovery) recoverOthers() {
	for _, q := range rec.group.members() {
		for _, k := range rec.skipStarted(q.missing.keys, q) {
			if len(rec.active) >= rec.pace().transfersAtOnce() || !rec.reservations.isGrantedBy(q) || !rec.pace().mayStart() {
				break
			}
			if !rec.own.missing.has(k) {
				rec.recoverObject(k, false)
			}
		}
	}
}

// skipStarted drops the leading keys that are already being transferred to a peer (nil for this OSD). At full speed
// there are hundreds of them, in the same order as in the active list.
func (rec *recovery) skipStarted(keys []store.Key, to *peer) []store.Key {
	if !rec.settings.isScheduled() {
		return keys
	}
	for _, tr := range rec.active {
		if len(keys) > 0 && tr.to == to && tr.key == keys[0] {
			keys = keys[1:]
		}
	}
	return keys
}

// recoverObject pulls an object if it is missing locally. Otherwise it pushes the object to each member that is missing
// it and is not already receiving it.
func (rec *recovery) recoverObject(k store.Key, client bool) {
	if client {
		rec.jumpTurn(k)
	}
	if rec.isRejected(k) && rec.now.Mono < rec.rejected[k].retry {
		return
	}
	if m, ok := rec.own.missing.need[k]; ok {
		if rec.findTransfer(k, nil) == nil && !rec.isOwnStoreFull(client) && !rec.isUnfound(k) {
			rec.startPull(&transfer{key: k, need: m.Need, source: storedAs{k, m.Need}, client: client})
		}
		return
	}
	if rec.now.Mono < rec.pushNotBefore[k] || rec.isUnfound(k) {
		return
	}
	for _, q := range rec.group.members() {
		if m, ok := q.missing.need[k]; ok && rec.findTransfer(k, q) == nil && rec.writes.mayPush(k, q) {
			tr := &transfer{key: k, need: m.Need, to: q, client: client, startedAt: rec.now.Mono}
			rec.addTransfer(tr)
			rec.push(tr)
		}
	}
}

// findTransfer returns the in-flight transfer of an object to a peer, or nil if there is none. A nil peer means this
// OSD.
func (rec *recovery) findTransfer(k store.Key, to *peer) *transfer {
	for _, tr := range rec.activeByHash[k.Hash] {
		if tr.key == k && tr.to == to {
			return tr
		}
	}
	return nil
}

// addTransfer adds a transfer to the active list.
func (rec *recovery) addTransfer(tr *transfer) {
	if rec.activeByHash == nil {
		rec.activeByHash = map[uint32][]*transfer{}
	}
	rec.active = append(rec.active, tr)
	rec.activeByHash[tr.key.Hash] = append(rec.activeByHash[tr.key.Hash], tr)
}

// endTransfer removes a transfer from the active list.
func (rec *recovery) endTransfer(tr *transfer) {
	at := slices.Index(rec.active, tr)
	if at < 0 {
		return
	}
	if tr.to == nil {
		rec.own.dropTemp(tr.key)
	}
	rec.passTurn(tr)
	rec.active = deleteNearFront(rec.active, at)
	switch same := rec.activeByHash[tr.key.Hash]; {
	case len(rec.active) == 0: // free the memory, because a map never shrinks
		rec.activeByHash = nil
	case len(same) == 1:
		delete(rec.activeByHash, tr.key.Hash)
	default:
		rec.activeByHash[tr.key.Hash] = deleteNearFront(same, slices.Index(same, tr))
	}
}

// tick resends unanswered messages.
func (rec *recovery) tick() {
	rec.reservations.renew()
	for _, tr := range slices.Clone(rec.active) {
		if !tr.awaitsReply || rec.now.Mono < tr.sent+rec.patience(tr) {
			continue
		}
		if tr.mayProbe() {
			rec.probe(tr)
			continue
		}
		if rec.mayBeInTransit(tr) {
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
	rec.askAwaited()
	rec.retryRejected()
}

// handleLocalGrant accepts the local reservation. It returns false if the reservation is no longer wanted.
func (rec *recovery) handleLocalGrant() bool { return rec.reservations.handleLocalGrant() }

// handleLocalRevocation gives up the reservations, because a more urgent PG has taken the local one.
func (rec *recovery) handleLocalRevocation() { rec.reservations.preempted() }

// handleReserve handles a member's reply to a reservation request.
func (rec *recovery) handleReserve(from osdmap.OSDID, v *wire.PGReserve) {
	rec.reservations.handleReply(from, v.Step)
}
