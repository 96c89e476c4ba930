package index

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"unicode/utf8"

	"zeph/pkg/client"
)

// Position is a point between two rows of the same kind, from which a scan can start. The zero Position is before all
// rows.
type Position struct {
	Key, Sub string // after this row
	PastKey  bool   // after all rows of the key
	PastAll  bool   // after all keys with the prefix Key
}

// Page sizes, in rows, for scanning a shard. The page size grows while the caller consumes every row, and shrinks when
// the caller skips ahead.
const (
	firstPage = 100
	maxPage   = 1000
)

// Scan is a scan in progress.
type Scan struct {
	ctx    context.Context
	kind   byte
	prefix string  // omap key prefix, which starts with the kind
	from   string  // omap key of the current position; rows after it have not been returned yet
	skips  int     // number of SkipTo calls so far
	parts  []*part // one for each shard, followed by another for each shard if head is set
	shards int
	head   string // head of the long keys that are being merged in (see long.go); empty if none
	jumped bool   // s.from has skipped ahead, so it may now lie among the long keys of a different head
}

// part is a scan's state for one shard.
type part struct {
	shard *shard
	head  string       // if set, the part reads the rows of long keys with this head
	rows  []client.Row // read but not yet returned
	ended bool         // the shard has no more rows after those buffered
	page  int          // size of the next page
	skips int          // value of Scan.skips when the last page was read
}

// Scan returns, in key order, the rows of a kind that have the given key prefix and follow the given position. The
// caller can skip ahead with SkipTo.
func (x *Index) Scan(ctx context.Context, kind byte, prefix string, after Position) *Scan {
	s := &Scan{ctx: ctx, kind: kind, prefix: string(rune(kind)) + prefix, jumped: true}
	s.from = max(after.from(kind), s.prefix)
	if utf8.ValidString(prefix) && !strings.Contains(prefix, "\x00") { // no key can match an invalid prefix
		for _, shard := range x.shards {
			s.parts = append(s.parts, &part{shard: shard, page: firstPage})
		}
		s.shards = len(x.shards)
	}
	return s
}

// Expect hints how many rows the caller will consume, so that the scan reads no more than needed.
func (s *Scan) Expect(rows int) *Scan {
	for _, p := range s.parts {
		p.page = min(rows/len(s.parts)*5/4+8, maxPage) // read extra rows, because shards are not equally full
	}
	return s
}

// SkipTo advances the scan to a position. It is meant to be called from a loop over Rows.
func (s *Scan) SkipTo(p Position) {
	s.from = max(s.from, p.from(s.kind))
	s.skips++
	s.jumped = true
}

// Rows returns the remaining rows. It stops at the first error.
func (s *Scan) Rows() iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		for {
			if err := s.fill(); err != nil {
				yield(Row{}, fmt.Errorf("list the index: %w", err))
				return
			}
			var first *part
			for _, p := range s.parts {
				if len(p.rows) > 0 && (first == nil || p.rows[0].Key < first.rows[0].Key) {
					first = p
				}
			}
			if first == nil {
				return
			}
			next := first.rows[0]
			first.rows, s.from = first.rows[1:], next.Key
			if isPointer(next.Key) {
				head, _, _ := strings.Cut(next.Key, "\x00")
				s.from, s.jumped = head+"\x01", true // skip the head's other pointers
				continue
			}
			row, err := parseRow(next.Key, next.Value)
			if !yield(row, err) || err != nil {
				return
			}
		}
	}
}

// fill drops rows that were skipped, and reads more from the shards that have no buffered rows left.
func (s *Scan) fill() error {
	s.followHead()
	var empty []*part
	for _, p := range s.parts {
		for len(p.rows) > 0 && p.rows[0].Key <= s.from {
			p.rows = p.rows[1:]
		}
		if len(p.rows) == 0 && !p.ended {
			empty = append(empty, p)
		}
	}
	return each(empty, func(p *part) error { return s.read(p) })
}

// followHead updates the scan's parts after its position has moved. It drops the parts that read the long keys of a
// head that the scan has passed, and adds parts for a head that the scan has jumped into.
func (s *Scan) followHead() {
	key := s.from[1:]
	if s.head != "" && !strings.HasPrefix(key, s.head) {
		s.head, s.parts = "", s.parts[:s.shards]
	}
	if s.jumped && s.head == "" {
		key, _, _ = strings.Cut(key, "\x00")
		if s.head = headOf(key); s.head != "" {
			for _, p := range s.parts[:s.shards] {
				s.parts = append(s.parts, &part{shard: p.shard, head: s.head, page: firstPage, skips: s.skips})
			}
		}
	}
	s.jumped = false
}

// read reads the next page of a shard.
func (s *Scan) read(p *part) error {
	if p.skips != s.skips {
		p.page = max(p.page/4, 1)
	}
	p.skips = s.skips
	// The part's omap keys start with stored. That prefix is replaced with sorted to get the keys that the scan orders
	// by.
	stored, sorted := "", ""
	if p.head != "" {
		stored, sorted = headPrefix(s.kind, p.head), string(rune(s.kind))+p.head
	}
	now, err := p.shard.state(s.ctx, client.OmapRange{After: stored + s.from[len(sorted):], Limit: p.page})
	if err != nil {
		return err
	}
	p.page = min(2*p.page, maxPage)
	p.rows, p.ended = now.Omap[0].Rows, !now.Omap[0].More
	for i, row := range p.rows {
		rest, ok := strings.CutPrefix(row.Key, stored)
		if p.rows[i].Key = sorted + rest; !ok || !strings.HasPrefix(p.rows[i].Key, s.prefix) {
			p.rows, p.ended = p.rows[:i], true
			break
		}
	}
	return nil
}
