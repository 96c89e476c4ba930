package pg

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
)

// Waits tells what a request waits for.
type Waits struct {
	Text string         // the end of a sentence, such as "for osd.5 to store it"
	OSDs []osdmap.OSDID // the other OSDs that it waits for, if they are known
}

// WaitsFor returns what a request that has no answer waits for. It examines the operations of the PG one by one, so it is meant
// for a few requests that take long.
func (pg *PG) WaitsFor(r core.Request, now core.Time) Waits {
	defer func(before core.Time) { pg.now = before }(pg.now) // the PG's own clock stands still between its events
	pg.now = now
	return pg.waitsFor(r)
}

func (pg *PG) waitsFor(r core.Request) Waits {
	switch {
	case pg.rep != nil && slices.Contains(pg.rep.unanswered, r):
		return ownDisk
	case pg.rep != nil:
		return Waits{Text: fmt.Sprintf("for the primary of pg %v to activate this copy", pg.cfg.PG)}
	case pg.pri == nil:
		return Waits{Text: fmt.Sprintf("for pg %v", pg.cfg.PG)}
	}
	for _, o := range pg.pri.writes.ops {
		if !o.done && slices.Contains(o.requests, r) {
			return pg.operationWaitsFor(o)
		}
	}
	if w, waits := pg.servingWaitsFor(true); waits {
		return w
	}
	for _, l := range pg.pri.writes.lists {
		switch {
		case l.request != r:
		case l.page != nil:
			return Waits{Text: "for copies of writes that it may show"}
		case l.reading:
			return ownDisk
		default:
			return Waits{Text: fmt.Sprintf("for the recovery of pg %v", pg.cfg.PG)}
		}
	}
	return Waits{Text: fmt.Sprintf("for pg %v", pg.cfg.PG)}
}

var ownDisk = Waits{Text: "for its own disk"}

// operationWaitsFor returns what an operation of a client waits for.
func (pg *PG) operationWaitsFor(o *operation) Waits {
	if o.started && o.write != nil {
		return pg.writeWaitsFor(o)
	}
	if o.started {
		return ownDisk
	}
	if w, waits := pg.servingWaitsFor(o.read != nil || o.asRead); waits {
		return w
	}
	p, k := pg.pri, o.key
	obj := pg.objects[k]
	if w, waits := p.recovery.waitsFor(k); waits {
		return w
	}
	switch {
	case obj != nil && obj.loading:
		return ownDisk
	case obj != nil && len(obj.queue) > 0 && obj.queue[0] != o && !obj.queue[0].done:
		return pg.operationWaitsFor(obj.queue[0])
	case obj != nil && obj.writers > 0 && (o.read != nil || o.asRead):
		return pg.writeWaitsFor(o)
	case obj != nil && obj.readers > 0 && o.write != nil:
		return Waits{Text: "for its own disk to read the object"}
	}
	if lacking := pg.pri.group.membersWhere(func(q *peer) bool { return q.missing.has(k) }); len(lacking) > 0 {
		return Waits{Text: fmt.Sprintf("for the recovery of the object on %s", namesOf(lacking)), OSDs: lacking}
	}
	switch {
	case pg.pri.scrub.locks(k):
		return Waits{Text: "for a scrub of the object"}
	case pg.isHeldBack(k):
		return Waits{Text: "for backfill of the object"}
	case p.writes.laggingBytes > maxLaggingBytes:
		return Waits{Text: "for OSDs that are being filled, and are slower"}
	case p.writes.throttled:
		return Waits{Text: "for space on the disks of its copies"}
	}
	return Waits{Text: fmt.Sprintf("for pg %v", pg.cfg.PG)}
}

// listsWaitFor returns what the listings of clients wait for.
func (pg *PG) listsWaitFor() Waits {
	if w, waits := pg.servingWaitsFor(true); waits {
		return w
	}
	if pg.own.missing.len() > 0 || pg.pri.recovery.isRepairingAny() || pg.pri.group.mayHaveLostObjects() {
		return Waits{Text: fmt.Sprintf("for the recovery of objects in pg %v", pg.cfg.PG)}
	}
	return Waits{Text: fmt.Sprintf("for writes in pg %v that it may show", pg.cfg.PG)}
}

// servingWaitsFor returns what the PG waits for before it serves clients. It reports false if the PG serves. Reads need a lease.
func (pg *PG) servingWaitsFor(read bool) (Waits, bool) {
	p := pg.pri
	switch {
	case p.phase != active && len(p.blocked) > 0:
		return Waits{fmt.Sprintf("for pg %v to peer, which needs %s", pg.cfg.PG, namesOf(p.blocked)), slices.Clone(p.blocked)}, true
	case p.phase != active:
		return Waits{Text: fmt.Sprintf("for pg %v to peer", pg.cfg.PG)}, true
	case pg.iv.isBelowMinSize():
		return Waits{Text: fmt.Sprintf("for more copies of pg %v: it has %d, and min_size is %d", pg.cfg.PG, len(pg.iv.Acting), pg.iv.MinSize)}, true
	case pg.bounds.olderLeases() > 0:
		return Waits{Text: fmt.Sprintf("for the lease of an earlier primary of pg %v to run out", pg.cfg.PG)}, true
	case read && !pg.pri.lease.isHeld():
		silent := pg.pri.lease.silentMembers()
		if len(silent) == 0 {
			return Waits{Text: fmt.Sprintf("for the lease of pg %v", pg.cfg.PG)}, true
		}
		return Waits{fmt.Sprintf("for %s to renew the lease of pg %v", namesOf(silent), pg.cfg.PG), silent}, true
	}
	return Waits{}, false
}

// writeWaitsFor returns what a write that was sent to the copies waits for, or a read of an object that is being written. Writes
// of a PG are answered in their order.
func (pg *PG) writeWaitsFor(o *operation) Waits {
	for _, w := range pg.pri.writes.inFlight {
		if w.durableOnActing {
			continue
		}
		lacking := pg.pri.group.membersWhere(func(q *peer) bool { return !q.target && q.acked.Compare(w.sub.Version) < 0 })
		what := "it"
		if w.op != o {
			what = "an older write"
		}
		switch {
		case len(lacking) > 0:
			return Waits{fmt.Sprintf("for %s to store %s", namesOf(lacking), what), lacking}
		case !w.durableHere && w.op == o:
			return ownDisk
		case !w.durableHere:
			return Waits{Text: "for its own disk to store an older write"}
		case w.op == o:
			return Waits{Text: "for the recovery of the object", OSDs: slices.Clone(w.lackedBy)}
		}
	}
	return ownDisk
}

// namesOf returns the names of some OSDs.
func namesOf(ids []osdmap.OSDID) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = id.String()
	}
	return strings.Join(names, " and ")
}
