package pg

import (
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A finding that no repair can resolve lasts until its object is replaced, removed, or found elsewhere (8.10).

// lostFinding describes an object that the acting OSDs cannot reconstruct.
type lostFinding struct {
	version  wire.PGVersion // zero if no replica knows it
	deep     bool           // a light scrub may not find it again
	onlyData bool           // no record or omap is known to be corrupt
}

// versionOfUnrepairable returns the version of an object for which isUnrepairable holds, or zero if it is unknown.
func (s *scrubber) versionOfUnrepairable(k store.Key) wire.PGVersion { return s.last.lost[k].version }

// noteUnreadable records that the only replica of an object is corrupt, so that health need not wait for a deep scrub.
func (s *scrubber) noteUnreadable(k store.Key, found lostFinding) {
	if lost, isKnown := s.last.lost[k]; isKnown {
		lost.onlyData = lost.onlyData && found.onlyData
		s.last.lost[k] = lost
		return
	}
	in := Inconsistency{
		Object: k.String(), Wrong: []WrongCopy{{OSD: s.cfg.OSD, What: "unreadable"}}, Why: whyNoneIntact,
		key: k, onlyData: found.onlyData, lost: true, deep: found.deep,
	}
	s.last.add(&in)
	_, isPending := s.result.lost[k]
	wasPassed := s.isRunning() && !s.keys.first && k.Compare(s.keys.from) <= 0
	if wasPassed && !isPending { // the running scrub's result will replace the last one
		s.result.add(&in)
	}
	s.own.info.Inconsistent++
	var t store.Txn
	s.own.putInfo(&t)
	s.host.submit(&t, nil)
}

// noteOrdered drops such a finding if a write replaces all that is corrupt, and passes it on to a clone (H316).
func (s *scrubber) noteOrdered(k store.Key, sub *wire.SubWrite) {
	if s.last.left == 0 && s.result.left == 0 && len(s.skipped) == 0 {
		return
	}
	head, isHeadLost := s.result.lost[k.Head()]
	if !isHeadLost {
		head, isHeadLost = s.last.lost[k.Head()]
	}
	isOnlyReplica := isHeadLost && s.iv.Size == 1
	isRevert := len(sub.Steps) == 0
	switch {
	case isRevert || restores(sub) || slices.ContainsFunc(sub.Steps, isRemoval):
		s.forgetLost(k)
	case isOnlyReplica && copiesHead(sub):
		s.noteUnreadable(k, head)
	case sub.Steps[0].Op == wire.StepClone: // replaces a corrupt clone that was left unfinished
		s.forgetLost(k)
	case isOnlyReplica && !head.onlyData && keepsOmap(sub.Steps): // the corrupt entries remain
	case replacesData(sub.Steps):
		wasOnlyData := slices.ContainsFunc(s.last.listed, func(in Inconsistency) bool { return in.key == k && in.onlyData })
		mayStayCorrupt := !wasOnlyData && keepsOmap(sub.Steps) && s.hasTooFewShards(k)
		if mayStayCorrupt { // the finding stands until a repair has tried the omap
			s.noteCorruptReplica()
		} else if s.forgetLost(k) && !wasOnlyData { // a member may still have a corrupt omap
			s.noteCorruptReplica()
		}
	}
}

// forgetLost drops the finding that an object is beyond repair, and reports whether there was one.
func (s *scrubber) forgetLost(k store.Key) bool {
	s.skipped = slices.DeleteFunc(s.skipped, func(other store.Key) bool { return other == k })
	wasPending := s.result.dropLost(k)
	if !s.last.dropLost(k) {
		return wasPending
	}
	info := &s.own.info
	info.Inconsistent -= min(info.Inconsistent, 1)
	var t store.Txn
	// Members accept a count only with a newer stamp, and take a count of zero as proof that they were compared.
	if !s.group.anyReplicaUnsure() {
		info.Scrubbed++
		info.ScrubLead++
		s.group.historyChanged()
	}
	if s.group.compared {
		s.group.replicasCompared(&t, info.Inconsistent)
	}
	s.own.putInfo(&t)
	s.host.submit(&t, nil)
	return true
}

// dropLost is forgetLost for the findings of one scrub.
func (f *findings) dropLost(k store.Key) bool {
	lost, isLost := f.lost[k]
	at := slices.IndexFunc(f.listed, func(in Inconsistency) bool {
		return in.key == k && (in.lost || in.Why == whyTooFewShards || in.Why == whyUnfound)
	})
	switch {
	case at >= 0:
		f.listed = slices.Delete(f.listed, at, at+1)
	case !isLost:
		return false
	case lost.deep:
		f.unlistedDeep -= min(f.unlistedDeep, 1)
	}
	delete(f.lost, k)
	f.left -= min(f.left, 1)
	return true
}

// whyUnfound is a scrub's finding about an object that it has skipped.
const whyUnfound = "recovery has found no intact copy"

// maySkipMissing reports whether a scrub may start although objects are missing. Clients wait for a primary that may
// have lost objects to be compared, and that must not depend on a recovery that corruption has made impossible.
func (s *scrubber) maySkipMissing() bool {
	blocksClients := s.repair && s.peering.serving() && s.group.mayHaveLostObjects() && len(s.iv.Acting) > 1
	return blocksClients && !s.group.needsAudit() && s.recovery.awaitsOnlyCorrupt()
}

// skipUnfound records the chunk's skipped objects as inconsistent, and adds them to all. They are not repaired, because
// the replicas may not show which version is needed.
func (s *scrubber) skipUnfound(all map[store.Key]bool) {
	for _, k := range s.skipped {
		if s.keys.holds(k) {
			all[k] = true
			s.found = append(s.found, Inconsistency{Object: k.String(), key: k, Why: whyUnfound})
			s.markVanished(k)
		}
	}
}

// markVanished marks a skipped object as missing on the members that have no record of it. A corrupt key may have hidden
// it there, and once this scrub has removed that key, nothing else would show the loss (H357).
func (s *scrubber) markVanished(k store.Key) {
	m, isMissing := s.own.missing.need[k]
	if !isMissing || m.Need.Seq >= unknownSeq { // a version that is made up ends in a revert, which every member gets
		return
	}
	for _, c := range s.replicas {
		_, isListed := c.objects[k]
		if q := s.group.peerOf(c.osd); q != nil && !isListed && !q.missing.has(k) {
			s.orders = append(s.orders, &repairOrder{osd: c.osd, key: k, need: m.Need, sent: never})
		}
	}
}
