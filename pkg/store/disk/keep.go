package disk

import (
	"bytes"
	"errors"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// keeper creates, undoes and settles kept writes within one batch; see store.Txn.Keep.
//
// Keeping a write copies no data. The kept write saves each block group before the transaction changes it, and thereby
// becomes another user of the group's blocks, so they are neither overwritten nor freed; see families.isUsed.
type keeper struct {
	b     *batch
	index *keptIndex
	open  *keptWrite      // the kept write of the current transaction, or nil
	saved map[string]bool // omap keys already saved in the current kept write
}

// begin opens the kept write with the given id, and saves the object's record before the transaction changes it.
func (k *keeper) begin(pg osdmap.PGID, id store.KeptWrite) error {
	if slices.ContainsFunc(k.index.of(id.Key), func(w *keptWrite) bool { return w.Compare(id) >= 0 }) {
		if err := k.dropAll(id.Key); err != nil {
			return err
		}
	}
	o, err := k.b.objectInBlocks(id.Key)
	if err != nil {
		return err
	}
	k.open, k.saved = &keptWrite{KeptWrite: id, row: keptKey(id), existed: o.there}, nil
	if o.isIntact() {
		k.open.setRecord(o.record)
		k.open.record.attrs = o.record.copyAttrs()
	}
	k.index.add(pg, k.open)
	return nil
}

// end stores the kept write of the current transaction, if there is one.
func (k *keeper) end() {
	if w := k.open; w != nil {
		o := k.b.objects[w.Key]
		w.exists, w.version = o.there, o.record.info.Version
		k.b.put(w.encode())
		k.open = nil
	}
}

// saves reports whether an object's old content must be saved before it changes. Saving is unnecessary if Undo would
// remove the object or leave it corrupt.
func (k *keeper) saves(o *object) bool {
	return k.open != nil && k.open.record != nil && k.open.Key == o.key
}

// saveGroup must be called before g, the nth group of an object, changes.
func (k *keeper) saveGroup(o *object, n uint32, g *blockGroup) {
	if k.saves(o) && k.open.groups[n] == nil {
		k.open.groups[n] = new(*g)
	}
}

// saveEntry must be called before an omap entry changes. key and value are in their stored form, and value is nil for a
// new entry.
func (k *keeper) saveEntry(o *object, key, value []byte) {
	if !k.saves(o) || k.saved[string(key[len(o.row):])] {
		return
	}
	if k.saved == nil {
		k.saved = make(map[string]bool)
	}
	name := string(key[len(o.row):])
	k.saved[name] = true
	k.open.entries++
	to := rowKey(k.open.row, name)
	k.b.set(bucketRows, to, value)
}

// saveRange must be called before the omap entries with stored keys in [from, to) are deleted.
func (k *keeper) saveRange(o *object, from, to []byte) error {
	if !k.saves(o) {
		return nil
	}
	var entries []row // collected first, because saving an entry would invalidate the cursor
	c := k.b.view.cursor(bucketOmap).until(to)
	for key, value := c.seek(from); key != nil; key, value = c.next() {
		entries = append(entries, row{key: bytes.Clone(key), value: bytes.Clone(value)})
	}
	for _, e := range entries {
		k.saveEntry(o, e.key, e.value)
	}
	return c.err()
}

// drop deletes a kept write, and frees the blocks that nothing else uses.
func (k *keeper) drop(w *keptWrite) error {
	k.index.remove(k.b.owner(w.Key).state.Span.PG, w)
	for _, n := range w.numbers() {
		if err := k.b.families.releaseGroup(w.Key, n, w.groups[n]); err != nil {
			return err
		}
	}
	if w.entries > 0 || w.corrupt {
		return k.b.deleteRange(bucketRows, w.row, after(w.row))
	}
	k.b.delete(bucketRows, w.row)
	return nil
}

// dropAll drops the kept writes of an object.
func (k *keeper) dropAll(object store.Key) error {
	for _, w := range k.index.of(object) {
		if err := k.drop(w); err != nil {
			return err
		}
	}
	return nil
}

// settle drops a PG's kept writes up to and including a version.
func (k *keeper) settle(p *pgState, upTo store.Version) error {
	for {
		kept := k.index.byPG[p.state.Span.PG]
		if len(kept) == 0 || kept[0].Version.Compare(upTo) > 0 {
			return nil
		}
		if err := k.drop(kept[0]); err != nil {
			return err
		}
	}
}

// dropOrphans deletes a span's kept-write rows that are missing from keptIndex because their own key or their PG's key
// is corrupt. The span must have no other kept writes.
func (k *keeper) dropOrphans(span store.Span) error {
	from, to := keptRange(span)
	return k.b.deleteRange(bucketRows, from, to)
}

// undo reverts and drops a PG's kept writes that are newer than a version.
func (k *keeper) undo(p *pgState, after store.Version) error {
	for _, w := range slices.Backward(slices.Clone(k.index.byPG[p.state.Span.PG])) {
		if w.Version.Compare(after) <= 0 {
			break
		}
		if err := k.revert(w); err != nil {
			return err
		}
		if err := k.drop(w); err != nil {
			return err
		}
	}
	return nil
}

// revert returns an object to its state before a kept write, which must be the object's newest.
func (k *keeper) revert(w *keptWrite) error {
	b := k.b
	o, err := b.object(w.Key)
	switch {
	case err != nil:
		return err
	case !w.existed && !w.corrupt:
		return b.applyObject(&store.Op{Kind: store.OpRemove, Key: w.Key}, nil)
	case w.record == nil || o.broken || o.there != w.exists || o.record.info.Version != w.version:
		return b.markCorrupt(o)
	}
	entries, err := w.savedOmap(b.view)
	if errors.Is(err, errSavedOmap) {
		return b.markCorrupt(o)
	} else if err != nil {
		return err
	}
	for _, e := range entries {
		b.put(e)
	}
	if len(entries) > 0 {
		b.changeOmap(o, omapChange{cleared: true}) // discards the cached size
	}
	return b.edit(o, func() error {
		for _, n := range w.numbers() {
			g, err := o.group(b.view, n)
			if err != nil {
				return err
			}
			undone := *g
			*g = *w.groups[n]
			g.dirty = true
			if err := b.families.releaseGroup(o.key, n, &undone); err != nil {
				return err
			}
		}
		o.record = *w.record
		return nil
	})
}
