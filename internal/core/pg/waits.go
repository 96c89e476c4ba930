package pg

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// Waits describes what a request is waiting for.
type Waits struct {
	Text string         // phrase that follows "waits" or "waiting" in a message, such as "for osd.5 to store it"
	OSDs []osdmap.OSDID // other OSDs that the request is waiting for, if known
}

// WaitsFor returns what a pending request is waiting for. It scans all of the PG's operations, so it is meant for the
// occasional slow request.
func (pg *PG) WaitsFor(r core.Request, now core.Time) Waits {
	// Restore pg.now afterwards, because only events may advance the PG's clock.
	defer func(before core.Time) { pg.now = before }(pg.now)
	pg.now = now
	return pg.waitsFor(r)
}

func (pg *PG) waitsFor(r core.Request) Waits {
	switch {
	case pg.subReader() != nil && pg.subReader().isReading(r):
		return ownDisk
	case pg.rep != nil:
		return pg.rep.writer.waitsFor(r)
	case pg.pri != nil:
		return pg.pri.queue.waitsFor(r)
	}
	return Waits{Text: fmt.Sprintf("for pg %v", pg.cfg.PG)}
}

// waitsFor returns what a sub-write is waiting for.
func (sw *subWriter) waitsFor(r core.Request) Waits {
	isQueued := slices.ContainsFunc(sw.queued, func(w queuedWrite) bool { return w.r.Request == r })
	if isQueued || slices.Contains(sw.unanswered, r) {
		return ownDisk
	}
	return Waits{Text: fmt.Sprintf("for the primary of pg %v to activate this replica", sw.cfg.PG)}
}

// waitsFor returns what a request on the primary is waiting for.
func (qu *queue) waitsFor(r core.Request) Waits {
	for _, o := range qu.ops {
		if !o.done && slices.Contains(o.requests, r) {
			return qu.operationWaitsFor(o)
		}
	}
	if w, waits := qu.servingWaitsFor(true); waits {
		return w
	}
	return qu.lister.waitsFor(r)
}

var ownDisk = Waits{Text: "for its own disk"}

// orReadMemory names the other reason why a client's read takes long. A PG cannot tell the two apart.
const orReadMemory = ", or for memory that holds replies to slow clients"

// operationWaitsFor returns what a client operation is waiting for.
func (qu *queue) operationWaitsFor(o *operation) Waits {
	if o.started && o.write != nil {
		return qu.writer.writeWaitsFor(o)
	}
	if w, waits := qu.backend.waitsFor(o.key); waits {
		return w
	}
	if o.started {
		return Waits{Text: ownDisk.Text + orReadMemory}
	}
	if w, waits := qu.servingWaitsFor(o.read != nil || o.asRead); waits {
		return w
	}
	k := o.key
	obj := qu.objects[k]
	if w, waits := qu.recovery.waitsFor(k); waits {
		return w
	}
	switch {
	case obj != nil && (obj.loading || obj.awaitsDisk):
		return ownDisk
	case obj != nil && len(obj.queue) > 0 && obj.queue[0] != o && !obj.queue[0].done:
		return qu.operationWaitsFor(obj.queue[0])
	case obj != nil && obj.writers > 0 && (o.read != nil || o.asRead):
		return qu.writer.writeWaitsFor(o)
	case obj != nil && obj.readers > 0 && o.write != nil:
		return Waits{Text: "for its own disk to read the object" + orReadMemory}
	}
	if obj != nil {
		if w, waits := qu.cloneWaitsFor(obj, o); waits {
			return w
		}
	}
	return qu.writer.startWaitsFor(k)
}

// startWaitsFor returns what a write is waiting for once it holds its object's lock.
func (ws *writer) startWaitsFor(k store.Key) Waits {
	if missingOn := ws.group.membersWhere(func(q *peer) bool { return q.missing.has(k) }); len(missingOn) > 0 {
		return Waits{Text: fmt.Sprintf("for the recovery of the object on %s", namesOf(missingOn)), OSDs: missingOn}
	}
	switch {
	case ws.scrub.locks(k):
		return Waits{Text: "for a scrub of the object"}
	case ws.isHeldBack(k):
		return Waits{Text: "for backfill of the object"}
	case ws.laggingBytes > maxLaggingBytes:
		return Waits{Text: "for slow backfill targets to catch up"}
	case ws.needsMemory:
		return Waits{Text: "for memory to encode it"}
	case ws.throttled:
		return Waits{Text: "for space on the disks of its replicas"}
	}
	return Waits{Text: fmt.Sprintf("for pg %v", ws.cfg.PG)}
}

// servingWaitsFor returns what keeps the PG from serving clients, or false if it is serving. Reads also need a lease.
func (qu *queue) servingWaitsFor(read bool) (Waits, bool) {
	if w, waits := qu.peering.waitsFor(); waits || !read || qu.lease.isHeld() {
		return w, waits
	}
	silent := qu.lease.silentMembers()
	if len(silent) == 0 {
		return Waits{Text: fmt.Sprintf("for the lease of pg %v", qu.cfg.PG)}, true
	}
	return Waits{fmt.Sprintf("for %s to renew the lease of pg %v", namesOf(silent), qu.cfg.PG), silent}, true
}

// writeWaitsFor returns what is delaying an in-flight write, or a read that is blocked behind one. A PG's writes
// complete in order.
func (ws *writer) writeWaitsFor(o *operation) Waits {
	for _, w := range ws.inFlight {
		if w.durableOnActing {
			continue
		}
		missingOn := ws.group.membersWhere(func(q *peer) bool { return q.mustAck() && q.acked.Compare(w.sub.Version) < 0 })
		what := "it"
		if w.op != o {
			what = "an older write"
		}
		switch {
		case len(missingOn) > 0:
			return Waits{fmt.Sprintf("for %s to store %s", namesOf(missingOn), what), missingOn}
		case !w.durableHere && w.op == o:
			return ownDisk
		case !w.durableHere:
			return Waits{Text: "for its own disk to store an older write"}
		case w.op == o:
			return Waits{Text: "for the recovery of the object", OSDs: slices.Clone(w.missingOn)}
		case !ws.backend.toleratesLack():
			return Waits{Text: "for another OSD to join, because too few shards have an older write", OSDs: slices.Clone(w.missingOn)}
		}
	}
	return ownDisk
}

// namesOf joins the OSDs' names with "and".
func namesOf(ids []osdmap.OSDID) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = id.String()
	}
	return strings.Join(names, " and ")
}
