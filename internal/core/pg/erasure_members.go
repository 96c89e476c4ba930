package pg

import (
	"math/bits"
	"slices"

	"zeph/pkg/osdmap"
)

// A shard number belongs to an OSD's replica of the PG, not to a position in the acting set. The primary assigns the
// numbers when it activates the members (23.1 to 23.3).

// shardSet is a set of shard numbers.
type shardSet uint64

func (s shardSet) has(shard uint8) bool { return shard != 0 && s>>shard&1 == 1 }

func (s *shardSet) add(shard uint8) { *s = (*s | 1<<shard) &^ 1 } // 0 is not a shard number

func (s shardSet) len() int { return bits.OnesCount64(uint64(s)) }

// shardsOf returns the shard numbers of the OSDs that satisfy a predicate.
func (p erasurePeering) shardsOf(counts func(osdmap.OSDID) bool) (set shardSet) {
	if counts(p.cfg.OSD) {
		set.add(p.own.info.Shard)
	}
	for _, q := range p.group.peers {
		if counts(q.id) {
			set.add(q.shard)
		}
	}
	return set
}

// distinct keeps only the first OSD with each shard number, because two replicas with the same number count as one.
func (p erasurePeering) distinct(ids []osdmap.OSDID) []osdmap.OSDID {
	var seen shardSet
	return slices.DeleteFunc(slices.Clone(ids), func(id osdmap.OSDID) bool {
		defer seen.add(p.group.shardOf(id))
		return seen.has(p.group.shardOf(id))
	})
}

func (p erasurePeering) standIn(acting []osdmap.OSDID, auth candidate) osdmap.OSDID {
	if slices.Contains(acting, auth.osd) {
		return auth.osd
	}
	return acting[0] // the authoritative replica may have been dropped as a duplicate of another shard
}

func (p erasurePeering) admitTarget(q *peer) bool { return !p.mayCoverShards(q) && p.numberTarget(q) }

// freeShard returns the lowest shard number that is not taken. So that the new shard adds redundancy, it prefers a
// number that neither the up set nor any complete replica uses, and failing that, one that the up set does not use.
func (p erasurePeering) freeShard(taken shardSet) uint8 {
	up := taken | p.shardsOf(p.iv.isUp)
	for _, avoid := range []shardSet{up | p.shardsOf(p.isComplete), up, taken} {
		if shard := bits.TrailingZeros64(^uint64(avoid | 1)); shard <= int(p.iv.Size) {
			return uint8(shard)
		}
	}
	panic("pg: more members than shards")
}

// isComplete reports whether an OSD is known to have a replica that needs no backfill.
func (p erasurePeering) isComplete(id osdmap.OSDID) bool {
	if id == p.cfg.OSD {
		return !p.own.info.Incomplete
	}
	q := p.group.peerOf(id)
	return q != nil && q.info != nil && !q.info.Incomplete
}

// numberActing assigns an unused shard number to each acting OSD that has none.
func (p erasurePeering) numberActing() {
	for _, m := range p.iv.Acting {
		if p.group.shardOf(m.OSD) != 0 {
			continue
		}
		shard := p.freeShard(p.shardsOf(p.iv.isActing))
		if m.OSD == p.cfg.OSD {
			p.own.info.Shard = shard
		} else {
			p.group.peerOf(m.OSD).shard = shard
		}
	}
}

// numberTarget assigns a backfill target a shard number that no other member of the up set has. It returns false if
// renumbering would discard a complete replica, which may hold shards that the acting set is missing; see
// admitDeferred.
func (p erasurePeering) numberTarget(q *peer) bool {
	taken := p.shardsOf(func(id osdmap.OSDID) bool {
		other := p.group.peerOf(id)
		isMember := other != nil && other.isMember()
		hasMoreData := q.info.Incomplete && p.isComplete(id)
		precedes := p.iv.isActing(id) || isMember || hasMoreData
		return id != q.id && p.iv.isUp(id) && precedes
	})
	switch {
	case taken.has(q.shard) && !q.info.Incomplete:
		p.host.sometimes("pg has two members with the same shard number")
		return false
	case taken.has(q.shard) || q.shard == 0:
		q.shard = p.freeShard(taken)
	}
	return true
}

// mayCoverShards reports whether a replica has unsettled writes that the log no longer reaches back to. They may be
// divergent, and cover shards that recovery needs. An activation could not tell, and would make them final, so the
// replica remains a source until recovery has asked it (23.12).
func (p erasurePeering) mayCoverShards(q *peer) bool {
	last := q.info.LastUpdate
	return q.info.Settled.Compare(last) < 0 && last.Compare(p.own.log.tail) < 0
}

// admitDeferred activates the up set members that activate skipped, once the acting set no longer needs their
// shards. Those with a duplicate shard number get a new one. It does not wait for the PG to serve clients, because the
// PG may need these members to reach min_size.
func (p erasurePeering) admitDeferred() {
	for _, q := range p.group.peers {
		if q.isMember() || q.failed || !p.iv.isUp(q.id) || !p.recovery.hasRecoveredActing() || p.mayUndoWrites(q) {
			continue
		}
		q.target = true
		if !p.mayCoverShards(q) || !p.numberTarget(q) {
			q.shard = p.freeShard(p.shardsOf(p.iv.isUp))
			p.host.logInfo("pg gives a replica another shard number", "osd", q.id, "shard", q.shard)
		}
		p.prepareActivation(q)
		p.sendActivations()
	}
}
