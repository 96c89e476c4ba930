package disk

import "zeph/pkg/store"

// Only a shard's record stores the size of its omap, because other records must stay compatible with release 0.2. For
// other objects, a large omap is measured the first time its size is requested after the store opens, and batches then
// keep the cached size up to date.

// smallOmap is the largest number of entries for which an omap's size is not cached but measured on every request.
const smallOmap = 64

// omapSize is the size of an omap in the state that readers see.
type omapSize struct {
	bytes    int64 // total size if measured is set; otherwise the change since measuring started
	measured bool
}

// omapChange is the change in an omap's size from transactions that readers cannot see yet.
type omapChange struct {
	bytes   int64
	cleared bool // the omap was removed as a whole, so bytes is meaningless
}

// OmapBytes returns the total length of the keys and values in an object's omap.
func (s *Store) OmapBytes(k store.Key) (uint64, error) { return s.views.omapBytes(k) }

func (vs *views) omapBytes(k store.Key) (uint64, error) {
	vs.mu.Lock()
	size := vs.omapSizes[k]
	if size != nil && size.measured && vs.alive() == nil {
		defer vs.mu.Unlock()
		return uint64(max(0, size.bytes)), nil
	}
	v, err := vs.acquireLocked()
	first := size == nil && err == nil
	// Register the size entry and acquire the view in the same critical section, so that the entry accumulates exactly
	// the changes that the view does not include.
	if first {
		size = new(omapSize)
		if vs.omapSizes == nil {
			vs.omapSizes = make(map[store.Key]*omapSize)
		}
		vs.omapSizes[k] = size
	}
	vs.mu.Unlock()
	if err != nil {
		return 0, err
	}
	defer vs.release(v)

	rows, bytes, err := (&reader{view: v}).measureOmap(k)

	vs.mu.Lock()
	defer vs.mu.Unlock()
	if first && vs.omapSizes[k] == size {
		size.bytes, size.measured = size.bytes+bytes, true
		if err != nil || rows <= smallOmap {
			delete(vs.omapSizes, k)
		}
	}
	return uint64(bytes), err
}

// measureOmap counts the entries of an object's omap and their bytes, without verifying them.
func (r *reader) measureOmap(k store.Key) (rows uint64, bytes int64, err error) {
	o, err := r.find(k)
	if err != nil {
		return 0, 0, err
	}
	return o.measureOmap(r.view)
}

func (o *object) measureOmap(v *view) (rows uint64, bytes int64, err error) {
	c := v.cursor(bucketOmap).until(after(o.row))
	for key, value := c.seek(o.row); key != nil; key, value = c.next() {
		rows, bytes = rows+1, bytes+o.entryBytes(1, len(key)+len(value))
	}
	return rows, bytes, c.err()
}

// entryBytes returns the length of the keys and values of n omap entries, given the length of their stored rows.
func (o *object) entryBytes(n uint64, stored int) int64 {
	return max(0, int64(stored)-int64(n)*int64(len(o.row)+sealBytes))
}

// changeOmap records a change to the size of an object's omap.
func (b *batch) changeOmap(o *object, c omapChange) {
	info := &o.record.info
	if c.cleared {
		info.OmapBytes = 0
	} else if info.Shard != 0 {
		info.OmapBytes = uint64(max(0, int64(info.OmapBytes)+c.bytes))
	}
	if b.c.views.omapChanges == nil {
		b.c.views.omapChanges = make(map[store.Key]omapChange)
	}
	earlier := b.c.views.omapChanges[o.key]
	b.c.views.omapChanges[o.key] = omapChange{earlier.bytes + c.bytes, earlier.cleared || c.cleared}
}

// setShard sets an object's shard number. When the object becomes a shard, it measures the omap.
func (o *object) setShard(v *view, shard uint8) (err error) {
	info := &o.record.info
	if shard == 0 {
		info.OmapBytes = 0
	} else if info.Shard == 0 && info.OmapRows > 0 {
		var bytes int64
		_, bytes, err = o.measureOmap(v)
		info.OmapBytes = uint64(bytes)
	}
	info.Shard = shard
	return err
}

// showOmapChanges applies the recorded changes to the known sizes when their batch becomes visible. mu must be held.
func (vs *views) showOmapChanges() {
	for k, c := range vs.omapChanges {
		if c.cleared {
			delete(vs.omapSizes, k)
		} else if size := vs.omapSizes[k]; size != nil {
			size.bytes += c.bytes
		}
	}
	vs.omapChanges = nil
}
