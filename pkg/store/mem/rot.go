package mem

import (
	"slices"

	"zeph/pkg/store"
)

// damagedRows holds the sorted keys of corrupt key-value pairs.
type damagedRows []string

// add marks a key as corrupt. It returns false if there is no such key.
func (r *damagedRows) add(rows []store.Row, key string) bool {
	_, there := findRow(rows, key)
	if at, known := slices.BinarySearch(*r, key); there && !known {
		*r = slices.Insert(*r, at, key)
	}
	return there
}

// between returns the first corrupt key with from <= key < to. If to is empty, there is no upper limit.
func (r damagedRows) between(from, to string) (key string, found bool) {
	at, _ := slices.BinarySearch(r, from)
	if at == len(r) || (to != "" && r[at] >= to) {
		return "", false
	}
	return r[at], true
}

// heal removes the corruption marks from keys that are being overwritten.
func (r *damagedRows) heal(set []store.Row) {
	for _, row := range set {
		if at, found := slices.BinarySearch(*r, row.Key); found {
			*r = slices.Delete(*r, at, at+1)
		}
	}
}

// healRange removes the corruption marks from a range of keys that is being deleted.
func (r *damagedRows) healRange(from, to string) {
	*r = slices.DeleteFunc(*r, func(key string) bool {
		return key >= from && (to == "" || key < to)
	})
}

// intactPage returns a page of key-value pairs. If any pair in the page is corrupt, it returns a CorruptError, using e
// as the template.
func (s *Store) intactPage(bad damagedRows, e store.CorruptError, rows []store.Row, from, to string, max int) ([]store.Row, bool, error) {
	page, more := pageOfRows(rows, from, to, max)
	end := to
	if more {
		end = store.AfterRow(page[len(page)-1].Key)
	}
	if key, found := bad.between(from, end); found {
		s.damaged++
		e.Why = "row " + key + ": simulated"
		return nil, false, &e
	}
	return page, more, nil
}

// checkEntries returns an error for the first corrupt entry, or nil.
func (s *Store) checkEntries(p *pg, entries []store.LogEntry) error {
	for _, e := range entries {
		if slices.Contains(p.damagedLog, e.Version) {
			s.damaged++
			return &store.CorruptError{Part: store.PartLog, PG: p.state.Span.PG, Why: "entry " + e.Version.String() + ": simulated"}
		}
	}
	return nil
}

// healLog clears the corruption of entries that are no longer in the log.
func (p *pg) healLog() {
	p.damagedLog = slices.DeleteFunc(p.damagedLog, func(v store.Version) bool {
		_, there := findEntry(p.log, v)
		return !there
	})
}
