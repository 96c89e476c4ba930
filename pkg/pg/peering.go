package pg

import (
	"fmt"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// startPeering makes this OSD the primary, in a new interval or in a further round of it.
func (pg *PG) startPeering(round uint64) {
	pg.pri = newPrimary(pg, round)
	pg.advance()
}

// advance continues peering as far as possible. It is called after each event that may help, and at every tick.
func (pg *PG) advance() {
	for {
		before := pg.pri.phase
		switch before {
		case getInfo, down, incomplete, waitActing:
			pg.chooseAuthority()
		case getLog:
			pg.fetchLog()
		case waitUpThru:
			pg.awaitUpThru()
		case activating:
			pg.awaitActivation()
		case active:
			pg.reviewActing()
		}
		if pg.pri.phase == before {
			return
		}
	}
}

// copies returns all known copies including this one, by ascending id.
func (pg *PG) copies() []candidate {
	info := pg.own.describe()
	all := []candidate{{pg.cfg.OSD, &info}}
	for _, q := range pg.pri.group.peers {
		if q.info != nil && !q.hasNoCopy {
			all = append(all, candidate{q.id, q.info})
		}
	}
	slices.SortFunc(all, func(a, b candidate) int { return int(a.osd) - int(b.osd) })
	return all
}

// candidate is a copy whose log may be chosen as the authoritative one.
type candidate struct {
	osd  osdmap.OSDID
	info *wire.PGInfo
}

// ---- GetInfo

// chooseAuthority requests the infos that peering needs. When it has them, it chooses the authoritative copy and the OSDs that
// should be acting.
func (pg *PG) chooseAuthority() {
	p := pg.pri
	pg.mergeHistories()
	need := pg.neededIntervals()
	for _, id := range pg.iv.Up {
		pg.pri.group.addPeer(id)
	}
	for _, m := range pg.iv.Acting {
		pg.pri.group.addPeer(m.OSD)
	}
	for _, iv := range need {
		for _, m := range iv.Acting {
			if isUpOnSameStore(pg.m, m) {
				pg.pri.group.addPeer(m.OSD)
			}
		}
	}
	if waiting := pg.requestInfos(); len(waiting) > 0 {
		p.blocked, p.why = waiting, "waiting for other OSDs to describe their copies"
		if p.phase != waitActing {
			pg.setPhase(getInfo)
		}
		if down, iv := pg.blockedInterval(need); len(down) > 0 {
			pg.becomeDown(down, iv)
		}
		return
	}
	if downs, iv := pg.blockedInterval(need); len(downs) > 0 {
		pg.becomeDown(downs, iv)
		return
	}
	pg.assumeLeasesOfLost(need)
	auth, ok := pg.authoritative()
	if !ok {
		p.blocked, p.why = nil, "no copy is both complete and new enough"
		pg.sometimes("pg is incomplete")
		pg.setPhase(incomplete)
		return
	}
	p.blocked, p.why = nil, ""
	p.auth = authority{osd: auth.osd, info: *auth.info, requested: never}
	want := pg.chooseActing(auth)
	if !pg.isActingSet(want) {
		p.wantActing, p.why = want, fmt.Sprintf("waiting for the monitors to put %v in charge", want)
		if p.phase != waitActing {
			p.wantSent = never
		}
		pg.setPhase(waitActing)
		pg.requestTemp()
		return
	}
	p.wantActing = nil
	pg.setPhase(getLog)
}

// becomeDown ends peering for now, because no member of a past interval can answer. downs are the members that have to return.
func (pg *PG) becomeDown(downs []osdmap.OSDID, iv wire.PGInterval) {
	pg.pri.blocked = downs
	pg.pri.why = fmt.Sprintf("there may have been writes in epochs %d to %d, and no OSD that served then can answer", iv.First, iv.Last)
	pg.sometimes("pg is down")
	for _, id := range downs {
		if pg.pri.group.isDamagedAt(id) {
			pg.pri.why += fmt.Sprintf("; the copy on %v is damaged: to give it up, use zeph osd lost and create a new store", id)
		}
	}
	pg.setPhase(down)
}

// mergeHistories takes over the other copies' history of the PG.
func (pg *PG) mergeHistories() {
	for _, c := range pg.copies() {
		pg.own.mergeHistory(c.info)
	}
}

// neededIntervals returns the past intervals of which at least one member has to answer (5.3).
func (pg *PG) neededIntervals() []wire.PGInterval {
	var need []wire.PGInterval
	for _, iv := range pg.own.info.Past {
		if pg.isNeeded(&iv) {
			need = append(need, iv)
		}
	}
	return need
}

// isNeeded reports whether an interval may have written, and no later one is known to have been active.
func (pg *PG) isNeeded(iv *wire.PGInterval) bool {
	return iv.Wrote && iv.Last >= pg.own.info.HistoryLES && iv.Last >= pg.own.info.LEC
}

// requestInfos sends a query to all peers that have not answered, and returns their ids.
func (pg *PG) requestInfos() []osdmap.OSDID {
	var waiting []osdmap.OSDID
	for _, q := range pg.pri.group.peers {
		if q.info != nil {
			continue
		}
		waiting = append(waiting, q.id)
		if pg.shouldRepeat(q.infoRequested) {
			q.infoRequested = pg.now.Mono
			pg.pri.group.sendTo(q.id, wire.Control, wire.TypePGQuery, &wire.PGQuery{}, nil)
		}
	}
	return waiting
}

// blockedInterval returns the first interval of which no member can answer, and those members that would have to return. It
// skips intervals whose members were all marked lost since they began.
func (pg *PG) blockedInterval(need []wire.PGInterval) ([]osdmap.OSDID, wire.PGInterval) {
	for _, iv := range need {
		answered, lost := pg.survivorAnswered(&iv)
		if answered || lost {
			continue
		}
		var downs []osdmap.OSDID
		for _, m := range iv.Acting {
			if isUpOnSameStore(pg.m, m) && !pg.pri.group.isDamagedAt(m.OSD) {
				downs = nil
				break
			}
			if !isLost(pg.m, m, iv.First) {
				downs = append(downs, m.OSD)
			}
		}
		if len(downs) > 0 {
			return downs, iv
		}
	}
	return nil, wire.PGInterval{}
}

// survivorAnswered reports whether a member of an interval has answered, and whether all members were marked lost.
func (pg *PG) survivorAnswered(iv *wire.PGInterval) (answered, lost bool) {
	lost = true
	for _, m := range iv.Acting {
		if pg.pri.group.isDamagedAt(m.OSD) { // a damaged copy has forgotten what it had
			lost = lost && isLost(pg.m, m, iv.First)
			continue
		}
		if m.OSD == pg.cfg.OSD && m.Store == pg.cfg.Store {
			return true, false
		}
		if q := pg.pri.group.peerOf(m.OSD); q != nil && q.store == m.Store && q.info != nil {
			return true, false
		}
		lost = lost && isLost(pg.m, m, iv.First)
	}
	return false, lost
}

// assumeLeasesOfLost assumes that leases were granted in intervals of which no member can answer (6.3).
func (pg *PG) assumeLeasesOfLost(need []wire.PGInterval) {
	for _, iv := range need {
		if answered, _ := pg.survivorAnswered(&iv); answered || slices.Contains(pg.pri.assumedLeases, iv.First) {
			continue
		}
		pg.pri.assumedLeases = append(pg.pri.assumedLeases, iv.First)
		pg.bounds.assume(interval(iv))
	}
}

// authoritative returns the copy whose log counts (5.5). It reports false if there is none.
func (pg *PG) authoritative() (candidate, bool) {
	all := pg.copies()
	minLES := pg.own.info.HistoryLES
	for _, c := range all {
		if !c.info.Incomplete {
			minLES = max(minLES, c.info.LES)
		}
	}
	var best candidate
	for _, c := range all {
		if c.info.Incomplete || c.info.LES < minLES {
			continue
		}
		if best.info == nil || pg.isBetter(c, best) {
			best = c
		}
	}
	return best, best.info != nil
}

// isBetter reports whether a is a better authoritative copy than b.
func (pg *PG) isBetter(a, b candidate) bool {
	// Entries that only one copy has were not acknowledged, and those of an unsure copy may build on lost data.
	if a.info.Unsure != b.info.Unsure {
		return b.info.Unsure
	}
	if c := a.info.LastUpdate.Compare(b.info.LastUpdate); c != 0 {
		return c > 0
	}
	if c := a.info.LogTail.Compare(b.info.LogTail); c != 0 {
		return c < 0 // a longer log lets more copies recover by log
	}
	return a.osd == pg.cfg.OSD
}

// canAct reports whether an OSD can be acting: its copy is complete, and its log overlaps with the authoritative one (5.8).
func (pg *PG) canAct(id osdmap.OSDID, auth candidate) bool {
	if id == auth.osd {
		return true
	}
	if slices.Contains(pg.pri.disjoint, id) || !pg.m.IsUp(id) {
		return false
	}
	if q := pg.pri.group.peerOf(id); q != nil && q.activated {
		return !q.info.Incomplete // it got every entry since its activation
	}
	for _, c := range pg.copies() {
		if c.osd == id {
			return !c.info.Incomplete && c.info.LastUpdate.Compare(auth.info.LogTail) >= 0
		}
	}
	// A member without a copy starts with an empty one. The log completes that, if it goes back to the beginning.
	q := pg.pri.group.peerOf(id)
	return q != nil && q.info != nil && q.hasNoCopy && (pg.iv.isUp(id) || pg.iv.isActing(id)) && auth.info.LogTail.IsZero()
}

// chooseActing returns the OSDs that should be acting, at most as many as the pool's size: first those in up, then those acting
// now, then strays. The primary is the first one of up if it can act, otherwise the authoritative copy (10.6).
func (pg *PG) chooseActing(auth candidate) []osdmap.OSDID {
	up := pg.iv.Up
	first := auth.osd
	if len(up) > 0 && pg.canAct(up[0], auth) {
		first = up[0]
	}
	want := []osdmap.OSDID{first}
	add := func(id osdmap.OSDID) {
		if len(want) < int(pg.iv.Size) && !slices.Contains(want, id) && pg.canAct(id, auth) {
			want = append(want, id)
		}
	}
	for _, id := range up {
		add(id)
	}
	for _, m := range pg.iv.Acting {
		add(m.OSD)
	}
	for _, c := range pg.copies() {
		add(c.osd)
	}
	return want
}

// isActingSet reports whether these OSDs are acting now, with the same primary.
func (pg *PG) isActingSet(want []osdmap.OSDID) bool {
	have := osdsOf(pg.iv.Acting)
	if len(want) != len(have) || want[0] != pg.iv.Primary {
		return false
	}
	for _, id := range want {
		if !slices.Contains(have, id) {
			return false
		}
	}
	return true
}

// requestTemp asks the monitors for a pg_temp with the wanted OSDs, or for its removal if these equal up (10.6).
func (pg *PG) requestTemp() {
	p := pg.pri
	if p.wantActing == nil || !pg.shouldRepeat(p.wantSent) {
		return
	}
	p.wantSent = pg.now.Mono
	ask := p.wantActing
	if slices.Equal(ask, pg.iv.Up) {
		ask = nil
	}
	pg.emit(WantTemp{PG: pg.cfg.PG, Interval: pg.iv.First, OSDs: ask})
}

// handleNotify receives the info of a copy: an answer to a query, or sent unasked by a stray.
func (pg *PG) handleNotify(r core.Received, n *wire.PGNotify) {
	id, ok := pg.osdOf(r.From)
	if pg.pri == nil || !ok {
		return
	}
	if n.Round != 0 && n.Round != pg.pri.group.round {
		return
	}
	q := pg.pri.group.addPeer(id)
	if q == nil {
		return
	}
	pg.bounds.merge(n.Bounds)
	if q.isMember() {
		return // its acknowledgements contain newer information
	}
	if q.info == nil || q.hasNoCopy != n.None || q.info.LastUpdate != n.Info.LastUpdate {
		pg.pri.recovery.clearUnfound()
	}
	q.info, q.hasNoCopy = &n.Info, n.None
	pg.advance()
}

// ---- GetLog

// fetchLog requests the authoritative log, unless this copy has it.
func (pg *PG) fetchLog() {
	p := pg.pri
	a := &p.auth
	sameLog := pg.own.info.LastUpdate == a.info.LastUpdate && pg.own.info.LogTail.Compare(a.info.LogTail) <= 0
	if a.osd == pg.cfg.OSD || sameLog && !pg.own.info.Incomplete {
		a.log, a.haveLog = pg.own.log, true
	}
	if a.haveLog {
		if _, ok := common(&pg.own.log, &a.log); !ok {
			pg.noteDisjoint(pg.cfg.OSD)
			pg.setPhase(getInfo)
			return
		}
		pg.setPhase(waitUpThru)
		return
	}
	if pg.shouldRepeat(a.requested) {
		a.requested = pg.now.Mono
		after := wire.PGVersion{}
		if len(a.log.entries) > 0 {
			after = a.log.head()
		}
		pg.pri.group.sendTo(a.osd, wire.Control, wire.TypePGQuery, &wire.PGQuery{Log: true, After: after}, nil)
	}
}

// noteDisjoint notes that the log of a copy does not overlap with the authoritative one. The copy cannot be acting.
func (pg *PG) noteDisjoint(id osdmap.OSDID) {
	if !slices.Contains(pg.pri.disjoint, id) {
		pg.sometimes("pg finds a log that does not overlap with its own")
		pg.pri.disjoint = append(pg.pri.disjoint, id)
	}
}

// handleLog receives a page of the authoritative log.
func (pg *PG) handleLog(r core.Received, l *wire.PGLog) {
	id, _ := pg.osdOf(r.From)
	if pg.pri == nil || pg.pri.phase != getLog || l.Round != pg.pri.group.round || id != pg.pri.auth.osd {
		return
	}
	a := &pg.pri.auth
	if len(a.log.entries) == 0 {
		a.log.tail = l.Info.LogTail
	}
	for _, e := range l.Entries {
		if e.Version.Compare(a.log.head()) > 0 {
			a.log.entries = append(a.log.entries, e)
		}
	}
	a.info, a.requested = l.Info, never
	a.haveLog = !l.More
	pg.advance()
}

// ---- WaitUpThru

// awaitUpThru waits until the map proves that this OSD was up when the interval began. Otherwise a later primary could not know
// that this interval may have written (4.2, H10). An interval with fewer than min_size members does not serve, and needs no
// proof.
func (pg *PG) awaitUpThru() {
	first := pg.iv.First
	o, _ := pg.m.OSD(pg.cfg.OSD)
	if o.UpThru >= first || pg.iv.isBelowMinSize() {
		pg.activate()
		return
	}
	if pg.shouldRepeat(pg.pri.upThruSent) || pg.pri.upThruSent == 0 {
		pg.pri.upThruSent = pg.now.Mono
		pg.emit(WantUpThru{PG: pg.cfg.PG, Epoch: first})
	}
}

// reviewActing asks for other acting OSDs if there are better ones now. So a complete copy that returns ends the state
// undersized (5.9), and up replaces a pg_temp when it has recovered.
func (pg *PG) reviewActing() {
	if pg.actingIsIdeal() {
		pg.pri.wantActing = nil
		return
	}
	info := pg.own.describe()
	want := pg.chooseActing(candidate{pg.cfg.OSD, &info})
	if pg.isActingSet(want) {
		pg.pri.wantActing = nil
		return
	}
	if pg.pri.wantActing == nil {
		pg.pri.wantSent = never
	}
	pg.pri.wantActing = want
	pg.requestTemp()
}

// actingIsIdeal reports whether acting equals up, and every member is activated and complete. That is so for most PGs, and this
// check is cheaper than choosing the acting set again at every tick.
func (pg *PG) actingIsIdeal() bool {
	iv := pg.iv
	if len(iv.Up) != int(iv.Size) || len(iv.Acting) != len(iv.Up) || iv.Up[0] != iv.Primary || iv.Primary != pg.cfg.OSD {
		return false
	}
	for i, id := range iv.Up {
		if iv.Acting[i].OSD != id {
			return false
		}
		if id == pg.cfg.OSD {
			continue
		}
		q := pg.pri.group.peerOf(id)
		if q == nil || !q.activated || q.info.Incomplete || slices.Contains(pg.pri.disjoint, id) || !pg.m.IsUp(id) {
			return false
		}
	}
	return true
}
