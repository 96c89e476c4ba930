package pg

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// lister serves client listings. Listings lock no objects, so they wait on different conditions than reads do.
type lister struct {
	*env
	own   *localReplica
	group *group
	queue *queue

	lists []*listing // listings that are awaiting a reply
}

// listing is a client's request for a page of object names.
type listing struct {
	request   core.Request
	list      *wire.List
	reading   bool            // the store is being read
	page      *wire.ListReply // the result; withheld while any write that it may reflect is in flight
	shownUpto wire.PGVersion  // newest write that the page may reflect
	expires   time.Duration   // deadline; on expiry the listing fails with an error that says what it was waiting for
}

// listPatience is the default timeout for listings whose client did not specify one.
const listPatience = 30 * time.Second

// add queues a listing until it can be served.
func (li *lister) add(r core.Received, l *wire.List) {
	patience := cmp.Or(l.Timeout.Duration(), listPatience)
	li.lists = append(li.lists, &listing{request: r.Request, list: l, expires: li.now.Mono + patience})
	li.serveLists()
}

// serveLists starts the queued listings. Like reads, they need the lease. They also wait until no object is missing
// locally, because a missing object would be listed incorrectly.
func (li *lister) serveLists() {
	if len(li.lists) == 0 || !li.queue.peering.serving() || !li.queue.lease.isHeld() || li.own.missing.len() > 0 {
		return
	}
	if li.queue.recovery.isRepairingAny() || li.group.mayHaveLostObjects() { // the listing might omit objects
		return
	}
	if li.queue.recovery.listingAwaitsReplicas() {
		return
	}
	for _, l := range li.lists {
		if l.reading || li.queue.writer.isWritingBefore(l.list.Snap) {
			continue
		}
		l.reading = true
		span, list, pool := li.own.span(), *l.list, li.pool
		li.host.read(func(r store.Reader) any { return listPage(r, span, &pool, &list) }, func(res any) {
			li.endListing(l, res)
		})
	}
}

// endListing handles a page of a listing once it has been read from the store.
func (li *lister) endListing(l *listing, res any) {
	if !slices.Contains(li.lists, l) {
		return // the listing has expired
	}
	if err, failed := res.(error); failed {
		li.dropListing(l)
		li.host.fail(l.request, wire.Internal.Errorf("pg %v: list: %v", li.cfg.PG, err))
		return
	}
	// Check the snapshot after the read, because it may have been removed and its clones trimmed in the meantime.
	if err := li.host.checkSnap(l.list.Snap); err != nil {
		li.dropListing(l)
		li.host.fail(l.request, err)
		return
	}
	page := res.(*listed)
	if li.repairListed(page.corrupt) {
		l.reading = false // retry after the repair
		return
	}
	hidesObject := func(k store.Key) bool { return isMisnamed(k, &li.pool) }
	isCompared := li.own.unsure && li.group.compared
	if !isCompared && li.iv.Size > 1 && slices.ContainsFunc(page.corrupt, hidesObject) { // the page omits it (H174)
		li.group.markUnsure(nil)
		l.reading = false
		return
	}
	if page.hidden != nil && !l.list.Corrupt {
		li.dropListing(l)
		li.host.fail(l.request, wire.Damaged.Errorf("pg %v: the key of the record %v is corrupt",
			li.cfg.PG, *page.hidden))
		return
	}
	l.page, l.shownUpto = page.reply, li.own.info.LastUpdate
	li.replyToLists()
}

// repairListed starts repairing the corrupt objects that a listing found. It reports whether the listing should
// wait for the repair.
func (li *lister) repairListed(corrupt []store.Key) (started bool) {
	for _, k := range corrupt {
		if !li.queue.recovery.isCorruptEverywhere(k) && li.queue.recovery.repairOwn(k) {
			started = true
		}
	}
	return started
}

// dropListing removes a listing from the queue.
func (li *lister) dropListing(l *listing) {
	li.lists = slices.DeleteFunc(li.lists, func(other *listing) bool { return other == l })
}

// replyToLists sends the pages whose contents can no longer be rolled back. Because listings do not lock objects, a
// page may reflect writes and removals that other acting OSDs have not stored yet. Such a page is withheld until every
// acting OSD has stored them (8.4).
func (li *lister) replyToLists() {
	if !li.isWaiting() {
		return
	}
	for _, l := range slices.Clone(li.lists) {
		if l.page != nil && !li.queue.writer.hasUnackedWrites(l.shownUpto) {
			li.dropListing(l)
			li.host.stampSnap(l.page)
			li.host.emit(core.Reply{To: l.request, Epoch: li.Epoch(), Body: l.page})
		}
	}
}

// expire fails the listings whose deadline has passed.
func (li *lister) expire() {
	li.lists = slices.DeleteFunc(li.lists, func(l *listing) bool {
		late := (!l.reading || l.page != nil) && li.now.After(l.expires)
		if late {
			li.host.fail(l.request, wire.Expired.Errorf("the listing waited %s", li.listsWaitFor().Text))
		}
		return late
	})
}

// failAll fails every listing with err.
func (li *lister) failAll(err *wire.Error) {
	for _, l := range li.lists {
		li.host.fail(l.request, err)
	}
	li.lists = nil
}

// listed is a page of a listing, as read from the store.
type listed struct {
	reply   *wire.ListReply
	corrupt []store.Key // objects whose records do not match their checksums
	hidden  *store.Key  // an object with a corrupt key, which older clients might silently skip
}

// listPage reads a page of a listing from the store. It does I/O, so it runs outside the state machine.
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
	filter := snapFilter{snap: l.Snap}
	for {
		items, more, err := r.List(from, to, store.MaxPage)
		if err != nil {
			return err
		}
		for _, it := range items {
			// Record a corrupt item even if the page is already full, because its original key may sort within the
			// page.
			if it.Damaged {
				page.corrupt = append(page.corrupt, it.Key)
			}
			from = it.Key.Next()
			if !filter.selects(&it) {
				continue
			}
			if len(reply.Objects) == limit {
				reply.More, reply.Next = true, cursorAt(it.Key.Head())
				return page
			}
			k := it.Key
			if it.Damaged && isMisnamed(k, pool) {
				if pool.Size > 1 {
					continue // skip the record; the real object is restored from another replica
				}
				k = originalKey(k, pool)
				page.hidden = new(k)
			}
			if l.All || k.Namespace == l.Namespace {
				var omap uint64
				if l.Omap && it.Info.OmapRows > 0 {
					omap, _ = store.OmapBytes(r, it.Key) // a corrupt omap counts as empty, as in the PG's statistics
				}
				listed := wire.Listed{
					Namespace: k.Namespace, Name: k.Name, Size: it.Info.Size, OmapBytes: omap,
					Version: shownVersion(&it), Modified: it.Info.Modified, Corrupt: it.Damaged && l.Corrupt,
				}
				if k.IsClone() && isLossMarker(listed.Modified) {
					listed.Modified, listed.Lost, listed.Corrupt = 0, true, l.Corrupt
				}
				reply.Objects = append(reply.Objects, listed)
			}
		}
		if !more {
			if to.Pool == span.PG.Pool { // set a next cursor only if another PG follows in the pool's hash order
				reply.Next = cursorAt(to)
			}
			return page
		}
	}
}

// isWaiting reports whether any listing is awaiting a reply.
func (li *lister) isWaiting() bool { return len(li.lists) > 0 }
