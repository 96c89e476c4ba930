package disk

import (
	"bytes"
	"errors"
	"slices"

	"zeph/pkg/store"
)

// Nothing counts an object's block groups, so the only trace of a group with a corrupt key is the stray itself. It may
// no longer be next to its original key, so the store remembers the groups that have failed verification, and checks
// them before it reports a hole. Open reads every group, and a healthy store has none to remember.

// mostStrayGroups limits the groups that a store remembers. Beyond it, the oldest are forgotten.
const mostStrayGroups = 1024

var errHoleInDoubt = errors.New("they may not be a hole, because the key of a block group is corrupt")

// note remembers a row that has failed verification, if it is a block group.
func (s *strays) note(bucket, key, value []byte) {
	if bucket[0] != bucketBlocks[0] {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.notedGroups()
	if slices.ContainsFunc(known, func(r row) bool { return bytes.Equal(r.key, key) && bytes.Equal(r.value, value) }) {
		return
	}
	if len(known) == mostStrayGroups {
		known = known[1:]
	}
	known = append(slices.Clip(known), row{bucket[0], bytes.Clone(key), bytes.Clone(value)})
	s.groups.Store(&known)
}

// notedGroups returns the remembered groups, including any that have been deleted since.
func (s *strays) notedGroups() []row {
	if known := s.groups.Load(); known != nil {
		return *known
	}
	return nil
}

// strayGroups returns the keys of the remembered groups that match, and that the view still has.
func (v *view) strayGroups(matches func(row) bool) (keys [][]byte, err error) {
	for _, r := range v.index.strays.notedGroups() {
		if !matches(r) {
			continue
		}
		value, err := v.get(bucketBlocks, r.key)
		if err != nil {
			return nil, err
		}
		if bytes.Equal(value, r.value) {
			keys = append(keys, r.key)
		}
	}
	return keys, nil
}

// provenStrays returns the keys of the strays whose seals show that they were written as the object's nth group.
func (o *object) provenStrays(v *view, n uint32) ([][]byte, error) {
	return v.strayGroups(func(r row) bool { return sealMatches(bucketBlocks, numberedKey(o.row, n), r.value) })
}

// possibleStrays returns the keys of the corrupt groups that have the object's hash, but cannot be traced to any
// object. That happens if both the key and the value are corrupt.
func (o *object) possibleStrays(v *view) ([][]byte, error) {
	var traceErr error
	keys, err := v.strayGroups(func(r row) bool {
		isSimilar := len(r.key) == len(o.row)+4 && bytes.HasPrefix(r.key, o.row[:keyHead])
		if isMarkedStray(r.value) || !isSimilar {
			return false
		}
		traced, err := v.isTraceable(r)
		traceErr = errors.Join(traceErr, err)
		return !traced && err == nil
	})
	return keys, errors.Join(err, traceErr)
}

// isTraceable reports whether the key or the seal of a corrupt group belongs to an object with the same hash.
func (v *view) isTraceable(group row) (bool, error) {
	hash := group.key[:keyHead]
	c := v.cursor(bucketObjects).until(after(hash))
	defer c.free()
	for object, value := c.seek(hash); object != nil; object, value = c.next() {
		item, _ := listed(object, value)
		if item.Damaged {
			item.Info.Size = store.MaxObject
		}
		for n := uint32(1); uint64(n)*groupBytes < item.Info.Size; n++ {
			key := numberedKey(object, n)
			if bytes.Equal(key, group.key) || sealMatches(bucketBlocks, key, group.value) {
				return true, nil
			}
		}
	}
	return false, c.err()
}

// checkHole returns an error unless count unallocated blocks, all in one group, are certain to be a hole. Only reads
// call it, so a doubt is never stored.
func (o *object) checkHole(v *view, block uint64, count int) error {
	if block < groupBlocks { // the record lists these blocks
		return nil
	}
	keys, err := o.provenStrays(v, uint32(block/groupBlocks))
	if err == nil && len(keys) == 0 {
		keys, err = o.possibleStrays(v)
	}
	if len(keys) > 0 {
		return o.corruption(block, count, errHoleInDoubt)
	}
	return err
}

// dropStrays deletes the stray groups of an object whose data is being discarded as a whole.
func (b *batch) dropStrays(o *object) error {
	if o.longest <= groupBytes || len(b.view.index.strays.notedGroups()) == 0 {
		return nil
	}
	keys, err := o.possibleStrays(b.view)
	for n := uint32(1); uint64(n)*groupBytes < o.longest && err == nil; n++ {
		var proven [][]byte
		if proven, err = o.provenStrays(b.view, n); len(proven) > 0 {
			keys = append(keys, proven...)
			keys = append(keys, numberedKey(o.row, n)) // a lookup of this key may find the stray too
		}
	}
	for _, key := range keys {
		b.delete(bucketBlocks, key)
	}
	return err
}
