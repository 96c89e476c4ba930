package disk

import (
	"bytes"
	"slices"

	"zeph/pkg/store"
)

// clone applies a clone or move operation to the object o.
func (b *batch) clone(o *object, op *store.Op) error {
	from, err := b.objectInBlocks(*op.Source)
	if err != nil {
		return err
	}
	if !op.Kind.Makes() {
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
		if from.key.IsTemp() {
			from.record.info.Size, from.dirty = 0, true
		}
		return b.cloneOmap(from, o)
	})
}

// shareBlocks gives the empty object "to" the same blocks as "from". It converts their hashes without reading any
// data, so corrupt blocks stay corrupt. A temporary object gives its blocks up, because only members of one family may
// share them.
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
				if from.key.IsTemp() {
					source.clear(i)
				}
			}
		}
	}
	return nil
}

// cloneOmap copies the next slice of from's omap, or moves it if from is a temporary object; see store.Txn.CloneOmap.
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
	if err := c.err(); err != nil || !from.key.IsTemp() || len(slice) == 0 {
		return err
	}
	last := string(slice[len(slice)-1].key[len(to.row):])
	return b.applyObject(&store.Op{Kind: store.OpDeleteOmap, Key: from.key, To: store.AfterRow(last)}, nil)
}
