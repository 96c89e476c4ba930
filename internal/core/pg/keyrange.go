package pg

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// keyRange is a range of objects in store order, used for scrub chunks and backfill batches. The zero value is empty.
type keyRange struct {
	from  store.Key // exclusive lower bound, unless first is set
	to    store.Key // inclusive upper bound, unless end is set
	first bool      // the range has no lower bound within the PG
	end   bool      // the range extends to the end of the PG
}

// rangeIn returns the range that a message describes.
func rangeIn(pool osdmap.PoolID, from, to wire.Cursor, end bool) keyRange {
	return keyRange{from: keyAt(pool, from), to: keyAt(pool, to), first: from == wire.Cursor{}, end: end}
}

// holds reports whether an object of the PG belongs to the range.
func (r *keyRange) holds(k store.Key) bool {
	return (r.first || k.Compare(r.from) > 0) && (r.end || k.Compare(r.to) <= 0)
}

// bounds returns the range as a half-open key interval. The result is clamped to the PG's span, whatever cursor a peer
// may have sent.
func (r keyRange) bounds(span store.Span) (from, to store.Key) {
	from, to = span.Bounds()
	if !r.first && r.from.Compare(from) >= 0 {
		from = r.from.Next()
	}
	if !r.end && r.to.Compare(to) < 0 {
		to = r.to.Next()
	}
	if from.Compare(to) > 0 { // after a split, a cursor may point into the sibling PG
		from = to
	}
	return from, to
}

// rest returns r extended to the end of the PG.
func (r keyRange) rest() keyRange {
	r.end = true
	return r
}

// page is one page of a store listing.
type page struct {
	items []store.Item
	more  bool // the range has more items
	err   error
	count wire.PGCount // only if the range extends to the end of a backfill target
}

// readPage lists the first n objects of a range and passes them to the callback. If n is 0, the store chooses the page
// size.
func (c *localReplica) readPage(keys keyRange, n int, then func(page)) {
	from, to := keys.bounds(c.span())
	count := c.counter(keys.end && c.info.Incomplete)
	c.host.read(func(r store.Reader) any {
		items, more, err := r.List(from, to, n)
		return page{items, more, err, count(r)}
	}, func(res any) { then(res.(page)) })
}

// listAll returns all items of a range as a []store.Item, or an error if the listing fails.
func listAll(r store.Reader, from, to store.Key) any {
	var all []store.Item
	for more := true; more; {
		var items []store.Item
		var err error
		if items, more, err = r.List(from, to, 0); err != nil {
			return err
		}
		all = append(all, items...)
		if len(items) > 0 {
			from = items[len(items)-1].Key.Next()
		}
	}
	return all
}
