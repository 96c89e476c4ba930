package disk

import "bytes"

// emptyRange is a range of keys [from, to) that is known to have no live rows. The zero value covers no keys.
//
// A PG trims its log and its request results by deleting a range that always starts at the same key. Deleted rows stay
// in the table until the next checkpoint, so without this hint each trim would have to scan past the rows that earlier
// trims deleted.
type emptyRange struct{ from, to []byte }

func (e *emptyRange) has(key []byte) bool {
	return bytes.Compare(e.from, key) <= 0 && bytes.Compare(key, e.to) < 0
}

// deleting records that the rows in [from, to) are being deleted, and returns the key at which to start deleting.
func (e *emptyRange) deleting(from, to []byte) (start []byte) {
	start = from
	if e.has(from) {
		start = e.to
	}
	*e = emptyRange{from, to}
	return start
}

// setting records that a row is being set.
func (e *emptyRange) setting(key []byte) {
	if e.has(key) {
		*e = emptyRange{}
	}
}
