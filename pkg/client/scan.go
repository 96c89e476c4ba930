package client

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/bitrev"
	"zeph/internal/core/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// scanner lists the records in one range of a pool's listing order, without chunks. Unlike List, it reads nothing but
// the listing, so a record may turn out to be a placeholder (kindVoid).
type scanner struct {
	p    Pool
	pool osdmap.Pool
	opt  *ArchiveOptions
	last uint32 // the range's last hash, bit-reversed

	page []wire.Listed // fetched, but not yet returned
	from wire.Cursor
	more bool
}

// scanners divides the listing into n ranges, where n is a power of two.
func (p Pool) scanners(ctx context.Context, opt *ArchiveOptions, n uint64) ([]*scanner, error) {
	_, pool, err := p.inMap(ctx, MapOptions{})
	if err != nil {
		return nil, err
	}
	var all []*scanner
	for i := range n {
		all = append(all, &scanner{p: p, pool: *pool, opt: opt, last: uint32((i+1)<<32/n - 1), more: true,
			from: wire.Cursor{Hash: bitrev.Uint32(uint32(i << 32 / n))}})
	}
	return all, nil
}

// key returns a record's position in the listing order.
func (s *scanner) key(o *wire.Listed) store.Key {
	return store.Key{Hash: placement.Object{Name: o.Name, Namespace: o.Namespace}.Hash(&s.pool), Namespace: o.Namespace, Name: o.Name}
}

// next returns the next record, or nil at the end of the range.
func (s *scanner) next(ctx context.Context) (*wire.Listed, error) {
	for len(s.page) == 0 {
		if !s.more {
			return nil, nil
		}
		list := objecter.ListPool{Pool: objecter.Pool{ID: s.p.id, Name: s.p.name}, Snap: s.p.snap, All: s.opt.Namespace == nil, From: s.from}
		list.Prefix = s.opt.Prefix
		if !list.All {
			list.Namespace = *s.opt.Namespace
		}
		d, err := s.p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
			list.Token, list.Timeout = tok, timeout
			return list
		})
		if err != nil {
			return nil, s.p.wrap("list", "", err)
		}
		reply := d.Body.(*wire.ListReply)
		s.from, s.more = reply.Next, reply.More && bitrev.Uint32(reply.Next.Hash) <= s.last
		s.page = slices.DeleteFunc(reply.Objects, func(o wire.Listed) bool {
			return isReserved(o.Namespace) || !s.opt.selects(o.Namespace, o.Name) || bitrev.Uint32(s.key(&o).Hash) > s.last
		})
	}
	o := &s.page[0]
	s.page = s.page[1:]
	return o, nil
}

// scanRanges is the number of ranges that scan merges. Neighbors in the listing order share a PG, so working through
// that order would keep only one primary OSD busy at a time.
const scanRanges = 16

// scanHead is the first record of a range that scan has not returned yet.
type scanHead struct {
	from     *scanner
	record   *wire.Listed // nil at the end of the range
	position uint32       // how far into its range the record is
}

func (h *scanHead) advance(ctx context.Context) (err error) {
	if h.record, err = h.from.next(ctx); h.record != nil {
		h.position = bitrev.Uint32(h.from.key(h.record).Hash) * scanRanges // shifts out the number of the range
	}
	return err
}

// scan iterates over the selected records, in an order that spreads the work over the PGs. It stops at the first error.
//
// The order of two records depends only on their names, so that a new object leaves the rest of an archive as it was.
// Taking turns between the ranges would instead give every later object new neighbors.
func (p Pool) scan(ctx context.Context, opt *ArchiveOptions) iter.Seq2[*wire.Listed, error] {
	return func(yield func(*wire.Listed, error) bool) {
		ranges, err := p.scanners(ctx, opt, scanRanges)
		var heads []*scanHead
		for i := 0; i < len(ranges) && err == nil; i++ {
			heads = append(heads, &scanHead{from: ranges[i]})
			err = heads[i].advance(ctx)
		}
		for err == nil {
			heads = slices.DeleteFunc(heads, func(h *scanHead) bool { return h.record == nil })
			if len(heads) == 0 {
				return
			}
			first := slices.MinFunc(heads, func(a, b *scanHead) int { return cmp.Compare(a.position, b.position) })
			if !yield(first.record, nil) {
				return
			}
			err = first.advance(ctx)
		}
		yield(nil, err)
	}
}
