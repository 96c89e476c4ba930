package index

import (
	"context"
	"fmt"
	"iter"
	"slices"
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

	other byte             // a second kind of rows that is merged in, or 0; see Merge
	place func(Row) string // gives the rows of the first kind their Sub; see Merge
}

// part is a scan's state for one shard.
type part struct {
	shard *shard
	head  string  // if set, the part reads the rows of long keys with this head
	rows  []entry // read but not yet returned
	ended bool    // the shard has no more rows after those buffered
	page  int     // size of the next page
	skips int     // value of Scan.skips when the last page was read
}

// entry is an omap entry that a scan has read. Its Key is the one that the scan orders by, which starts with the scan's
// own kind.
type entry struct {
	client.Row
	kind byte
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

// Merge adds the rows of another kind to a scan whose own rows have no Sub. place returns the Sub at which one of those
// rows sorts among the other rows of its key. Both kinds are read from a shard in the same request, so a value that
// moves between them during the scan, and keeps its place, is returned exactly once.
func (s *Scan) Merge(other byte, place func(Row) string) *Scan {
	s.other, s.place = other, place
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
			row.Kind = next.kind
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
	if s.from[0] != s.kind { // the position is past the last possible key
		p.ended = true
		return nil
	}
	rest := s.from[1+len(p.head):]
	ranges := []client.OmapRange{{After: p.prefix(s.kind) + rest, Limit: p.page}}
	if s.other != 0 {
		ranges = append(ranges, client.OmapRange{After: p.prefix(s.other) + rest, Limit: p.page})
		// The row of the key at the position may have its place after the position, so read that row again.
		if key, _, within := strings.Cut(rest, "\x00"); within && !isPointer(s.from) {
			ranges[0] = client.OmapRange{After: p.prefix(s.kind) + key, Limit: min(p.page+1, maxPage)}
		}
	}
	now, err := p.shard.state(s.ctx, ranges...)
	if err != nil {
		return err
	}
	p.page = min(2*p.page, maxPage)
	p.rows, p.ended = s.entries(p, s.kind, now.Omap[0])
	if s.other != 0 {
		s.merge(p, now.Omap[1])
	}
	return nil
}

// prefix returns the omap key prefix of the part's rows of a kind.
func (p *part) prefix(kind byte) string {
	if p.head != "" {
		return headPrefix(kind, p.head)
	}
	return string(rune(kind))
}

// entries returns the entries of a page that belong to the scan, and whether the part has no more of that kind.
func (s *Scan) entries(p *part, kind byte, page client.OmapPage) (list []entry, ended bool) {
	stored, sorted := p.prefix(kind), string(rune(s.kind))+p.head
	list = make([]entry, 0, len(page.Rows))
	for _, row := range page.Rows {
		rest, ok := strings.CutPrefix(row.Key, stored)
		if row.Key = sorted + rest; !ok || !strings.HasPrefix(row.Key, s.prefix) {
			return list, true
		}
		list = append(list, entry{row, kind})
	}
	return list, !page.More
}

// merge adds a page of the other kind to a part's rows. It keeps only the range that both pages cover, because beyond
// that range the rows of one kind are unknown.
func (s *Scan) merge(p *part, page client.OmapPage) {
	for i, e := range p.rows {
		if row, err := parseRow(e.Key, e.Value); err == nil && !isPointer(e.Key) {
			p.rows[i].Key = rowKey(s.kind, row.Key, s.place(row))
		}
	}
	others, ended := s.entries(p, s.other, page)
	end := afterPrefix(string(rune(s.kind)))
	if !p.ended {
		end = p.rows[len(p.rows)-1].Key
	}
	if !ended {
		end = min(end, others[len(others)-1].Key)
	}
	p.rows = slices.DeleteFunc(append(p.rows, others...), func(e entry) bool { return e.Key <= s.from || e.Key > end })
	slices.SortFunc(p.rows, func(a, b entry) int { return strings.Compare(a.Key, b.Key) })
	p.ended = p.ended && ended
}
