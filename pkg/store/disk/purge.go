package disk

import (
	"bytes"
	"time"
)

// All transactions share one committer goroutine, so a transaction that deleted an unbounded number of rows would stall
// the others. A large range is covered by a tombstone instead, and its rows are purged incrementally. The limits below
// are in bytes, as counted by row.bytes.
const (
	defaultEagerBytes = 32 << 10  // maximum that one transaction may delete without a tombstone
	purgeBytes        = 256 << 10 // how much one batch purges, in addition to its own changes
)

// deleteRange deletes the rows with from <= key < to. Its cost does not depend on the number of rows.
func (b *batch) deleteRange(bucket, from, to []byte) error {
	if bytes.Compare(from, to) >= 0 {
		return nil
	}
	keys, size, more, err := firstKeys(b.view.cursor(bucket).until(to), from, b.eager)
	if err != nil {
		return err
	}
	b.eager -= size
	b.c.checkpoints.deleted += size
	if more {
		b.cover(tombstone{bucket[0], from, to})
		return nil
	}
	for _, k := range keys {
		b.delete(bucket, k)
	}
	return nil
}

// deleteCounted is deleteRange for callers that need the number and size of the deleted rows, at the cost of reading them.
func (b *batch) deleteCounted(bucket, from, to []byte) (n uint64, size int, err error) {
	c := b.view.cursor(bucket).until(to)
	defer c.free()
	for k, value := c.seek(from); k != nil; k, value = c.next() {
		size += len(k) + len(value)
		if n++; n%1024 == 0 {
			b.c.progress()
		}
	}
	if err := c.err(); err != nil || n == 0 {
		return 0, 0, err
	}
	return n, size, b.deleteRange(bucket, from, to)
}

// firstKeys returns the cursor's keys starting at from, until the total size of their rows reaches limit. It frees the
// cursor.
func firstKeys(c *cursor, from []byte, limit int) (keys [][]byte, size int, more bool, err error) {
	defer c.free()
	k, value := c.seek(from)
	for ; k != nil && size < limit; k, value = c.next() {
		keys = append(keys, bytes.Clone(k))
		size += row{key: k, value: value}.bytes()
	}
	return keys, size, k != nil, c.err()
}

// isPurgeDue reports whether a batch should purge rows even if it has no transactions. Purging pauses during a
// checkpoint, so that it never causes writers to stall. It also pauses if it would use up the remaining disk space.
func (c *committer) isPurgeDue() bool {
	if c.views.tombstones.isEmpty() || c.capacity.diskLow.Load() {
		return false
	}
	return c.checkpoints.running == nil || (c.isClosing() && !c.index.full.Load())
}

// purgeBeforeClose briefly purges deleted rows, so that a clean shutdown rarely leaves tombstones behind. Release 0.2
// rejects a store that has tombstones.
func (c *committer) purgeBeforeClose() error {
	for started := time.Now(); c.isPurgeDue() && time.Since(started) < c.cfg.closePurge; {
		if _, err := c.commit(nil); err != nil {
			return err
		}
	}
	return nil
}

// purge deletes some of the rows that tombstones cover. It purges at least as many bytes as the batch has changed, so
// that purging keeps up with a continuous write load. room is the number of bytes that the batch may still add to the
// journal.
func (b *batch) purge(room int) error {
	limit := b.bytes + len(b.changed)*rowOverhead
	if b.c.isPurgeDue() {
		limit += purgeBytes
	}
	limit = min(limit, max(room, 1), b.c.cfg.mostPurged)
	all := &view{recent: b.view.recent, frozen: b.view.frozen, index: b.view.index} // a view without tombstones
	for limit > 0 {
		t, ok := b.view.tombstones.from(0, nil)
		if !ok {
			break
		}
		bucket := []byte{t.bucket}
		keys, size, more, err := firstKeys(all.cursor(bucket).until(t.to), t.from, limit)
		if err != nil {
			return err
		}
		for _, k := range keys {
			b.delete(bucket, k)
		}
		if more {
			b.shorten(t, successor(keys[len(keys)-1]))
		} else {
			b.dropTombstone(t)
		}
		b.c.checkpoints.deleted += size
		if t.bucket == bucketOmap[0] {
			b.c.checkpoints.purged += size
		}
		limit -= size + row{key: t.to, value: t.from}.bytes()
	}
	return nil
}
