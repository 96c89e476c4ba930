package index

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/pkg/client"
)

// These batch limits keep each request and reply within what the OSDs accept: 1024 steps and 16 MiB.
const (
	maxBatch      = 500     // maximum number of changes
	maxBatchRows  = 900     // maximum number of rows written
	maxBatchBytes = 8 << 20 // maximum total size of the rows written
	maxRanges     = 200     // maximum number of rows read per request
)

// batch is a group of changes that are written to one shard in a single request.
type batch struct {
	shard   *shard
	changes []*change
	rest    []*change // changes that did not fit

	version client.Version                // shard version at which the next four fields were fetched; zero if unknown
	read    map[string]client.Row         // maps an omap key to the first row after it; Key is empty if there is none
	mark    string                        // the shard's removal marker (see attrMark); empty if no removal is in progress
	writers map[string][]byte             // shard attributes that record each Index's last write
	stamp   struct{ stored, next string } // see attrStamp

	many    bool                         // the shard is at its row limit and has rejected a write
	full    bool                         // the cluster or the shard accepts only removals, so changes that set rows fail
	unread  map[string]bool              // omap keys for which the next row must still be fetched into the read map
	writes  map[string]map[string][]byte // rows to write, by S3 key and then omap key; nil removes the row
	rows    int                          // number of rows in writes
	bytes   int                          // total size of the rows in writes
	payload int64                        // net change to the shard's payload total from the pending writes
}

// run calls each change's function and writes the results. It returns an error if the results could not be written.
func (b *batch) run(ctx context.Context) error {
	for conflicts := 0; ; conflicts++ {
		if err := b.prepare(ctx); err != nil {
			return err
		}
		if len(b.writes) == 0 {
			return nil
		}
		if done, err := b.write(ctx); done {
			return err
		}
		b.version = client.Version{}
		if conflicts > 2 { // back off with jitter, because contention from other gateways is heavy
			time.Sleep(rand.N(time.Millisecond << min(conflicts, 6)))
		}
	}
}

// prepare calls the changes' functions repeatedly, until all the rows that they need have been read.
func (b *batch) prepare(ctx context.Context) error {
	for {
		b.full = b.many || b.shard.x.pool.IsFull()
		b.unread, b.writes, b.rows, b.bytes, b.payload = map[string]bool{}, map[string]map[string][]byte{}, 0, 0, 0
		for i, c := range b.changes {
			if !b.call(c) {
				b.rest = append(slices.Clone(b.changes[i:]), b.rest...)
				b.changes = b.changes[:i]
				break
			}
		}
		if len(b.unread) == 0 && (len(b.writes) == 0 || b.version != client.Version{}) {
			return nil
		}
		if err := b.fetch(ctx); err != nil {
			return err
		}
	}
}

// call runs a change's function, unless its caller has given up, and adds its writes to the batch. It returns false if
// they do not fit.
func (b *batch) call(c *change) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.left {
		return true
	}
	r := &Rows{batch: b, key: c.key, earlier: b.writes[c.key], mine: map[string][]byte{}}
	c.err = c.f(r)
	c.open = r.unread || r.borrowed
	if r.unread || c.err != nil || len(r.mine) == 0 {
		return true
	}
	size := 0
	for k, v := range r.mine {
		if v != nil && b.full {
			// Fail this change now. Otherwise the whole batch would block waiting for space, delaying the removals in
			// it.
			c.err = client.ErrFull
			return true
		}
		size += len(k) + len(v)
	}
	if b.rows > 0 && (b.rows+len(r.mine) > maxBatchRows || b.bytes+size > maxBatchBytes) {
		return false
	}
	b.rows += len(r.mine)
	b.bytes += size
	b.payload += r.payload
	if r.earlier == nil {
		b.writes[c.key] = r.mine
	} else {
		maps.Copy(r.earlier, r.mine)
	}
	return true
}

