package sim

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

const snapshotLost = "a snapshot has lost an object (I14)"

// snapWrite is an acknowledged write.
type snapWrite struct {
	history.Operation
	pool    osdmap.PoolID
	version wire.PGVersion
}

// snapReading is an object's state in a snapshot, as observed by a read or a listing.
type snapReading struct {
	snap     osdmap.Snap
	object   string
	version  wire.PGVersion // zero if the snapshot does not contain the object
	value    string
	hasValue bool // false for a listing
}

func (s *snapshots) changed(snap osdmap.Snap, object, text string) {
	text = fmt.Sprintf("%s in snapshot %d: %s", object, snap.ID, text)
	s.set.wrongData("a snapshot has changed (I14)", text, s.c.objectSubject(object))
}

// lost reports an object that a snapshot has lost, or else the acknowledged write that was lost beyond the budget.
func (s *snapshots) lost(snap osdmap.Snap, object string, err error) {
	if s.set.wrongData(snapshotLost, fmt.Sprintf("%s in snapshot %d: %v", object, snap.ID, err), s.c.objectSubject(object)) {
		return
	}
	if last := s.lastWriteIn(snap, object); !last.version.IsZero() {
		s.set.budget.noteLostWrite(&last.Operation, snap.ID, s.c.w.now)
	}
}

// lastWriteIn returns an object's last acknowledged write before a snapshot's epoch, or a zero value.
func (s *snapshots) lastWriteIn(snap osdmap.Snap, object string) (last snapWrite) {
	for _, w := range s.writes {
		if w.Object == object && w.pool == snap.Pool && w.version.Epoch < snap.ID && w.version.Compare(last.version) > 0 {
			last = w
		}
	}
	return last
}

// record checks that an observation of an object in a snapshot agrees with earlier ones, and keeps it if it adds
// information.
func (s *snapshots) record(r snapReading) {
	at := slices.IndexFunc(s.readings, func(o snapReading) bool { return o.snap == r.snap && o.object == r.object })
	if at < 0 {
		s.readings = append(s.readings, r)
		return
	}
	first := &s.readings[at]
	otherValue := first.hasValue && r.hasValue && first.value != r.value
	switch {
	case first.version != r.version || otherValue:
		s.changed(r.snap, r.object, fmt.Sprintf("%v %q, after %v %q", r.version, r.value, first.version, first.value))
	case r.hasValue:
		*first = r
	}
}

// recordListing records a complete listing of a snapshot as one snapReading per object.
func (s *snapshots) recordListing(snap osdmap.Snap, found []wire.Listed) {
	for _, object := range s.c.names {
		r := snapReading{snap: snap, object: object}
		for _, o := range found {
			if o.Name != object {
				continue
			}
			if !r.version.IsZero() {
				s.changed(snap, object, "it is listed twice")
			}
			r.version = o.Version
		}
		if s.c.poolOf(object).id == snap.Pool {
			s.record(r)
		}
	}
}

// checkReadings checks that every read or listing of a snapshot returned the last write made before the snapshot's
// epoch (I14).
func (s *snapshots) checkReadings() {
	for _, r := range s.readings {
		last := s.lastWriteIn(r.snap, r.object)
		// A write with an unknown outcome may have followed the last acknowledged one.
		mayBeRemoved := func(op history.Operation) bool {
			return op.Object == r.object && op.Kind.Removes() && op.Outcome == history.Unknown
		}
		var ok bool
		switch {
		case r.version.IsZero():
			ok = last.version.IsZero() || last.Kind.Removes() || slices.ContainsFunc(s.set.ledger.history, mayBeRemoved)
		case r.version == last.version:
			sameValue := !r.hasValue || r.value == last.Value
			ok = last.Kind == history.Append || (!last.Kind.Removes() && sameValue)
		default:
			ok = r.version.Compare(last.version) > 0 && r.version.Epoch < r.snap.ID
		}
		if !ok {
			s.changed(r.snap, r.object, fmt.Sprintf("%v %q, but the last write was %v %v %q", r.version, r.value,
				last.Kind, last.version, last.Value))
		}
	}
}

// cutBefore returns the highest snapshot id that must not contain an operation that the client starts now. Such
// snapshots are those whose creation has been acknowledged, and those older than a version that the client has seen.
func (cl *client) cutBefore() osdmap.Epoch {
	if cl.set.snaps == nil {
		return 0
	}
	return max(cl.set.snaps.sealed, cl.seenEpoch)
}

// checkCut records a completed operation, and checks that it does not appear in any snapshot taken before it started
// (I14).
func (cl *client) checkCut(r *request, op *history.Operation, d *objecter.Done) {
	s := cl.set.snaps
	if s == nil || op.Outcome != history.Done {
		return
	}
	if read, ok := d.Body.(*wire.ReadReply); ok {
		cl.seenEpoch = max(cl.seenEpoch, read.Version.Epoch)
		return
	}
	v := d.Body.(*wire.WriteReply).Version
	cl.seenEpoch = max(cl.seenEpoch, v.Epoch)
	s.writes = append(s.writes, snapWrite{*op, d.PG.Pool, v})
	for _, snap := range cl.c.state().Map().Snaps(d.PG.Pool) {
		if v.Epoch < snap.ID && snap.ID <= r.cut {
			text := fmt.Sprintf("snapshot %d contains the %s of %s as %v, which %s started after epoch %d",
				snap.ID, op.Kind, op.Object, v, cl.n.name, r.cut)
			cl.set.wrongData("a snapshot is not a consistent cut (I14)", text, cl.c.objectSubject(op.Object))
		}
	}
}

// awaitTrim waits until the acting OSDs have trimmed every clone that no snapshot needs. It reports a violation of I14
// on timeout.
func (s *snapshots) awaitTrim() {
	if !s.c.runUntil(30*time.Second, func() bool { return s.garbage() == "" }) {
		s.set.violation("a clone is left (I14)", s.garbage())
	}
}

// garbage describes a clone that an acting OSD still holds although no snapshot needs it, or returns "" if there is
// none. It skips the PGs that stay down beyond the fault budget.
func (s *snapshots) garbage() string {
	m := s.c.state().Map()
	for _, id := range s.c.allPGs() {
		if s.set.budget.staysDown(id) {
			continue
		}
		pool, _ := m.Pool(id.Pool)
		from, to := store.SpanOf(id, pool.PGNum).Bounds()
		for _, member := range s.c.mapping(id).Acting {
			if member == osdmap.NoOSD {
				continue
			}
			items, _, _ := s.c.osds[member].Store().List(from, to, 0)
			for _, it := range items {
				serves := func(snap osdmap.Snap) bool { return it.Key.Clone.Epoch < snap.ID && snap.ID <= it.Info.Version.Epoch }
				if it.Key.IsClone() && !slices.ContainsFunc(m.Snaps(id.Pool), serves) {
					return fmt.Sprintf("%v has %v", member, it.Key)
				}
			}
		}
	}
	return ""
}
