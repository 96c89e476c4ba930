package pg

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// lister serves client listings (8.4). Listings lock no objects, and do not wait for recovery:
//
//	queued ─▶ describing ─▶ reading ─▶ withheld ─▶ reply
//	          other members   the local    until the writes that the page
//	          describe what   store        may reflect have completed
//	          is missing here
//
// A page ends before an object that it cannot show yet. Only a page that would start with that object waits for it.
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
	list      wire.List // From advances past ranges that have nothing to show
	step      listStep
	inquiry   *inquiry        // set while describing
	awaited   []store.Key     // while recovering: the object that the page starts with, and the next ones like it
	page      *wire.ListReply // set while withheld
	shownUpto wire.PGVersion  // newest write that the page may reflect
	expires   time.Duration   // deadline; on expiry the listing fails with an error that says what it was waiting for
}

// listStep is the state of a listing.
type listStep uint8

const (
	listQueued listStep = iota
	listDescribing
	listRecovering // the page's first object must be recovered; the listing is then queued again
	listReading
	listWithheld
)

const (
	// listPatience is the default timeout for listings whose client did not specify one.
	listPatience = 30 * time.Second
	// maxAwaited is how many objects a listing has recovered at a time. Reads of missing objects queue behind them.
	maxAwaited = 16
)

// add queues a listing until it can be served.
func (li *lister) add(r core.Received, l *wire.List) {
	patience := cmp.Or(l.Timeout.Duration(), listPatience)
	li.lists = append(li.lists, &listing{request: r.Request, list: *l, expires: li.now.Mono + patience})
	li.serveLists()
}

// serveLists advances the listings as far as possible. Like reads, they need the lease.
func (li *lister) serveLists() {
	if len(li.lists) == 0 || !li.queue.peering.serving() || !li.queue.lease.isHeld() {
		return
	}
	if li.queue.recovery.isRepairingAny() || li.group.mayHaveLostObjects() { // the listing might omit objects
		return
	}
	for _, l := range li.lists {
		if !li.awaitsWrites(l) {
			li.advance(l)
		}
	}
}

// afterEvent resumes a listing as soon as the objects that it is waiting for have been recovered. If it waited for the
// next tick instead, it would get only maxAwaited objects in each.
func (li *lister) afterEvent() {
	isReady := func(l *listing) bool {
		isAwaited := func(k store.Key) bool { return li.needsRecovery(l, k) }
		return l.step == listRecovering && !slices.ContainsFunc(l.awaited, isAwaited)
	}
	if slices.ContainsFunc(li.lists, isReady) {
		li.serveLists()
	}
}

// awaitsWrites reports whether a listing must not read the store before a write in flight is done.
func (li *lister) awaitsWrites(l *listing) bool {
	return li.queue.writer.isWritingBefore(l.list.Snap) || li.queue.writer.isReplacingMissing()
}

// advance takes the next steps of a listing, up to reading the store.
func (li *lister) advance(l *listing) {
	if l.step == listRecovering {
		if li.needsRecovery(l, l.awaited[0]) {
			li.awaitRecovery(l, l.awaited) // recovery forgets a demand that it cannot act on at once
			return
		}
		l.step = listQueued
	}
	if l.step == listQueued {
		l.step, l.inquiry = listDescribing, li.newInquiry(l)
	}
	if l.step == listDescribing && li.inquire(l) {
		li.startRead(l)
	}
}

// needsRecovery reports whether recovery has yet to copy an object that a listing is waiting for.
func (li *lister) needsRecovery(l *listing, k store.Key) bool {
	isRecoverable := li.own.missing.has(k) && !li.queue.recovery.isCorruptEverywhere(k)
	return isRecoverable || li.isInQuestion(l, k)
}

// isInQuestion reports whether a listing must not show an object yet, because a snapshot would change if a faulty disk
// undid the object's last write (25.5).
func (li *lister) isInQuestion(l *listing, k store.Key) bool {
	return l.list.Snap != 0 && li.queue.recovery.mayBeUndone(k) && !li.isLost(k)
}

// isLost reports whether an object is corrupt everywhere for certain, so that waiting for it is futile (8.10). That
// is not so if the primary may yet find that its last write was never acknowledged, and undo it (H351).
func (li *lister) isLost(k store.Key) bool {
	if !li.queue.recovery.isCorruptEverywhere(k) {
		return false
	}
	salvager := li.queue.recovery.salvager()
	isLost, _ := salvager.proveLost(k)
	return isLost && !salvager.mayFallBackLater(k)
}