// fetch reads the rows that changes need. If the shard's version has changed, it discards the rows read earlier.
func (b *batch) fetch(ctx context.Context) error {
	after := slices.Sorted(maps.Keys(b.unread))
	for {
		n := min(len(after), maxRanges)
		var ranges []client.OmapRange
		for _, k := range after[:n] {
			ranges = append(ranges, client.OmapRange{After: k, Limit: 1})
		}
		now, err := b.shard.state(ctx, ranges...)
		if err != nil {
			return err
		}
		if now.Version != b.version || b.read == nil {
			b.version, b.read = now.Version, map[string]client.Row{}
			b.stamp.stored = string(now.Xattrs[attrStamp])
			b.stamp.next = b.stamp.stored
		}
		b.setAttrs(now.Xattrs)
		for i, k := range after[:n] {
			row := client.Row{}
			if rows := now.Omap[i].Rows; len(rows) > 0 {
				// Copy into a non-nil slice even if the value is empty, because nil means that the row does not exist.
				row = client.Row{Key: rows[0].Key, Value: append([]byte{}, rows[0].Value...)}
			}
			b.read[k] = row
		}
		if after = after[n:]; len(after) == 0 {
			break
		}
	}
	if b.mark == "" {
		return nil
	}
	return b.shard.callOff(ctx, b.mark)
}

// setAttrs updates the batch's fields from the shard's xattrs.
func (b *batch) setAttrs(attrs map[string][]byte) {
	b.mark, b.writers = string(attrs[attrMark]), map[string][]byte{}
	payload, _ := strconv.ParseInt(string(attrs[attrPayload]), 10, 64) // 0 if the xattr is missing
	b.shard.payload.Store(payload)
	for name, value := range attrs {
		if strings.HasPrefix(name, attrWriter) {
			b.writers[name] = value
		}
	}
}

// An Index records the time and sequence number of its last write in an xattr of the shard, so that it can tell whether
// a write that got no reply was applied. Once a shard has maxWriters such xattrs from other writers, each write removes
// the oldest of them.
const (
	attrWriter = "s3.writer."
	maxWriters = 16
)

// note returns the xattr value that identifies the next write.
func (s *shard) note() []byte {
	s.writes++
	return fmt.Appendf(nil, "%d %d", time.Now().Unix(), s.writes)
}

// write writes the results of the changes. It returns false if another process changed the shard, in which case nothing
// was written.
func (b *batch) write(ctx context.Context) (done bool, err error) {
	s := b.shard
	note := s.note()
	w := new(client.Write).IsVersion(b.version)
	if !b.full {
		w.SetXattr(s.x.writer, note)
		b.setPayload(w)
		if b.stamp.next != b.stamp.stored {
			w.SetXattr(attrStamp, []byte(b.stamp.next))
		}
	}
	if b.mark != "" {
		w.RemoveXattr(attrMark)
	}
	delete(b.writers, s.x.writer)
	if len(b.writers) >= maxWriters {
		w.RemoveXattr(slices.MinFunc(slices.Collect(maps.Keys(b.writers)), func(x, y string) int {
			return strings.Compare(string(b.writers[x]), string(b.writers[y]))
		}))
	}
	for _, key := range slices.Sorted(maps.Keys(b.writes)) {
		for k, value := range b.writes[key] {
			if value == nil {
				w.RemoveOmap(k)
			} else {
				w.SetOmap(k, value)
			}
		}
	}
	s.version, err = s.x.pool.Apply(ctx, s.name, w)
	switch {
	case errors.Is(err, client.ErrTooLarge) && !b.full:
		b.many = true // retry with only the removals, which can still succeed
		return false, nil
	case errors.Is(err, client.ErrUnknown) && !b.full:
		return b.resolve(ctx, string(note), err)
	case isConflict(err):
		return false, nil
	}
	return true, err
}

// isConflict reports whether a write was rejected because its precondition failed.
func isConflict(err error) bool {
	return !errors.Is(err, client.ErrUnknown) &&
		(errors.Is(err, client.ErrMismatch) || errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrExists))
}

// resolveTries is how many attempts resolve makes.
const resolveTries = 3

// resolve determines whether a write that got no reply was applied. It returns the same results as write, or the
// write's error if the outcome cannot be determined.
func (b *batch) resolve(ctx context.Context, note string, unknown error) (done bool, err error) {
	s := b.shard
	for range resolveTries {
		now, err := s.state(ctx)
		if err != nil {
			break
		}
		last, noted := now.Xattrs[s.x.writer]
		switch {
		case string(last) == note:
			s.version = now.Version
			return true, nil
		case now.Version != b.version && (noted || len(now.Xattrs) < maxWriters):
			return false, nil // the write was not applied, and its version check can no longer succeed
		case now.Version != b.version:
			return true, unknown // another process may have evicted our xattr, so the outcome is unknown
		}
		// The write may still be applied, so fence it off by changing the shard's version with another write.
		_, err = s.x.pool.Apply(ctx, s.name, new(client.Write).IsVersion(b.version).SetXattr(s.x.writer, s.note()))
		if err == nil {
			return false, nil
		}
	}
	return true, unknown
}
