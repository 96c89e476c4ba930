package pg

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// startRead starts a read, under the object's lock and a lease. The clock was read after the batch of events was taken, so the
// lease is valid now (8.1, 16.2). Without a lease the read waits, and does not fail.
func (pg *PG) startRead(o *object, op *operation) bool {
	if o.writers > 0 || !pg.pri.lease.isHeld() {
		return false
	}
	o.queue = o.queue[1:]
	o.readers++
	op.started = true
	k, steps, bulk := o.key, op.read.Steps, op.bulk
	do := func(r store.Reader) any { return readSteps(r, k, steps, bulk) }
	op.traced.waited(pg.now)
	pg.measure(op.traced)
	pg.readWith(core.Read{Do: do, Client: true}, func(res any) {
		a := res.(*readAnswer)
		o.readers--
		pg.hasRead(op.traced)
		if a.err == nil {
			a.err = pg.pri.group.checkAgainstLog(k, a.reply.Version)
		}
		switch {
		case a.err == nil:
			pg.counts.readOps++
			pg.counts.readBytes += uint64(len(a.bulk))
			a.reply.Times = op.traced.result(pg.now)
			pg.endOp(op, a.reply, a.bulk, nil)
		case pg.handleReadError(k, a.err):
			op.started = false
			o.queue = append([]*operation{op}, o.queue...) // it starts again after the repair
		default:
			pg.endOp(op, nil, nil, wire.Damaged.Errorf("object %v: %v", k, a.err))
		}
		pg.run(o)
	})
	return true
}

// answerAsRead answers a write that fails or changes nothing. The answer reveals the object's state without a log entry, so it
// needs what a read needs (8.2, H8). If the object has changed while the write waited for the lock, the write may have to be
// executed after all.
func (pg *PG) answerAsRead(o *object, op *operation) bool {
	if o.writers > 0 || !pg.pri.lease.isHeld() {
		return false
	}
	if !o.known {
		pg.load(o)
		return false
	}
	_, changes, _, results := o.proj.plan(op.write.Steps, op.bulk)
	if results == nil && len(changes) > 0 {
		op.asRead = false
		return true
	}
	o.queue = o.queue[1:]
	pg.endOp(op, &wire.WriteReply{Version: o.proj.version, Results: results, Times: op.traced.result(pg.now)}, nil, nil)
	return true
}

// handleReadError begins to repair a damaged object from another copy, as if it were missing (8.3). It reports whether the
// operation should wait for that.
func (pg *PG) handleReadError(k store.Key, err error) bool {
	var damage *store.CorruptError
	if !errors.As(err, &damage) {
		pg.logWarn("pg cannot read an object", "object", k.String(), "err", err)
		return false
	}
	pg.counts.damaged++
	pg.logWarn("pg found a damaged object", "object", k.String(), "err", err)
	if damage.Part == store.PartObject {
		pg.pri.group.markUnsure(nil)
	}
	return pg.pri.recovery.repairOwn(k)
}

// ---- Listings

// listing is a client's request for a page of object names.
type listing struct {
	request   core.Request
	list      *wire.List
	reading   bool            // the store is being read
	page      *wire.ListReply // result; it is held back while writes that it may show are under way
	shownUpto wire.PGVersion  // newest write that the page may show
	expires   time.Duration   // when it ends with an error, which says why it waited
}

// listPatience is how long a listing waits if the client does not say how long it waits itself.
const listPatience = 30 * time.Second

// handleList accepts a request for a listing, which waits until it can be served.
func (pg *PG) handleList(r core.Received, l *wire.List) {
	t := wire.Target{PG: l.PG, Object: "-"}
	switch {
	case r.Request == 0:
		return
	case pg.removed || pg.m == nil || !pg.m.HasPG(pg.cfg.PG):
		pg.fail(r.Request, wire.NoPool.Errorf("pool %d", t.PG.Pool))
		return
	case pg.pri == nil || r.Epoch < pg.iv.First:
		pg.fail(r.Request, wire.WrongPrimary.Errorf("pg %v: in epoch %d the primary is %v", pg.cfg.PG, pg.Epoch(), pg.iv.Primary))
		return
	}
	pg.pri.lease.noteUse()
	patience := cmp.Or(l.Timeout.Duration(), listPatience)
	pg.pri.writes.lists = append(pg.pri.writes.lists, &listing{request: r.Request, list: l, expires: pg.now.Mono + patience})
	pg.serveLists()
}

