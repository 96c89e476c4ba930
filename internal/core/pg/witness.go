package pg

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Every member of an interval has stored every write that was acknowledged during that interval, so peering normally
// needs the log of only one member to learn all of the interval's writes (5.3).
//
// After an unclean stop, a member may no longer have every acknowledged write (5.12, H45). A store cannot distinguish
// corruption at the end of its journal from a write torn by the crash, so it truncates the journal in both cases, and
// the replica may restart without its newest writes. The replica's log is "unconfirmed" until peering has compared it
// with another replica's log. Two unconfirmed logs are enough to establish an interval's writes: as long as only one
// disk is faulty, at most one of the logs is missing entries.

// isUnconfirmed reports whether the store has stopped uncleanly since peering last confirmed this replica's log.
func (c *localReplica) isUnconfirmed() bool { return c.info.Confirmed != c.cfg.UncleanStops }

// confirm records that this replica has the authoritative log; the caller must persist the info. A backfill target
// stays unconfirmed until it is complete, because peering ignores the log and last_epoch_started of an incomplete
// replica (5.5).
func (c *localReplica) confirm() {
	if !c.info.Incomplete {
		c.info.Confirmed = c.cfg.UncleanStops
	}
}

// witnesses classifies the members of a past interval by whether they can supply a trustworthy log of that interval's
// writes. Members that are marked lost are omitted.
type witnesses struct {
	confirmed   bool           // a member with a confirmed log has replied
	expected    bool           // a member is up and has not replied yet
	unconfirmed []osdmap.OSDID // members that have replied with an unconfirmed log
	down        []osdmap.OSDID // members that are down but may come back up
	silent      []osdmap.OSDID // members that are down, or are corrupt and have lost their log (5.11)
}

// witnessesOf classifies the members of a past interval.
func (g *group) witnessesOf(iv *wire.PGInterval) witnesses {
	var w witnesses
	for _, m := range iv.Acting {
		replied, unconfirmed := g.replyOf(m)
		switch {
		case g.isCorruptAt(m.OSD):
			if !isLost(g.m, m, iv.First) {
				w.silent = append(w.silent, m.OSD)
			}
		case replied && unconfirmed:
			w.unconfirmed = append(w.unconfirmed, m.OSD)
		case replied:
			w.confirmed = true
		case isUpOnSameStore(g.m, m) && !g.hasFailed(m.OSD):
			w.expected = true
		case !isLost(g.m, m, iv.First):
			w.down, w.silent = append(w.down, m.OSD), append(w.silent, m.OSD)
		}
	}
	return w
}

// replyOf reports whether the primary has a member's info, and whether that member's log is unconfirmed.
func (g *group) replyOf(m wire.PGMember) (replied, unconfirmed bool) {
	if m.OSD == g.cfg.OSD && m.Store == g.cfg.Store {
		return true, g.own.isUnconfirmed()
	}
	q := g.peerOf(m.OSD)
	if q == nil || q.store != m.Store || q.info == nil || q.failed {
		return false, false
	}
	return true, q.info.Unconfirmed
}

// suffice reports whether the replies so far are sufficient, meaning that at least one of them is guaranteed to contain
// every write that was acknowledged in the interval.
func (w witnesses) suffice() bool { return w.confirmed || len(w.unconfirmed) >= 2 }

// awaited returns the members that peering is waiting for. Peering can continue as soon as any one of them comes back
// up. If no other member can ever reply, a single unconfirmed log is accepted and nothing is awaited.
func (w witnesses) awaited() []osdmap.OSDID {
	switch {
	case w.suffice() || w.expected:
		return nil
	case len(w.unconfirmed) > 0:
		return w.down
	}
	return w.silent
}