// awaitRecovery makes a listing wait for the first of some objects, and has them recovered ahead of the others.
func (li *lister) awaitRecovery(l *listing, keys []store.Key) {
	l.step, l.awaited = listRecovering, keys[:min(len(keys), maxAwaited)]
	for _, k := range l.awaited {
		li.queue.recovery.demand(k)
	}
}

// startRead reads a page from the store, with the other members' records in place of the missing objects.
func (li *lister) startRead(l *listing) {
	query := pageQuery{list: l.list, span: li.own.span(), pool: li.pool, since: li.iv.First}
	undescribed := li.addStandIns(&query, l)
	l.inquiry = nil
	if len(undescribed) > 0 && undescribed[0].Head().Compare(query.start()) <= 0 {
		li.host.sometimes("pg recovers an object for a listing")
		li.awaitRecovery(l, undescribed)
		return
	}
	l.step = listReading
	discards := li.own.discards
	read := core.Read{Do: query.read, Client: true, For: l.request, MaySkip: true, IsPage: true}
	li.host.readWith(read, func(res any) {
		switch {
		case !slices.Contains(li.lists, l): // the PG has stopped
		case isSkipped(res):
			li.dropListing(l)
			li.host.fail(l.request, li.host.noRoomForReply())
		case li.own.discards != discards: // the page may omit an object that a repair has just discarded
			l.step = listQueued
		default:
			li.endRead(l, res)
		}
	})
}

// endRead handles a page of a listing once it has been read from the store.
func (li *lister) endRead(l *listing, res any) {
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
		l.step = listQueued // retry after the repair
		return
	}
	hidesObject := func(k store.Key) bool { return isMisnamed(k, &li.pool) }
	isCompared := li.own.unsure && li.group.compared
	if !isCompared && li.iv.Size > 1 && slices.ContainsFunc(page.corrupt, hidesObject) { // the page omits it (H174)
		li.group.markUnsure(nil)
		l.step = listQueued
		return
	}
	if page.hidden != nil && !l.list.Corrupt {
		li.dropListing(l)
		li.host.fail(l.request, wire.Damaged.Errorf("pg %v: the key of the record %v is corrupt",
			li.cfg.PG, *page.hidden))
		return
	}
	li.finishPage(l, page)
}

// finishPage ends a page before its first object in question, and replies with the rest. A client that gives no
// prefix may take an empty page for the end of the PG, so the listing continues instead of replying with one.
func (li *lister) finishPage(l *listing, page *listed) {
	reply := page.reply
	inQuestion := func(k store.Key) bool { return li.isInQuestion(l, k) }
	switch at := slices.IndexFunc(page.keys, inQuestion); {
	case at == 0:
		li.awaitRecovery(l, slices.DeleteFunc(page.keys, func(k store.Key) bool { return !inQuestion(k) }))
		return
	case at > 0:
		reply.Objects, reply.More, reply.Next = reply.Objects[:at], true, cursorAt(page.keys[at].Head())
	case reply.More && len(reply.Objects) == 0:
		l.step, l.list.From = listQueued, reply.Next
		li.serveLists()
		return
	}
	// The prefix applies only now, so that one request reads no more of the store than a page, however few names match.
	isOther := func(o wire.Listed) bool { return !strings.HasPrefix(o.Name, l.list.Prefix) }
	reply.Objects = slices.DeleteFunc(reply.Objects, isOther)
	l.step, l.page, l.shownUpto = listWithheld, reply, li.own.info.LastUpdate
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

// replyToLists sends the pages whose writes have completed. Because listings do not lock objects, a page may reflect
// writes and removals that other acting OSDs have not stored yet. Such a page is withheld until every acting OSD has
// stored them (8.4).
func (li *lister) replyToLists() {
	if !li.isWaiting() {
		return
	}
	for _, l := range slices.Clone(li.lists) {
		if l.step == listWithheld && !li.queue.writer.hasUnackedWrites(l.shownUpto) {
			li.dropListing(l)
			li.host.stampSnap(l.page)
			li.host.emit(core.Reply{To: l.request, Epoch: li.Epoch(), Body: l.page})
		}
	}
}

// expire fails the listings whose deadline has passed.
func (li *lister) expire() {
	li.lists = slices.DeleteFunc(li.lists, func(l *listing) bool {
		late := l.step != listReading && li.now.After(l.expires)
		if late {
			li.host.fail(l.request, wire.Expired.Errorf("the listing waited %s", li.listingWaitsFor(l).Text))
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

// isWaiting reports whether any listing is awaiting a reply.
func (li *lister) isWaiting() bool { return len(li.lists) > 0 }
