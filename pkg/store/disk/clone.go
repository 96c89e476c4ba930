package disk

import (
	"bytes"
	"slices"

	"zeph/pkg/store"
)

// clone applies store.OpClone or store.OpCloneOmap to the object o.
func (b *batch) clone(o *object, op *store.Op) error {
	from, err := b.objectInBlocks(*op.Source)
	if err != nil {
		return err
	}
	if op.Kind == store.OpCloneOmap {
		if !from.isIntact() || !o.isIntact() {
			return nil
		}
		return b.edit(o, func() error { return b.cloneOmap(from, o) })
	}
	if err := b.applyObject(&store.Op{Kind: store.OpRemove, Key: o.key}, nil); err != nil || !from.there {
		return err
	}
	if from.broken {
		return b.markCorrupt(o)
	}
	return b.edit(o, func() error {
		if err := b.shareBlocks(from, o); err != nil {
			return err
		}
		o.record.info, o.record.attrs = from.record.info, slices.Clone(from.record.attrs)
		o.record.info.OmapRows, o.record.info.OmapBytes = 0, 0
		return b.cloneOmap(from, o)
	})
}

// shareBlocks gives the empty object "to" the same blocks as "from". It converts their hashes without reading any
// data, so corrupt blocks stay corrupt.
func (b *batch) shareBlocks(from, to *object) error {
	for n := uint32(0); uint64(n)*groupBytes < from.record.info.Size; n++ {
		source, err := from.group(b.view, n)
		if err != nil {
			return err
		}
		g, err := to.group(b.view, n)
		if err != nil {
			return err
		}
		for i, at := range source.at[:source.n] {
			if at != 0 {
				block := uint64(n)*groupBlocks + uint64(i)
				b.keeper.saveGroup(to, n, g)
				g.set(i, at, source.sum[i]^positionHash(from.seed, block)^positionHash(to.seed, block))
			}
		}
	}
	return nil
}

// cloneOmap copies the next slice of from's omap; see store.Txn.CloneOmap.
func (b *batch) cloneOmap(from, to *object) error {
	if from.record.info.OmapRows == 0 {
		return nil
	}
	start := from.row
	if to.record.info.OmapRows > 0 {
		c := b.view.cursor(bucketOmap)
		if last, _ := c.seekBefore(after(to.row)); bytes.HasPrefix(last, to.row) {
			start = rowKey(from.row, store.AfterRow(string(last[len(to.row):])))
		} else if err := c.err(); err != nil {
			return err
		}
	}
	var slice []row // collected first, because storing an entry would invalidate the cursor
	page, c := store.NewPage(0), b.view.cursor(bucketOmap).until(after(from.row))
	for k, value := c.seek(start); k != nil && !page.Full(); k, value = c.next() {
		key := slices.Concat(to.row, k[len(from.row):])
		payload, err := unsealed(bucketOmap, k, value)
		if err != nil {
			payload = make([]byte, max(0, len(value)-sealBytes))
		}
		copied := sealed(bucketOmap, key, payload)
		if err != nil {
			breakSeal(copied)
		}
		slice = append(slice, row{bucketOmap[0], key, copied})
		page.Add(len(k) - len(from.row) + len(payload))
	}
	for _, r := range slice {
		b.keeper.saveEntry(to, r.key, nil)
		b.changeOmap(to, omapChange{bytes: to.entryBytes(1, len(r.key)+len(r.value))})
		b.put(r)
	}
	to.record.info.OmapRows += uint64(len(slice))
	return c.err()
}
