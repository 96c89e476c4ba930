package disk

import (
	"os"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

const (
	sampleRows    = 2048 // a sample ends with the object that reaches this number of rows
	sampleEntries = 16   // number of rows that are read from each omap, and from the log
)

// SamplePG implements store.Sampler. It skips corrupt records, and leaves it to scrub to report them.
func (s *Store) SamplePG(id osdmap.PGID) (store.Sample, error) {
	var sm sampler
	err := s.views.lookOnce(func(r *reader) error {
		sm.reader = r
		return sm.addPG(id)
	}, fromCache)
	return sm.sample, err
}

// sampler collects a sample from one snapshot of the store.
type sampler struct {
	*reader
	sample store.Sample
	claims claims
}

func (sm *sampler) addPG(id osdmap.PGID) error {
	pg, err := sm.findPG(id)
	if err != nil {
		return err
	}
	from, to := countedRange(pg.state.Span)
	c := sm.cursor(bucketObjects).until(to)
	var o object
	for row, value := c.seek(from); row != nil && sm.sample.Cost < sampleRows; row, value = c.next() {
		sm.sample.Cost++
		k, _, err := splitObject(row)
		if err != nil {
			continue
		}
		o.reset()
		o.setKey(k)
		version, payload, err := unsealedAs(bucketObjects, row, value)
		if err != nil || o.record.decode(version, payload, &o.memory) != nil {
			continue
		}
		if err := sm.addObject(&o, len(row)+len(value), pg.state.Stats.Clones > 0); err != nil {
			return err
		}
	}
	if err := c.err(); err != nil {
		return err
	}
	_, sm.sample.LogEntry, err = sm.averageRow(bucketLog, pgKey(id))
	return err
}

func (sm *sampler) addObject(o *object, rowLength int, mayShare bool) (err error) {
	info := o.record.info
	space := store.ObjectSpace{Info: info, IsClone: o.key.IsClone(), Index: rowSpace(rowLength)}
	var encoded []byte
	for n := uint32(0); uint64(n)*groupBytes < info.Size; n++ {
		g, err := o.group(sm.view, n)
		if err != nil {
			return err
		}
		if n > 0 {
			sm.sample.Cost++
		}
		if n > 0 && g.n > 0 {
			encoded = g.encode(encoded[:0])
			space.Index += rowSpace(len(numberedKey(o.row, n)) + len(encoded) + sealBytes)
		}
		if mayShare {
			g = sm.claims.first(o.key, n, g)
		}
		for _, at := range g.at[:g.n] {
			if at != 0 {
				space.Data += store.BlockSize
			}
		}
	}
	if o.record.chunks != nil { // a format 1 object has no blocks until it is migrated or copied
		space.Data = blocksOf(info.Size) * store.BlockSize
	}
	if info.OmapRows > 0 {
		space.EntryLength, space.EntrySpace, err = sm.averageRow(bucketOmap, o.row)
	}
	sm.sample.Objects = append(sm.sample.Objects, space)
	return err
}

// averageRow returns the average payload and space of the first rows that belong to owner, an object or PG.
func (sm *sampler) averageRow(bucket, owner []byte) (length, space uint64, err error) {
	c, n := sm.cursor(bucket).until(after(owner)), uint64(0)
	for k, v := c.seek(owner); k != nil && n < sampleEntries; k, v = c.next() {
		length += uint64(max(0, len(k)+len(v)-len(owner)-sealBytes))
		space += rowSpace(len(k) + len(v))
		n++
	}
	sm.sample.Cost += int(n)
	return length / max(1, n), space / max(1, n), c.err()
}

// rowSpace returns the index space that a row takes among others of the same length. Backfill inserts rows in order,
// in which case bbolt fills each page halfway, but with at least two rows.
func rowSpace(length int) uint64 {
	const header = 16 // of a page, and of each row in it
	page, row := os.Getpagesize(), header+length
	rows := max(2, (page/2-header)/row)
	pages := (header + rows*row + page - 1) / page
	return uint64(pages * page / rows)
}
