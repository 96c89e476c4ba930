package disk

import (
	"bytes"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"

	"zeph/internal/disk/boltmeta"
)

// A stray is a row whose key is corrupt but still in order, so that no check of its page notices. Its seal covers the
// key that it was written with, and can therefore confirm a guess at that key. Readers see an identified stray as a
// corrupt row under its original key (indexsource.go), and a checkpoint stores it that way before it changes the leaf
// (strayfix.go). The rest of the store thus only has to handle corrupt values.
//
// The value is not trusted, although it matches the seal: releases up to 0.10 overlooked strays, so they may have
// deleted the entry or reused its blocks since.

// strayMark is set in the version byte of an identified stray, which makes it fail verification in every release. The
// seal stays as it is, because a PG's record holds the sum of its objects' seals.
const strayMark = 0x80

// markedStray returns the row that stands for a stray, given its original key and value.
func markedStray(bucket, key, value []byte) row {
	r := row{bucket[0], bytes.Clone(key), bytes.Clone(value)}
	r.value[0] |= strayMark
	return r
}

func isMarkedStray(value []byte) bool { return len(value) > 0 && value[0]&strayMark != 0 }

// hasOwnKey reports whether a row is known to have the key that it was written with. verified is set if that took a
// check of the whole seal.
func hasOwnKey(bucket, key, value []byte) (ok, verified bool) {
	switch bucket[0] {
	case bucketData[0]: // has no seal, but the object's record lists its chunks
		return true, false
	case bucketObjects[0]:
		return keyIsIntact(key, value), false
	}
	ok = sealMatches(bucket, key, value)
	return ok, ok
}

// strays is what an open store has learned about the rows that fail verification. It is safe for concurrent use.
type strays struct {
	searches [256]atomic.Pointer[keySearch] // recent results, because a search hashes a row once per bit of its key

	mu     sync.Mutex            // serializes changes to groups
	groups atomic.Pointer[[]row] // see straygroup.go; the slice is immutable
}

// keySearch is the result of a search for a row's original key.
type keySearch struct {
	hash     uint64 // identifies the stored row
	original row    // has a nil key if the search failed
}

// search returns the row that stands for the cursor's row, if one flipped bit in the key or its length explains why
// that row fails verification.
func (s *strays) search(bucket []byte, c *boltmeta.Cursor) (original row, found bool) {
	hash := rowHash(bucket, c.Key(), c.Value())
	slot := &s.searches[hash%uint64(len(s.searches))]
	result := slot.Load()
	if result == nil || result.hash != hash {
		result = &keySearch{hash, searchKey(bucket, c)}
		slot.Store(result)
	}
	return result.original, result.original.key != nil
}

func searchKey(bucket []byte, c *boltmeta.Cursor) row {
	key, value, tail := slices.Clone(c.Key()), c.Value(), c.Tail()
	for bit := range 8 * len(key) {
		key[bit/8] ^= 1 << (bit % 8)
		if sealMatches(bucket, key, value) {
			return markedStray(bucket, key, value)
		}
		key[bit/8] ^= 1 << (bit % 8)
	}
	// The offset of the next row confirms a key's length, but the last row of a leaf has none.
	for bit := range bits.Len(uint(len(tail))) {
		length := len(key) ^ 1<<bit
		end := length + len(value)
		if end <= len(tail) && sealMatches(bucket, tail[:length], tail[length:end]) {
			return markedStray(bucket, tail[:length], tail[length:end])
		}
	}
	return row{}
}

// identify returns the row that stands for the cursor's row, if that is a stray. It finds any of the wanted keys,
// however many bits have flipped. Object records are an exception, because a listing must name a record in the same
// way wherever it starts; view.object covers them.
func (x *index) identify(bucket []byte, c *boltmeta.Cursor, wanted ...[]byte) (original row, found bool) {
	if original, found = x.strays.search(bucket, c); found || bucket[0] == bucketObjects[0] {
		return original, found
	}
	for _, key := range wanted {
		if len(key) == len(c.Key()) && sealMatches(bucket, key, c.Value()) {
			return markedStray(bucket, key, c.Value()), true
		}
	}
	return row{}, false
}

// isInPlace reports whether a stray would have the same neighbors under its original key. It would not if rows were
// written around it while it was unidentified.
func (x *index) isInPlace(bucket, stored, original []byte) (bool, error) {
	c := x.Cursor(bucket)
	defer c.Free()
	if bytes.Compare(original, stored) < 0 {
		c.Seek(original)
	} else {
		c.SeekBefore(successor(original))
	}
	return c.Valid() && bytes.Equal(c.Key(), stored), c.Err()
}
