package pg

import (
	"fmt"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// peering determines the authoritative history and the OSDs that should serve the PG, and activates those OSDs as
// members of the interval (section 5 of the protocol). After activation, it requests a new acting set whenever a better
// one is available.
type peering struct {
	*env
	own      *localReplica
	group    *group
	bounds   *leaseBounds
	lease    firstLease
	writes   streams
	recovery search
	backend  peeringBackend

	phase    phase
	disjoint []osdmap.OSDID // OSDs whose logs do not overlap with the authoritative one

	blocked     []osdmap.OSDID // OSDs that peering is waiting for
	unconfirmed []osdmap.OSDID // if the PG is down: members whose logs may have lost entries (5.12)
	why         string         // human-readable reason for waiting
	// First epochs of the past intervals whose leases are assumed to be still outstanding; see assumeLeasesOfLost.
	assumedLeases []osdmap.Epoch

	auth           authority      // the authoritative replica
	wantActing     []osdmap.OSDID // desired acting set; nil if it is the current one
	wantSent       time.Duration  // when a pg_temp was last requested
	upThruSent     time.Duration  // when up_thru was last requested
	selfActivated  bool           // the local replica has stored its activation
	waitsForLeases bool           // a timer is set for the expiry of older leases
}

// phase is the stage of peering that a primary has reached in its interval.
type phase uint8

const (
	getInfo    phase = iota
	down             // too few members are reachable from an interval that may have accepted writes
	incomplete       // no replica is both complete and recent enough
	waitActing       // waiting for a different acting set
	getLog
	waitUpThru
	activating
	active // includes peered, where the acting set is below min_size
)

var phaseNames = [...]string{"getinfo", "down", "incomplete", "wait acting", "getlog", "wait up_thru", "activating", "active"}

// String returns the phase's name as shown by "pg query".
func (p phase) String() string { return phaseNames[p] }

// authority is the replica with the authoritative log.
type authority struct {
	osd       osdmap.OSDID
	info      wire.PGInfo
	log       pglog
	from      wire.PGVersion // only the entries after this version are fetched; see fetchFrom
	end       wire.PGVersion // erasure-coded pools: where the log is to end; see chooseEnd
	settled   wire.PGVersion // erasure-coded pools: the newest version that any replica knows to be settled
	requested request        // the query for the log
	haveLog   bool           // the whole log has been received
}

// advance takes peering as far as it can go. It is called on every tick and after each event that may unblock it.
func (p *peering) advance() {
	for {
		before := p.phase
		switch before {
		case getInfo, down, incomplete, waitActing:
			p.chooseAuthority()
		case getLog:
			p.fetchLog()
		case waitUpThru:
			p.awaitUpThru()
		case activating:
			p.awaitActivation()
		case active:
			p.backend.admitDeferred()
			p.reviewActing()
		}
		if p.phase == before {
			return
		}
	}
}

// setPhase changes the phase.
func (p *peering) setPhase(ph phase) {
	if p.phase != ph {
		p.phase = ph
		p.lease.notePeering()
	}
}

// refreshPeers drops peers whose incarnation is no longer up in the map. Only replies from the current incarnation are
// valid (5.3, H13).
func (p *peering) refreshPeers() {
	before := slices.Clone(p.group.peers)
	p.group.peers = slices.DeleteFunc(p.group.peers, func(q *peer) bool {
		o, ok := p.m.OSD(q.id)
		return !ok || !o.Up || wire.GID(o.GID) != q.gid
	})
	for _, q := range before {
		if p.group.peerOf(q.id) != q {
			p.writes.clearUnacked(q)
		}
	}
	if p.phase == getLog && p.auth.osd != p.cfg.OSD && p.group.peerOf(p.auth.osd) == nil {
		p.setPhase(getInfo)
	}
}

// ---- GetInfo

// chooseAuthority requests the PG info of each peer that peering depends on. Once all have replied, it chooses the
// authoritative replica and the desired acting set.
func (p *peering) chooseAuthority() {
	p.unconfirmed = nil
	p.mergeHistories()
	need := p.neededIntervals()
	p.addPeers(need)
	var want []osdmap.OSDID
	waiting := p.requestInfos()
	if len(waiting) > 0 {
		want = p.backend.actingSoFar(waiting, need)
	}
	if len(waiting) > 0 && want == nil {
		if p.keepsActingSet(need) {
			p.requestUpThru()
		}
		p.blocked, p.why = waiting, "waiting for other OSDs to report on their replicas"
		if p.phase != waitActing {
			p.setPhase(getInfo)
		}
		p.checkWitnesses(need)
		return
	}
	if !p.checkWitnesses(need) {
		return
	}
	p.assumeLeasesOfLost(need)
	auth, ok := p.backend.authoritative()
	if !ok && p.backend.lastResort() == p.cfg.OSD {
		p.keepObjects()
		auth, ok = p.backend.authoritative()
	}
	if !ok {
		p.becomeIncomplete()
		return
	}
	p.accept(auth, want)
}

// addPeers adds the OSDs that peering depends on: the up and acting sets, and the members of the needed intervals.
func (p *peering) addPeers(need []wire.PGInterval) {
	for _, id := range p.iv.Up {
		p.group.addPeer(id)
	}
	for _, m := range p.iv.Acting {
		p.group.addPeer(m.OSD)
	}
	for _, iv := range need {
		for _, m := range iv.Acting {
			if isUpOnSameStore(p.m, m) {
				p.group.addPeer(m.OSD)
			}
		}
	}
}

// becomeIncomplete suspends peering because no log is authoritative, and hands the PG to the last resort, if any.
func (p *peering) becomeIncomplete() {
	p.wantActing = nil
	if id := p.backend.lastResort(); id != osdmap.NoOSD {
		p.wantActing = []osdmap.OSDID{id}
		p.requestTemp()
	}
	p.blocked, p.why = nil, "no replica is both complete and recent enough"
	p.host.sometimes("pg is incomplete")
	p.setPhase(incomplete)
	if id := p.forgetfulOSD(); id != osdmap.NoOSD {
		p.why += fmt.Sprintf("; %v served alone, and its disk has lost those writes: stop it, and run zeph osd lost", id)
	}
}

// accept records the authoritative replica, and moves on to fetch its log unless other OSDs should be acting. want is
// the desired acting set, or nil if it has yet to be chosen.
func (p *peering) accept(auth candidate, want []osdmap.OSDID) {
	p.blocked, p.why = nil, ""
	p.auth = authority{osd: auth.osd, info: *auth.info, requested: unsent}
	p.auth.end, p.auth.settled = auth.info.LastUpdate, auth.info.Settled
	if want == nil {
		want = p.chooseActing(auth)
	}
	if !p.isActingSet(want) {
		p.becomeTarget(want, auth)
		p.wantActing, p.why = want, fmt.Sprintf("waiting for the monitors to change the acting set to %v", want)
		if p.phase != waitActing {
			p.wantSent = never
		}
		p.setPhase(waitActing)
		p.requestTemp()
		return
	}
	p.wantActing = nil
	p.auth.from = p.fetchFrom()
	p.setPhase(getLog)
}

// checkWitnesses marks the PG down and returns false if too few members of a past interval can reply (5.3, 5.12).
func (p *peering) checkWitnesses(need []wire.PGInterval) bool {
	for i := range slices.Backward(need) { // report the newest interval, since it has the newest writes
		iv := &need[i]
		w := p.group.witnessesOf(iv)
		if awaited := w.awaited(); len(awaited) > 0 {
			p.blocked, p.unconfirmed = awaited, w.unconfirmed
			p.becomeDown(iv)
			return false
		}
	}
	return true
}

// becomeDown suspends peering until a member of a past interval comes back up, and records the reason for "pg query".
func (p *peering) becomeDown(iv *wire.PGInterval) {
	p.why = fmt.Sprintf("there may have been writes in epochs %d to %d, and ", iv.First, iv.Last)
	p.host.sometimes("pg is down")
	if len(p.unconfirmed) > 0 {
		p.host.sometimes("pg waits for a second log after an unclean stop")
		p.why += fmt.Sprintf("%s may have lost the newest ones in an unclean stop: a second OSD that served then must return, "+
			"or all others be marked lost", namesOf(p.unconfirmed))
	} else {
		p.why += "no OSD that served then is reachable"
	}
	for _, id := range p.blocked {
		if p.group.hasFailed(id) {
			p.why += "; " + failureText(id)
		} else if p.group.isCorruptAt(id) {
			p.why += fmt.Sprintf("; the replica on %v is corrupt: to abandon it, run zeph osd lost and create a new store", id)
		}
	}
	p.setPhase(down)
}

// mergeHistories merges in the PG history that the other replicas have reported.
func (p *peering) mergeHistories() {
	for _, c := range p.replicas() {
		p.own.mergeHistory(c.info)
	}
}

// neededIntervals returns the past intervals from which at least one member must reply (5.3).
func (p *peering) neededIntervals() []wire.PGInterval {
	var need []wire.PGInterval
	for _, iv := range p.own.info.Past {
		if p.isNeeded(&iv) {
			need = append(need, iv)
		}
	}
	return need
}

// isNeeded reports whether an interval may have accepted writes and no later interval is known to have been active.
func (p *peering) isNeeded(iv *wire.PGInterval) bool {
	return iv.Wrote && iv.Last >= p.own.info.HistoryLES && iv.Last >= p.own.info.LEC
}

// requestInfos queries all peers that have not replied and returns their ids.
func (p *peering) requestInfos() []osdmap.OSDID {
	var waiting []osdmap.OSDID
	for _, q := range p.group.peers {
		if q.info != nil {
			continue
		}
		waiting = append(waiting, q.id)
		if p.host.attempt(&q.infoRequest, q.id) {
			p.group.sendTo(q.id, wire.Control, wire.TypePGQuery, &wire.PGQuery{K: uint8(p.pool.K)}, nil)
		}
	}
	return waiting
}

// assumeLeasesOfLost assumes that a past interval's lease is still outstanding if too few of that interval's members
// have replied to prove that it has expired (6.3).
func (p *peering) assumeLeasesOfLost(need []wire.PGInterval) {
	for _, iv := range need {
		if p.group.witnessesOf(&iv).suffice() || slices.Contains(p.assumedLeases, iv.First) {
			continue
		}
		p.assumedLeases = append(p.assumedLeases, iv.First)
		p.bounds.assume(interval(iv))
	}
}

// handleNotify handles a replica's info, which is either a reply to a query or a stray's unsolicited announcement.
func (p *peering) handleNotify(id osdmap.OSDID, n *wire.PGNotify) {
	q := p.group.addPeer(id)
	if q == nil || uint32(n.K) != p.pool.K {
		return
	}
	p.bounds.merge(n.Bounds)
	if n.Failed || q.failed {
		p.noteFailed(q)
		return
	}
	if q.isMember() {
		return // ignore the info, because the member's acknowledgements are more recent
	}
	if q.info == nil || q.hasNoReplica != n.None || q.info.LastUpdate != n.Info.LastUpdate {
		p.recovery.clearUnfound()
	}
	q.info, q.hasNoReplica, q.toldToRemove = &n.Info, n.None, false
	q.shard, q.logShare = n.Info.Shard, n.Info.LogShare
	p.advance()
}

// ---- GetLog

// fetchLog requests the authoritative log, unless the local replica already has it.
func (p *peering) fetchLog() {
	a := &p.auth
	sameLog := p.own.info.LastUpdate == a.info.LastUpdate && p.own.info.LogTail.Compare(a.info.LogTail) <= 0
	isEquivalent := sameLog && !p.own.info.Incomplete
	if a.osd == p.cfg.OSD || isEquivalent {
		a.log, a.haveLog = p.own.log, true
	}
	if a.haveLog {
		a.log = p.backend.logToKeep(a)
		if _, ok := common(&p.own.log, &a.log); !ok {
			p.own.disjoint = true
			p.noteDisjoint(p.cfg.OSD)
			p.setPhase(getInfo)
			return
		}
		p.setPhase(waitUpThru)
		return
	}
	if p.host.attempt(&a.requested, a.osd) {
		after := later(a.from, a.log.head())
		query := &wire.PGQuery{Log: true, After: after, K: uint8(p.pool.K)}
		p.group.sendTo(a.osd, wire.Control, wire.TypePGQuery, query, nil)
	}
}

// noteDisjoint records that a replica's log does not overlap the authoritative log, which disqualifies it from the
// acting set.
func (p *peering) noteDisjoint(id osdmap.OSDID) {
	if !slices.Contains(p.disjoint, id) {
		p.host.sometimes("pg finds a log that does not overlap with its own")
		p.disjoint = append(p.disjoint, id)
	}
}

// handleLog receives a page of the authoritative log.
func (p *peering) handleLog(id osdmap.OSDID, l *wire.PGLog) {
	if p.phase != getLog || id != p.auth.osd {
		return
	}
	a := &p.auth
	if n := len(l.Entries); l.More && n > 0 && l.Entries[n-1].Version.Compare(a.log.head()) <= 0 {
		return // a duplicate, which must not lead to a second request for the next page
	}
	if a.log.head().IsZero() {
		a.log.tail = l.Info.LogTail
		if !a.from.IsZero() && len(l.Entries) > 0 { // the reply does not say what precedes this entry
			a.log.tail = l.Entries[0].Version
		}
	}
	for _, e := range l.Entries {
		if e.Version.Compare(a.log.head()) > 0 {
			a.log.entries = append(a.log.entries, e)
		}
	}
	a.info, a.requested = l.Info, unsent
	a.haveLog = !l.More
	p.advance()
}

// ---- WaitUpThru

// awaitUpThru waits until the osdmap's up_thru records that this OSD was up when the interval started. Without that
// record, a later primary could not know that this interval may have accepted writes (4.2, H10). An interval below
// min_size serves no clients, so it needs no such record.
func (p *peering) awaitUpThru() {
	if !p.needsUpThru() {
		p.activate()
		return
	}
	p.requestUpThru()
}

func (p *peering) needsUpThru() bool {
	o, _ := p.m.OSD(p.cfg.OSD)
	return o.UpThru < p.iv.First && !p.iv.isBelowMinSize()
}

// requestUpThru asks the monitors to record up_thru, if that is needed and the request is due.
func (p *peering) requestUpThru() {
	if p.needsUpThru() && (p.host.shouldRepeat(p.upThruSent) || p.upThruSent == 0) {
		p.upThruSent = p.now.Mono
		p.host.emit(WantUpThru{PG: p.cfg.PG, Epoch: p.iv.First})
	}
}
