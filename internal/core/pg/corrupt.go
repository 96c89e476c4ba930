package pg

import (
	"errors"
	"math/bits"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// In a pool of size 1, an object whose metadata record is corrupt cannot be repaired. The object still appears in
// listings, but reads of it fail. A write whose first step removes the object succeeds, so that the name can be reused
// (8.6).

// isCorruptRecord reports whether err means that an object's record is corrupt, so that nothing is known about the
// object.
func isCorruptRecord(err error) bool {
	var corrupt *store.CorruptError
	return errors.As(err, &corrupt) && corrupt.Part == store.PartObject
}

// startsWithRemoval reports whether the steps start by removing the object, and so do not depend on its content. The
// removal may be preceded by a check that the object's version is zero. No intact object has that version, so the check
// lets a client remove an object only if it is corrupt.
func startsWithRemoval(steps []wire.Step) bool {
	if len(steps) > 0 && steps[0].Op == wire.StepIsVersion && steps[0].Version.IsZero() {
		steps = steps[1:]
	}
	return len(steps) > 0 && steps[0].Op == wire.StepRemove
}

// findMisplaced returns the PG's records that belong to object k but are stored under corrupt keys. It does I/O, so it
// runs outside the state machine.
func findMisplaced(r store.Reader, span store.Span, pool *osdmap.Pool, k store.Key) (found []store.Key) {
	from, to := span.Bounds()
	for more := true; more; {
		var items []store.Item
		// Ignore errors. At worst the records are not removed, and the object still appears in listings.
		items, more, _ = r.List(from, to, 0)
		for _, it := range items {
			if it.Damaged && it.Key != k && originalKey(it.Key, pool) == k {
				found = append(found, it.Key)
			}
			from = it.Key.Next()
		}
	}
	return found
}

// removeMisplaced removes the records that findMisplaced found. They do not correspond to any object, so their removal
// is not logged.
func (ws *writer) removeMisplaced(keys []store.Key) {
	if len(keys) == 0 {
		return
	}
	var t store.Txn
	for _, k := range keys {
		t.Remove(k)
	}
	ws.host.submit(&t, nil)
}

const (
	mostFlips     = 2   // maximum number of bit flips that originalKey can correct
	mostFlipBytes = 128 // longest name, in bytes, that originalKey searches for two-bit flips
)

// originalKey reconstructs a corrupt record's original key. Because a key contains the hash of its name, a few flipped
// bits can be found by brute force. If the search fails, it returns k.
func originalKey(k store.Key, pool *osdmap.Pool) store.Key {
	text := []byte(k.Namespace + k.Name)
	var search func(from, flips, left int) (store.Key, bool)
	search = func(from, flips, left int) (store.Key, bool) {
		if left == 0 {
			c := store.Key{Pool: k.Pool, Namespace: string(text[:len(k.Namespace)]), Name: string(text[len(k.Namespace):])}
			c.Clone = k.Clone
			c.Hash = placement.Object{Name: c.Name, Namespace: c.Namespace}.Hash(pool)
			return c, flips+bits.OnesCount32(c.Hash^k.Hash) <= mostFlips
		}
		for bit := from; bit < 8*len(text); bit++ {
			text[bit/8] ^= 1 << (bit % 8)
			c, ok := search(bit+1, flips, left-1)
			text[bit/8] ^= 1 << (bit % 8)
			if ok {
				return c, true
			}
		}
		return k, false
	}
	limit := mostFlips
	if len(text) > mostFlipBytes {
		limit--
	}
	for flips := range limit + 1 {
		if c, ok := search(0, flips, flips); ok {
			return c
		}
	}
	return k
}
