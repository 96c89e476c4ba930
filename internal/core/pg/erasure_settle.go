package pg

import (
	"slices"
	"time"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// settler decides when the writes of an erasure-coded PG become final. The unsettled entries that peering kept are in
// doubt: they may be on as few as one shard, and a later peering may still undo them. The PG serves no clients until it
// has resolved that doubt (23.10):
//
//	recover their objects ─▶ raise history.les ─▶ all acting OSDs store it ─▶ settle, and serve
//	to min_size members
//
// Once the PG serves clients, each sub-write also settles the earlier writes that all acting OSDs have stored, so the
// settler has to act only when writes pause.
type settler struct {
	*env
	own      erasureUndo
	group    *group
	peering  witnessing
	history  starter
	recovery decoding
	writes   ordering

	raised   bool           // history.les has been raised to this interval
	durable  bool           // the raised history.les is durable on this OSD
	head     wire.PGVersion // the log's head after the last event
	headTime time.Duration  // when head last changed
}

// settleAfter is how long writes must pause before the settler sends a separate message and transaction to settle the
// last ones. It is long enough that a busy pool never incurs that cost.
const settleAfter = time.Second

// mustPeerAgain reports whether the entries in doubt have to be undone after all.
func (s *settler) mustPeerAgain() bool {
	return s.group.inDoubt && !s.raised && s.peering.isActive() && s.peering.wouldShortenLog()
}

// proceed advances the settling of the entries in doubt as far as it can. Peering must have finished.
func (s *settler) proceed() {
	if head := s.own.log.head(); head != s.head {
		s.head, s.headTime = head, s.now.Mono
	}
	if !s.group.inDoubt {
		return
	}
	if !s.raised {
		s.recoverDoubts()
		if len(s.group.doubts) == 0 && !s.iv.isBelowMinSize() {
			s.raise()
		}
	}
	if s.durable && s.history.isStartKnownToActing() {
		s.group.inDoubt = false
		s.settle(s.head)
	}
}

// recoverDoubts prioritizes the recovery of objects with unsettled entries, and records in group.doubts the objects
// that are not safe yet.
func (s *settler) recoverDoubts() {
	s.group.doubts = nil
	unheard := len(s.peering.unheard()) > 0
	for _, e := range s.own.unsettled() {
		k := s.host.keyOf(e.Object)
		behind := len(s.group.membersWhere(func(q *peer) bool { return !q.target && q.missing.has(k) }))
		if s.own.missing.has(k) {
			behind++
		}
		if behind > 0 {
			s.recovery.demand(k)
		}
		// Once no OSD is left to ask, an unfound object must not hold up the rest of the PG.
		hopeless := s.recovery.isUnfound(k) && !unheard
		if !isMarker(&e) && !hopeless && !slices.Contains(s.group.doubts, k) && !s.isSafe(k, behind) {
			s.group.doubts = append(s.group.doubts, k)
		}
	}
}

// isSafe reports whether the writes to an object may be settled, which drops the shards of its previous version.
// behind is the number of acting OSDs that are missing the object.
//
// If min_size is k, the object may be on only k shards, and one of them may be corrupt. It then has to reach another
// member first. If none can take it, it at least has to be decoded once.
func (s *settler) isSafe(k store.Key, behind int) bool {
	switch holders := len(s.iv.Acting) - behind; {
	case holders < int(s.iv.MinSize):
		return false
	case holders > s.host.code().K:
		return true
	case behind > 0 && len(s.recovery.tooFullOSDs()) == 0:
		return false
	}
	return s.recovery.isDecodable(k)
}

// raise advances history.les to the current interval. From then on, only this interval's members can supply the
// authoritative log; see isCandidate.
func (s *settler) raise() {
	s.raised, s.own.info.HistoryLES = true, s.iv.First
	s.own.forgetOwnHead()
	var t store.Txn
	s.own.putInfo(&t)
	s.host.submit(&t, func() { s.durable = true })
	s.group.historyChanged()
}

// settle settles the writes up to a version on all members.
func (s *settler) settle(v wire.PGVersion) {
	if !s.own.isSettled(v) {
		var t store.Txn
		s.own.settleUpTo(&t, v)
		s.own.putInfo(&t)
		s.host.submit(&t, nil)
	}
	s.group.settled = v
	s.group.historyChanged()
}

// tick queries the OSDs that may have shards of the writes in doubt. If no writes are in doubt and clients have stopped
// writing, it settles the most recent writes.
func (s *settler) tick() {
	switch {
	case s.group.inDoubt && s.peering.isActive():
		s.peering.askUnheard()
	case s.group.inDoubt || s.now.Mono < s.due():
	case s.writes.mayBeSettled() != s.group.settled:
		s.settle(s.writes.mayBeSettled())
	}
}

// due returns when the settler of a serving PG needs a tick.
func (s *settler) due() time.Duration {
	if s.group.settled == s.head {
		return notDue
	}
	return s.headTime + settleAfter
}
