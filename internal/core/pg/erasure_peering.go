package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// In an erasure-coded pool the longest log cannot simply win, because its last writes may be on too few shards to be
// decoded. Peering instead decides where the log ends, and the members undo the writes after that (23.7, 23.8).

// erasurePeering is the peeringBackend of an erasure-coded pool.
type erasurePeering struct{ *peering }

func (p erasurePeering) logToKeep(a *authority) pglog { return a.log.upTo(a.end) }

// One shard cannot restore anything, and the reply of any stray may change where the log ends.
func (erasurePeering) lastResort() osdmap.OSDID                                     { return osdmap.NoOSD }
func (erasurePeering) actingSoFar([]osdmap.OSDID, []wire.PGInterval) []osdmap.OSDID { return nil }

func (p erasurePeering) adoptLog(t *store.Txn) {
	ownHead := p.own.log.head()
	p.mergeAuthoritative(t)
	p.numberActing()
	erasureUndo{p.own}.activateShard(t, p.own.info.Shard, p.auth.settled, ownHead, false)
}

// isCandidate reports whether a shard's log is guaranteed to contain every write that a client has seen. The logs of
// such candidates never diverge from each other, because no write is accepted before history.les is raised.
func isCandidate(info *wire.PGInfo, historyLES osdmap.Epoch) bool {
	return !info.Incomplete && info.LES >= historyLES
}

// authoritative returns a candidate whose log is long enough. In its info, LastUpdate is where the log must end, and
// Settled is the newest version that is known to be settled.
func (p erasurePeering) authoritative() (best candidate, ok bool) {
	var candidates []candidate
	var settled wire.PGVersion
	for _, c := range p.replicas() {
		settled = later(settled, c.info.Settled)
		if isCandidate(c.info, p.own.info.HistoryLES) {
			candidates = append(candidates, c)
		}
	}
	end := p.chooseEnd(candidates, settled)
	for _, c := range candidates {
		if c.info.LastUpdate.Compare(end) < 0 {
			continue
		}
		info := *c.info
		info.LastUpdate, info.Settled = end, earlier(settled, end)
		c.info = &info
		if best.info == nil || p.isBetter(c, best) {
			best = c
		}
	}
	return best, best.info != nil
}

// chooseEnd returns the version at which the authoritative log ends. A write is undone if a candidate's log proves that
// it was never acknowledged, unless it is settled or already on enough shards.
func (p erasurePeering) chooseEnd(candidates []candidate, settled wire.PGVersion) wire.PGVersion {
	var longest wire.PGVersion
	for _, c := range candidates {
		longest = later(longest, c.info.LastUpdate)
	}
	end := longest
	var suspect []wire.PGVersion // heads of the logs that a faulty disk may have shortened
	for _, c := range candidates {
		switch info := c.info; {
		case info.Adopted:
			suspect = append(suspect, earlier(info.OwnHead, info.LastUpdate))
		case info.Unconfirmed || info.Unsure:
			suspect = append(suspect, info.LastUpdate)
		default:
			end = earlier(end, info.LastUpdate)
		}
	}
	slices.SortFunc(suspect, wire.PGVersion.Compare)
	// As in 5.12, at most one disk is assumed to be faulty, so a write must be absent from two suspect logs to prove
	// that it was never acknowledged (23.18).
	if len(suspect) > 1 {
		end = earlier(end, suspect[1])
	}
	// If all members have replied and a write is on fewer than k of them, keeping it could only make its object
	// unfound.
	if len(suspect) > 0 && len(p.unheard()) == 0 {
		end = earlier(end, later(suspect[0], heldBy(candidates, p.host.code().K)))
		// The same goes for a write that k members have, but that recovery has failed to decode. One of their disks is
		// then the faulty one, so the suspect log can be trusted.
		if p.group.undecodable.Compare(suspect[0]) > 0 {
			end = earlier(end, suspect[0])
		}
	}
	if p.hasLostFragileWrite() {
		log := &p.own.log
		older := log.tailKeeping(len(log.entries) - log.after(wire.PGVersion{Epoch: p.own.info.HistoryLES}))
		end = earlier(end, later(older, heldBy(candidates, p.host.code().K)))
	}
	floor := later(settled, heldBy(candidates, max(int(p.iv.MinSize), p.host.code().K+1)))
	return earlier(longest, later(end, floor))
}

