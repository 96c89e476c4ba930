package pg

import (
	"fmt"
	"slices"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
)

// isActive reports whether peering has finished. The PG may still have too few replicas to serve.
func (p *peering) isActive() bool { return p.phase == active }

// isOnlyPeered reports whether the PG must not serve even when peering has finished, because it has fewer than min_size
// replicas or its last writes are in doubt (5.7, 23.10).
func (p *peering) isOnlyPeered() bool { return p.iv.isBelowMinSize() || p.group.inDoubt }

// serving reports whether clients may be served: the PG is active rather than peered, and no lease from an earlier
// interval is still valid (6.5).
func (p *peering) serving() bool {
	return p.phase == active && !p.isOnlyPeered() && p.bounds.olderLeases() == 0
}

// awaitOlderLeases sets a timer for the expiry of the leases that keep the PG from serving.
func (p *peering) awaitOlderLeases() {
	if p.phase != active || p.iv.isBelowMinSize() || p.waitsForLeases {
		return
	}
	if until := p.bounds.olderLeases(); until > 0 {
		p.host.sometimes("pg waits for an older lease to run out")
		p.waitsForLeases = true
		p.host.wakeAt(until)
	}
}

// clean reports whether all replicas are complete and on the right OSDs (11.2).
func (p *peering) clean() bool {
	if p.phase != active || p.own.missing.len() > 0 || p.bounds.olderLeases() > 0 {
		return false
	}
	iv := p.iv
	if len(iv.Acting) != int(iv.Size) || p.iv.isRemapped() || p.group.inDoubt {
		return false
	}
	for _, q := range p.group.members() {
		if !q.activated || q.target || q.missing.len() > 0 {
			return false
		}
	}
	return true
}

// wantsLease reports whether peering has advanced far enough for the members to grant leases.
func (p *peering) wantsLease() bool { return p.phase >= activating }

// isIdle reports whether peering has nothing to wait for or resend.
func (p *peering) isIdle() bool {
	return p.phase == active && !p.group.inDoubt && p.bounds.isEmpty() && p.wantActing == nil && p.actingIsIdeal()
}

// state maps the phase to a PG state. It returns sActive or sPeered once peering has finished.
func (p *peering) state() states {
	switch {
	case p.phase == down:
		return sDown
	case p.phase == incomplete:
		return sIncomplete
	case p.phase == activating:
		return sActivating
	case p.phase != active:
		return sPeering
	case p.iv.isBelowMinSize() || len(p.group.doubts) > 0:
		return sPeered
	case p.group.inDoubt: // the objects are recovered, but history.les is not yet stored on all members
		return sActivating
	}
	return sActive
}

// blockedBy returns the OSDs that peering waits for.
func (p *peering) blockedBy() []osdmap.OSDID {
	if len(p.group.doubts) > 0 {
		return p.unheard()
	}
	return slices.Clone(p.blocked)
}

// whyPeered explains why a peered PG serves no clients.
func (p *peering) whyPeered() (why []string) {
	have := fmt.Sprintf("copies available: %d", len(p.iv.Acting))
	if p.host.isErasure() {
		have = fmt.Sprintf("shards available: %d of %d; reads need %d", len(p.iv.Acting), p.iv.Size, p.pool.K)
	}
	if p.iv.isBelowMinSize() {
		why = append(why, fmt.Sprintf("%s; min_size is %d, so clients are not served until there are more",
			have, p.iv.MinSize))
	}
	if n := len(p.group.doubts); n > 0 {
		text := fmt.Sprintf("in doubt: the last write to %s is on fewer than %d shards, "+
			"and must be recovered or undone",
			units.CountText(n, "object"), p.iv.MinSize)
		if unheard := p.unheard(); len(unheard) > 0 {
			text += fmt.Sprintf("; if recovery cannot, start %s, or use zeph osd lost", namesOf(unheard))
		}
		why = append(why, text)
	}
	return why
}

// unconfirmedOSDs returns the OSDs whose logs may have lost entries and must be confirmed by a second member. The list
// is empty unless the PG is down for that reason.
func (p *peering) unconfirmedOSDs() []osdmap.OSDID { return slices.Clone(p.unconfirmed) }

// describe adds the phase, and what peering is waiting for, to the "pg query" reply. q.Past must already be set.
func (p *peering) describe(q *Query) {
	q.Phase, q.Why, q.Blocked, q.Want = p.phase.String(), p.why, p.blockedBy(), slices.Clone(p.wantActing)
	q.Unconfirmed = p.unconfirmedOSDs()
	for i := range p.own.info.Past {
		past := &p.own.info.Past[i]
		q.Past[i].Needed = p.isNeeded(past)
		q.Past[i].Answers = p.group.witnessesOf(past).suffice()
	}
}

// waitsFor returns what peering is waiting for, or false if the PG is serving.
func (p *peering) waitsFor() (Waits, bool) {
	switch {
	case p.phase != active && len(p.blocked) > 0:
		return Waits{fmt.Sprintf("for pg %v to peer, which needs %s", p.cfg.PG, namesOf(p.blocked)), slices.Clone(p.blocked)}, true
	case p.phase != active || p.state() == sActivating:
		return Waits{Text: fmt.Sprintf("for pg %v to peer", p.cfg.PG)}, true
	case p.iv.isBelowMinSize() && p.host.isErasure():
		return Waits{Text: fmt.Sprintf("for more shards of pg %v: it has %d, and min_size is %d",
			p.cfg.PG, len(p.iv.Acting), p.iv.MinSize)}, true
	case p.iv.isBelowMinSize():
		return Waits{Text: fmt.Sprintf("for more replicas of pg %v: it has %d, and min_size is %d", p.cfg.PG, len(p.iv.Acting), p.iv.MinSize)}, true
	case p.group.inDoubt:
		text := fmt.Sprintf("for pg %v to recover or undo the writes that are in doubt", p.cfg.PG)
		return Waits{text, p.unheard()}, true
	case p.bounds.olderLeases() > 0:
		return Waits{Text: fmt.Sprintf("for the lease of an earlier primary of pg %v to expire", p.cfg.PG)}, true
	}
	return Waits{}, false
}
