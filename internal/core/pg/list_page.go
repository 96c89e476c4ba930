package pg

import (
	"iter"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// pageQuery describes a page of a listing to read from the store.
type pageQuery struct {
	list wire.List
	span store.Span
	pool osdmap.Pool

	standIns []pageItem   // what the missing objects before end should be, in key order
	end      *store.Key   // the head at which the page ends at the latest; nil for the end of the PG
	since    osdmap.Epoch // first epoch of the interval
}

// pageItem is an object that a page may show.
type pageItem struct {
	store.Item
	isStandIn bool   // the object is missing, so this is not the local store's record
	omapBytes uint64 // set only for a stand-in
}

// listed is a page of a listing, as read from the store.
type listed struct {
	reply   *wire.ListReply
	keys    []store.Key // the head or clone behind each object of the reply
	corrupt []store.Key // objects whose records do not match their checksums
	hidden  *store.Key  // an object with a corrupt key, which a listing must not skip silently
}

// listedBytes is the approximate memory of an object in a page, without its name.
const listedBytes = 160

// Bytes implements core.Sized.
func (l *listed) Bytes() int {
	n := listedBytes * len(l.keys)
	for i := range l.keys {
		n += len(l.keys[i].Namespace) + len(l.keys[i].Name)
	}
	return n
}

// isSupersededBy reports whether the page ends with a clone of the item's object, although the item serves the snapshot
// too. The newer version then counts, as in findClone.
func (l *listed) isSupersededBy(it *store.Item, snap osdmap.Epoch) bool {
	if len(l.keys) == 0 {
		return false
	}
	last := l.keys[len(l.keys)-1]
	return last.IsClone() && last.Head() == it.Key.Head() && itemServes(it, snap) && mayOutrank(it)
}

// dropLast removes the last object from the page.
func (l *listed) dropLast() {
	n := len(l.keys) - 1
	l.keys, l.reply.Objects = l.keys[:n], l.reply.Objects[:n]
}

// listStart returns the first key of a PG that a listing may show.
func listStart(span store.Span, l *wire.List) store.Key {
	from, _ := span.Bounds()
	if next := keyAt(span.PG.Pool, l.From); next.Compare(from) > 0 {
		return next
	}
	return from
}

func (q *pageQuery) start() store.Key { return listStart(q.span, &q.list) }

// read returns the page as a *listed, or an error. It does I/O, so it runs outside the state machine.
func (q *pageQuery) read(r store.Reader) any {
	limit := int(q.list.Max)
	if limit == 0 || limit > store.MaxPage {
		limit = store.MaxPage
	}
	reply := &wire.ListReply{}
	page := &listed{reply: reply}
	filter := snapFilter{snap: q.list.Snap}
	for it, err := range q.items(r, page) {
		if err != nil {
			return err
		}
		if q.end != nil && it.Key.Compare(*q.end) >= 0 {
			break
		}
		if page.isSupersededBy(&it.Item, q.list.Snap) {
			page.dropLast()
		} else if !filter.selects(&it.Item) {
			continue
		}
		if len(reply.Objects) == limit {
			reply.More, reply.Next = true, cursorAt(it.Key.Head())
			return page
		}
		q.show(r, page, &it)
	}
	_, to := q.span.Bounds()
	switch {
	case q.end != nil:
		reply.More, reply.Next = true, cursorAt(*q.end)
	case to.Pool == q.span.PG.Pool: // set a next cursor only if another PG follows in the pool's hash order
		reply.Next = cursorAt(to)
	}
	return page
}

// items merges the store's records with the stand-ins, in key order. It adds a corrupt record to the page even if the
// page ends just before it, because its original key may sort within the page.
func (q *pageQuery) items(r store.Reader, page *listed) iter.Seq2[pageItem, error] {
	return func(yield func(pageItem, error) bool) {
		standIns := q.standIns
		for stored, err := range q.records(r) {
			if err != nil {
				yield(pageItem{}, err)
				return
			}
			before := 0
			for before < len(standIns) && standIns[before].Key.Compare(stored.Key) < 0 {
				before++
			}
			earlier, it := standIns[:before], pageItem{Item: stored}
			standIns = standIns[before:]
			if len(standIns) > 0 && standIns[0].Key == stored.Key {
				if q.isOutdated(&stored, &standIns[0]) {
					it = standIns[0]
				}
				standIns = standIns[1:]
			}
			if it.Damaged {
				page.corrupt = append(page.corrupt, it.Key)
			}
			if !yieldAll(earlier, yield) || !yield(it, nil) {
				return
			}
		}
		yieldAll(standIns, yield)
	}
}

func yieldAll(items []pageItem, yield func(pageItem, error) bool) bool {
	for _, it := range items {
		if !yield(it, nil) {
			return false
		}
	}
	return true
}

// records iterates over the store's records from the start of the page to the end of the PG.
func (q *pageQuery) records(r store.Reader) iter.Seq2[store.Item, error] {
	return func(yield func(store.Item, error) bool) {
		from := q.start()
		_, to := q.span.Bounds()
		for more := true; more; {
			var items []store.Item
			var err error
			if items, more, err = r.List(from, to, store.MaxPage); err != nil {
				yield(store.Item{}, err)
				return
			}
			for _, it := range items {
				if !yield(it, nil) {
					return
				}
				from = it.Key.Next()
			}
		}
	}
}

// isOutdated reports whether a stand-in replaces the stored record with the same key. The object may have been
// recovered and written again since the stand-in was chosen. A higher version alone does not show that, because a
// divergent one from an earlier interval can be higher too.
func (q *pageQuery) isOutdated(stored *store.Item, standIn *pageItem) bool {
	if standIn.Damaged && (stored.Damaged || stored.Info.Version == standIn.Info.Version) { // no member knows more
		return false
	}
	if stored.Damaged {
		return !isMisnamed(stored.Key, &q.pool) // otherwise the record may hide another object
	}
	v := stored.Info.Version
	isRewritten := v.Epoch >= q.since && v.Compare(standIn.Info.Version) > 0
	return !isRewritten
}

// show adds an object to the page, if it is in the listing's namespace.
func (q *pageQuery) show(r store.Reader, page *listed, it *pageItem) {
	k, l := it.Key, &q.list
	if it.Damaged && isMisnamed(k, &q.pool) {
		if q.pool.Size > 1 {
			return // skip the record; the real object is restored from another replica
		}
		k = originalKey(k, &q.pool)
		page.hidden = new(k)
	}
	if !l.All && k.Namespace != l.Namespace {
		return
	}
	omap := it.omapBytes
	if l.Omap && !it.isStandIn {
		omap = listedOmapBytes(r, it.Key, &it.Info)
	}
	object := wire.Listed{
		Namespace: k.Namespace, Name: k.Name, Size: it.Info.Size, OmapBytes: omap,
		Version: shownVersion(&it.Item), Modified: it.Info.Modified, Corrupt: it.Damaged && l.Corrupt,
	}
	if k.IsClone() && isLossMarker(object.Modified) {
		object.Modified, object.Lost, object.Corrupt = 0, true, l.Corrupt
	}
	page.reply.Objects, page.keys = append(page.reply.Objects, object), append(page.keys, it.Key)
}

// listedOmapBytes returns the size of an object's omap. A corrupt omap counts as empty, as in the PG's statistics.
func listedOmapBytes(r store.Reader, k store.Key, info *store.Info) uint64 {
	if info.OmapRows == 0 {
		return 0
	}
	size, _ := r.OmapBytes(k)
	return size
}
