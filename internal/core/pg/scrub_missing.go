package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A scrub normally waits until no object is missing. But backfill waits for an audit, or for the comparison of an unsure
// replica, and recovery may in turn be waiting for backfill. Such a scrub then runs in spite of missing objects (10.22).

// awaitedObject is an object that recovery has yet to bring to some acting OSDs.
type awaitedObject struct {
	need      wire.PGVersion
	missingOn []osdmap.OSDID
}

// awaitsRecovery reports whether missing objects keep the requested scrub from starting.
func (s *scrubber) awaitsRecovery() bool {
	return s.group.someMissing() && !s.overtakesRecovery() && !s.maySkipMissing()
}

// overtakesRecovery reports whether the requested scrub must start now, because recovery may be waiting for it.
func (s *scrubber) overtakesRecovery() bool {
	return s.isUrgentComparison() && s.recovery.mayAwaitBackfill()
}

// isUrgentComparison reports whether the requested scrub is the kind that backfill and clients wait for.
func (s *scrubber) isUrgentComparison() bool { return s.urgent && s.repair && !s.deep }

// yieldToUrgent postpones a scrub that waits for recovery, if it stands in the way of one that does not.
func (s *scrubber) yieldToUrgent() {
	isNeeded := s.group.anyReplicaUnsure() || s.group.needsAudit()
	if isNeeded && s.requested && s.awaitsRecovery() && s.recovery.mayAwaitBackfill() {
		s.postponed, s.requested = new(s.scrubKind), false
		s.requestUrgentRepair()
	}
}

// noteAwaited records the chunk's missing objects. It is called before the replicas are read, because an object that
// arrives during the reads may or may not be listed.
func (s *scrubber) noteAwaited() {
	if !s.duringRecovery {
		return
	}
	s.awaited = map[store.Key]awaitedObject{}
	from, _ := s.keys.bounds(s.own.span())
	add := func(id osdmap.OSDID, m *missing) {
		at, _ := slices.BinarySearchFunc(m.keys, from, store.Key.Compare)
		for _, k := range m.keys[at:] {
			if !s.keys.holds(k) {
				return
			}
			o := s.awaited[k]
			s.awaited[k] = awaitedObject{later(o.need, m.need[k].Need), append(o.missingOn, id)}
		}
	}
	add(s.cfg.OSD, &s.own.missing)
	for _, q := range s.group.members() {
		if !q.target {
			add(q.id, &q.missing)
		}
	}
}

// compareAwaited reports whether recovery is waiting for an object. If so, it marks the object as missing on the other
// acting OSDs that do not have it either. The search for a source is left to recovery.
func (s *scrubber) compareAwaited(k store.Key) bool {
	want, ok := s.awaited[k]
	if !ok {
		return false
	}
	for _, c := range s.replicas {
		o := c.objects[k]
		isIntact := o.Version == want.need && len(o.Damage) == 0 && o.Shard == s.group.shardOf(c.osd)
		if !isIntact && !slices.Contains(want.missingOn, c.osd) {
			s.host.logWarn("pg found that another replica is missing an object", "object", k.String(), "osd", c.osd)
			s.orders = append(s.orders, &repairOrder{osd: c.osd, key: k, need: want.need, sent: never})
		}
	}
	return true
}