// serveLists starts listings that wait. They need the lease, as reads do. No object may be missing here, because a missing
// object would be listed wrongly.
func (pg *PG) serveLists() {
	p := pg.pri
	if len(p.writes.lists) == 0 || !pg.serving() || !pg.pri.lease.isHeld() || pg.own.missing.len() > 0 {
		return
	}
	if p.recovery.isRepairingAny() || pg.pri.group.mayHaveLostObjects() { // some objects may not be listed
		return
	}
	for _, l := range p.writes.lists {
		if l.reading {
			continue
		}
		l.reading = true
		span, list, pool := pg.own.span(), *l.list, pg.pool
		pg.read(func(r store.Reader) any { return listPage(r, span, &pool, &list) }, func(res any) {
			pg.endListing(l, res)
		})
	}
}

// endListing handles the result of reading a page.
func (pg *PG) endListing(l *listing, res any) {
	if !slices.Contains(pg.pri.writes.lists, l) {
		return // the listing has expired
	}
	if err, failed := res.(error); failed {
		pg.dropListing(l)
		pg.fail(l.request, wire.Internal.Errorf("pg %v: list: %v", pg.cfg.PG, err))
		return
	}
	page := res.(*listed)
	if pg.repairDamagedListed(page.damaged) {
		l.reading = false // it starts again after the repair
		return
	}
	l.page, l.shownUpto = page.reply, pg.own.info.LastUpdate
	pg.answerLists()
}

// repairDamagedListed repairs the damaged objects that a listing has found. It reports whether the listing should wait for
// that.
func (pg *PG) repairDamagedListed(damaged []store.Key) (begun bool) {
	for _, k := range damaged {
		if !pg.pri.recovery.isDamagedEverywhere(k) && pg.pri.recovery.repairOwn(k) {
			begun = true
		}
	}
	return begun
}

// dropListing removes a listing from those that wait.
func (pg *PG) dropListing(l *listing) {
	ws := &pg.pri.writes
	ws.lists = slices.DeleteFunc(ws.lists, func(other *listing) bool { return other == l })
}

// answerLists sends the pages whose content cannot be undone any more. Listings do not lock objects. So a page may show writes
// and removals that other acting OSDs have not stored yet, and has to wait until they have (8.4).
func (pg *PG) answerLists() {
	for _, l := range slices.Clone(pg.pri.writes.lists) {
		if l.page != nil && !pg.hasUnackedWrites(l.shownUpto) {
			pg.dropListing(l)
			pg.emit(core.Reply{To: l.request, Epoch: pg.Epoch(), Body: l.page})
		}
	}
}

// hasUnackedWrites reports whether an acting OSD has not stored all writes up to a version.
func (pg *PG) hasUnackedWrites(upto wire.PGVersion) bool {
	return slices.ContainsFunc(pg.pri.writes.inFlight, func(w *write) bool { return !w.durableOnActing && w.sub.Version.Compare(upto) <= 0 })
}

// listed is a page of a listing, as read from the store.
type listed struct {
	reply   *wire.ListReply
	damaged []store.Key // objects whose records do not match their checksums
}

// listPage reads a page of a listing from the store. It runs outside the core.
func listPage(r store.Reader, span store.Span, pool *osdmap.Pool, l *wire.List) any {
	from, to := span.Bounds()
	if next := keyAt(span.PG.Pool, l.From); next.Compare(from) > 0 {
		from = next
	}
	limit := int(l.Max)
	if limit == 0 || limit > store.MaxPage {
		limit = store.MaxPage
	}
	reply := &wire.ListReply{}
	page := &listed{reply: reply}
	for {
		items, more, err := r.List(from, to, store.MaxPage)
		if err != nil {
			return err
		}
		for _, it := range items {
			if len(reply.Objects) == limit {
				reply.More, reply.Next = true, cursorAt(it.Key)
				return page
			}
			from = it.Key.Next()
			if it.Damaged {
				page.damaged = append(page.damaged, it.Key)
				if isMisnamed(it.Key, pool) {
					continue
				}
			}
			if l.All || it.Key.Namespace == l.Namespace {
				reply.Objects = append(reply.Objects, wire.Listed{
					Namespace: it.Key.Namespace, Name: it.Key.Name, Size: it.Info.Size,
					Version: wire.PGVersion(it.Info.Version), Modified: it.Info.Modified,
				})
			}
		}
		if !more {
			return page
		}
	}
}