// hasLostFragileWrite reports whether the PG last served with only k members, and an unsettled write of that interval
// is undecodable because one of them is lost or could not apply it. Undoing it restores the version before it, which
// more members may have acknowledged. After a loss, nobody can tell whether the write was acknowledged (23.21, H156).
func (p erasurePeering) hasLostFragileWrite() bool {
	v, iv := p.group.undecodable, p.own.intervalAt(p.own.info.HistoryLES)
	if iv == nil || len(iv.Acting) > p.host.code().K || v.Epoch < iv.First || p.own.isSettled(v) || !p.own.log.has(v) {
		return false
	}
	return len(p.unheard()) == 0
}

// heldBy returns the newest version up to which n distinct shards hold every unsettled write.
func heldBy(candidates []candidate, n int) wire.PGVersion {
	var shards shardSet
	for _, c := range slices.SortedStableFunc(slices.Values(candidates), func(a, b candidate) int {
		return b.info.Held.Compare(a.info.Held)
	}) {
		shards.add(c.info.Shard)
		if shards.len() == n {
			return c.info.Held
		}
	}
	return wire.PGVersion{}
}

// unheard returns the OSDs that may have shards of the writes in doubt, but have neither replied nor been marked lost.
func (p *peering) unheard() []osdmap.OSDID {
	var ids []osdmap.OSDID
	for _, iv := range p.neededIntervals() {
		for _, m := range iv.Acting {
			if replied, _ := p.group.replyOf(m); !replied && !isLost(p.m, m, iv.First) && !slices.Contains(ids, m.OSD) {
				ids = append(ids, m.OSD)
			}
		}
	}
	return ids
}

// askUnheard queries the OSDs returned by unheard that have come up since peering. The primary has to ask, because an
// OSD without a replica of the PG does not contact it unprompted.
func (p erasurePeering) askUnheard() {
	for _, id := range p.unheard() {
		p.group.addPeer(id)
	}
	p.requestInfos()
}

// wouldShortenLog reports whether a new round of peering would undo entries that this round kept, because more replicas
// have since replied or been marked lost, or because a write has turned out to be undecodable.
func (p erasurePeering) wouldShortenLog() bool {
	auth, ok := p.authoritative()
	return ok && auth.info.LastUpdate.Compare(p.own.log.head()) < 0
}

// mayUndoWrites reports whether a replica's shorter log may yet prove that writes in doubt were never acknowledged. A
// backfill from scratch would replace that log (23.18, H155).
func (p erasurePeering) mayUndoWrites(q *peer) bool {
	if !p.group.inDoubt || !isCandidate(q.info, p.own.info.HistoryLES) {
		return false
	}
	isShorter := q.info.Adopted || q.info.LastUpdate.Compare(p.group.undecodable) < 0
	mayPredateUndecodable := isShorter && !p.group.undecodable.IsZero()
	return p.wouldShortenLog() || (mayPredateUndecodable && len(p.unheard()) > 0)
}

// before returns the version that precedes the entry with version v in the PG's history.
func (l *pglog) before(v wire.PGVersion) wire.PGVersion {
	previous := wire.PGVersion{Epoch: v.Epoch, Seq: v.Seq - 1}
	if older := (pglog{l.tail, l.entries[:l.after(previous)]}); older.head().Seq == previous.Seq {
		return older.head()
	}
	// A PG split removed the preceding entry. That entry must be from v's epoch, because a split keeps the last entry
	// of each epoch (21.3).
	return previous
}

// upTo returns the log without its entries after version v.
func (l *pglog) upTo(v wire.PGVersion) pglog {
	cut := pglog{l.tail, slices.Clip(l.entries[:l.after(v)])}
	if cut.head() != v && l.has(v) { // a split removed the entry for v, so a marker takes its place (21.3)
		cut.entries = append(cut.entries, wire.PGEntry{Version: v})
	}
	return cut
}
