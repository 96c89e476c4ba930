package disk

import (
	"bytes"
	"errors"
	"fmt"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// Omap lists an object's omap entries.
func (s *Store) Omap(k store.Key, from, to string, max int) (rows []store.Row, more bool, err error) {
	err = s.views.look(func(r *reader) error {
		o, err := r.find(k)
		if err == nil {
			rows, more, err = r.omap(o, from, to, max)
		}
		return err
	})
	return rows, more, err
}

// omap returns one page of an omap. If there is a corrupt row in or next to the page, the count in the object's record
// decides whether the omap is affected.
func (r *reader) omap(o *object, from, to string, max int) ([]store.Row, bool, error) {
	page, err := r.rows(bucketOmap, o.row, from, to, max)
	if err != nil {
		return nil, false, err
	}
	isWhole := from == "" && to == "" && !page.more
	isShort := isWhole && uint64(len(page.rows)) < o.record.info.OmapRows
	if page.corruption == nil && !page.inDoubt && !isShort {
		return page.rows, page.more, nil
	}
	switch intact, corrupt, err := r.countRows(bucketOmap, o.row); {
	case err != nil:
		return nil, false, err
	case intact+corrupt < o.record.info.OmapRows:
		return nil, false, o.lostEntries(intact + corrupt)
	case page.corruption != nil && intact != o.record.info.OmapRows:
		return nil, false, &store.CorruptError{Part: store.PartOmap, Key: o.key, Why: page.corruption.Error()}
	}
	return page.rows, page.more, nil
}

// lostEntries returns the error for an omap that has fewer entries than its record says.
func (o *object) lostEntries(found uint64) *store.CorruptError {
	why := fmt.Sprintf("its entry count is %d, but its record says %d", found, o.record.info.OmapRows)
	return &store.CorruptError{Part: store.PartOmap, Key: o.key, Why: why, Unlocated: true}
}

// Rows lists the key-value pairs that are stored with a PG itself rather than with its objects.
func (s *Store) Rows(id osdmap.PGID, from, to string, max int) (rows []store.Row, more bool, err error) {
	err = s.views.look(func(r *reader) error {
		if _, err := r.findPG(id); err != nil {
			return err
		}
		page, err := r.rows(bucketRows, pgKey(id), from, to, max)
		if err == nil && page.corruption == nil && page.inDoubt {
			var corrupt uint64
			if _, corrupt, err = r.countRows(bucketRows, pgKey(id)); corrupt > 0 {
				page.corruption = errRowLost
			}
		}
		if err != nil {
			return err
		}
		if page.corruption != nil {
			return &store.CorruptError{Part: store.PartRows, PG: id, Why: page.corruption.Error()}
		}
		rows, more = page.rows, page.more
		return nil
	})
	return rows, more, err
}

var errRowLost = errors.New("a row may be lost, because a neighboring row is corrupt")

// rowPage is one page of the rows that belong to an object or PG.
type rowPage struct {
	rows       []store.Row // copies of the intact rows
	more       bool
	corruption error // describes the first corrupt row in the page; nil if there is none
	inDoubt    bool  // a row in or next to the page is corrupt, and may have been written with another key
}

// rows returns one page of the rows that belong to owner.
func (r *reader) rows(bucket, owner []byte, from, to string, max int) (p rowPage, err error) {
	first, end := rowRange(owner, from, to)
	page := store.NewPage(max)
	c := r.cursor(bucket).until(end)
	defer c.free()
	for k, _ := c.seek(first); k != nil; k, _ = c.next() {
		if p.more = page.Full(); p.more {
			break
		}
		switch payload, err := c.payload(); {
		case err == nil:
			p.rows = append(p.rows, store.Row{Key: string(k[len(owner):]), Value: bytes.Clone(payload)})
			page.Add(len(k) + len(payload))
		case !errors.Is(err, errChecksum):
			return p, fmt.Errorf("row %q: %w", k[len(owner):], err)
		case p.corruption == nil:
			p.corruption = fmt.Errorf("row %q: %w", k[len(owner):], err)
		}
	}
	p.inDoubt = c.stored.sawUnknown
	return p, c.err()
}

// countRows counts all rows that belong to owner.
func (v *view) countRows(bucket, owner []byte) (intact, corrupt uint64, err error) {
	c := v.cursor(bucket).until(after(owner))
	defer c.free()
	for k, _ := c.seek(owner); k != nil; k, _ = c.next() {
		if _, err := c.payload(); err == nil {
			intact++
		} else {
			corrupt++
		}
	}
	return intact, corrupt, c.err()
}
