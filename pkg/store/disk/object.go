package disk

import (
	"bytes"
	"maps"
	"slices"

	"zeph/pkg/store"
)

// object is an object's stored state with a batch's changes applied.
type object struct {
	key     store.Key
	row     []byte // the key in its stored form
	seed    uint64 // seed for its block hashes
	there   bool
	broken  bool   // its row is corrupt or lost, so its content is unknown
	lost    bool   // its row was not found, but a neighboring row has a corrupt key and may be this object's row
	dirty   bool   // its row must be written
	seal    uint64 // hash of its stored row; 0 if it has none
	longest uint64 // largest size of the object during this batch; no block groups are stored past this offset
	record  record
	groups  map[uint32]*blockGroup // groups that were read or changed, except for the first
	memory  attrMemory             // backs record.attrs

	position int // index in batch.loaded
}

// reset empties an object for reuse.
func (o *object) reset() { *o = object{memory: attrMemory{names: o.memory.names}} }

// setKey sets the key of an empty object. It reuses the memory of o.row, if there is any.
func (o *object) setKey(k store.Key) {
	o.key, o.row = k, appendObject(slices.Grow(o.row[:0], keyLength(k)), k)
	o.seed = objectSeed(o.row)
}

// isIntact reports whether the object exists and its record can be read.
func (o *object) isIntact() bool { return o.there && !o.broken }

// loadObject reads the row of an object.
func loadObject(v *view, k store.Key) (*object, error) {
	o := new(object)
	return o, o.load(v, k)
}

// load reads the row of an object into o, which must be empty.
func (o *object) load(v *view, k store.Key) error {
	o.setKey(k)
	value, lost, err := v.object(o.row)
	if err != nil {
		return err
	}
	if value == nil {
		o.there, o.broken, o.lost = lost, lost, lost
		return nil
	}
	o.there, o.seal = true, sealOf(value)
	version, payload, err := unsealedAs(bucketObjects, o.row, value)
	if err == nil {
		err = o.record.decode(version, payload, &o.memory)
	}
	o.broken = err != nil
	o.longest = o.record.info.Size
	return nil
}

// object returns the value of an object's row, or nil. lost is set if the row is missing but may once have existed. A
// row whose key is corrupt keeps its position in the index, so a corrupt neighbor of the requested key could be the
// requested row itself. "Not found" is therefore certain only if both neighboring rows are intact.
func (v *view) object(key []byte) (value []byte, lost bool, err error) {
	if r, changed := v.changed(bucketObjects, key); changed {
		return r.value, false, nil
	}
	s := indexSource{index: v.index, bucket: bucketObjects, cursor: v.objects}
	if s.cursor == nil {
		s = v.index.source(bucketObjects)
		defer s.cursor.Free()
	}
	if s.find(key) {
		return bytes.Clone(s.value), false, nil
	}
	if !s.sawUnknown {
		return nil, false, s.err()
	}
	isStrange := func() bool {
		if s.key == nil || keyIsIntact(s.key, s.value) {
			return false
		}
		_, changed := v.changed(bucketObjects, s.key)
		return !changed
	}
	lost = isStrange()
	s.move(true)
	return nil, lost || isStrange(), s.err()
}

// group returns the object's nth block group. If its row is corrupt, all of its blocks count as corrupt.
func (o *object) group(v *view, n uint32) (*blockGroup, error) {
	if n == 0 {
		return &o.record.blocks, nil
	}
	if g, ok := o.groups[n]; ok {
		return g, nil
	}
	g := new(blockGroup)
	if uint64(n)*groupBytes < max(o.longest, o.record.info.Size) {
		if err := o.readGroup(v, n, g); err != nil {
			return nil, err
		}
	}
	if o.groups == nil {
		o.groups = make(map[uint32]*blockGroup)
	}
	o.groups[n] = g
	return g, nil
}

// readGroup reads the row of the object's nth block group into g, which must be empty.
func (o *object) readGroup(v *view, n uint32, g *blockGroup) error {
	key := numberedKey(o.row, n)
	value, verified, err := v.lookup(bucketBlocks, key)
	if err != nil {
		return err
	}
	if value == nil {
		proven, err := o.provenStrays(v, n)
		if len(proven) > 0 {
			g.lose()
		}
		return err
	}
	if payload, err := payloadOf(bucketBlocks, key, value, verified); err != nil || g.decode(payload) != nil {
		g.lose()
	}
	return nil
}

// lostBlock is a sentinel address, past the end of any file, for a block whose real address was lost. Reads of such a
// block fail until it is overwritten.
const lostBlock = 1 << 62

// lose marks all blocks as corrupt, because their addresses are no longer known.
func (g *blockGroup) lose() {
	*g = blockGroup{n: groupBlocks}
	for i := range g.at {
		g.at[i] = lostBlock + uint64(i)
	}
}

// remove deletes all rows of the object, including those that its record does not account for.
func (b *batch) remove(o *object) error {
	if !o.broken {
		if err := b.dropBlocks(o, 0, blocksOf(o.record.info.Size)); err != nil {
			return err
		}
		if err := b.dropStrays(o); err != nil {
			return err
		}
		if err := b.dropChunks(o); err != nil {
			return err
		}
	}
	if o.record.info.OmapRows > 0 {
		if err := b.keeper.saveRange(o, o.row, after(o.row)); err != nil {
			return err
		}
	}
	groups := o.broken || max(o.longest, o.record.info.Size) > groupBytes
	for _, rows := range []struct {
		bucket []byte
		may    bool // the object may have rows in this bucket
	}{
		{bucketBlocks, groups}, {bucketOmap, o.broken || o.record.info.OmapRows > 0}, {bucketData, o.broken}, {bucketSums, o.broken},
	} {
		if !rows.may {
			continue
		}
		if err := b.deleteRange(rows.bucket, o.row, after(o.row)); err != nil {
			return err
		}
	}
	b.c.checkpoints.deleted += row{key: o.row}.bytes()
	for _, a := range o.record.attrs {
		b.c.checkpoints.deleted += len(a.Name) + len(a.Value)
	}
	b.changeOmap(o, omapChange{cleared: true})
	o.there, o.broken, o.lost, o.dirty = false, false, false, true
	o.record, o.groups, o.longest = record{}, nil, 0
	return nil
}

// removeLeftovers precedes the removal of a corrupt record. If its key is corrupt, it removes the rows with the same
// hash that have no record. They would otherwise become part of the next object with the record's original name.
func (b *batch) removeLeftovers(o *object) error {
	value, err := b.view.get(bucketObjects, o.row)
	if err != nil || value == nil || keyIsIntact(o.row, value) {
		return err
	}
	hash := o.row[:keyHead]
	for _, bucket := range [][]byte{bucketBlocks, bucketOmap, bucketData, bucketSums} {
		for from := hash; ; {
			rows, _, _, err := firstKeys(b.view.cursor(bucket).until(after(hash)), from, 1)
			if err != nil {
				return err
			}
			if len(rows) == 0 {
				break
			}
			k, _, keyErr := splitObject(rows[0])
			from = append(rows[0], 0)
			if keyErr != nil {
				continue
			}
			owner, err := b.object(k)
			if err == nil && (owner.lost || !owner.there) {
				owner.there, owner.broken, owner.lost = true, true, true
				err = b.applyObject(&store.Op{Kind: store.OpRemove, Key: k}, nil)
			}
			if err != nil {
				return err
			}
			from = after(owner.row)
		}
	}
	return nil
}

// markCorrupt replaces an object whose content is unknown with a record that fails verification.
func (b *batch) markCorrupt(o *object) error {
	if o.broken {
		return nil
	}
	if err := b.applyObject(&store.Op{Kind: store.OpRemove, Key: o.key}, nil); err != nil {
		return err
	}
	// Count the object as empty in its PG's statistics, as recountFrom would.
	err := b.edit(o, func() error { return nil })
	o.broken = true
	return err
}

// flushObject turns an object's pending changes into rows of the batch.
func (b *batch) flushObject(o *object) {
	before := o.seal
	if !o.there {
		b.delete(bucketObjects, o.row)
		o.seal = 0
	} else {
		if len(o.groups) > 0 { // sorting allocates even if there is nothing to sort
			for _, n := range slices.Sorted(maps.Keys(o.groups)) {
				b.flushGroup(o, n)
			}
		}
		o.record.blocks.dirty = false
		b.scratch = o.record.encode(b.scratch[:0], o.seed)
		value := b.sealedAs(o.record.version(), bucketObjects, o.row, b.scratch)
		if o.broken { // see markCorrupt
			breakSeal(value)
		}
		b.put(row{bucketObjects[0], o.row, value})
		o.seal = sealOf(value)
	}
	if p := b.owner(o.key); p != nil {
		p.seals += o.seal - before
	}
}

func (b *batch) flushGroup(o *object, n uint32) {
	g := o.groups[n]
	if !g.dirty {
		return
	}
	g.dirty = false
	key := numberedKey(o.row, n)
	if g.n == 0 {
		b.delete(bucketBlocks, key)
		return
	}
	b.scratch = g.encode(b.scratch[:0])
	b.set(bucketBlocks, key, b.scratch)
}

// setOmap sets entries in an object's omap and returns how many of them are new.
func (b *batch) setOmap(o *object, rows []store.Row) (added uint64, err error) {
	for _, r := range rows {
		key := rowKey(o.row, r.Key)
		before, err := b.view.get(bucketOmap, key)
		if err != nil {
			return added, err
		}
		if isMarkedStray(before) {
			intact, _, err := b.view.countRows(bucketOmap, o.row)
			if err != nil {
				return added, err
			}
			if intact >= o.record.info.OmapRows+added { // the stray is left over from an omap that was deleted
				before = nil
			}
		}
		b.keeper.saveEntry(o, key, before)
		grown := int64(len(r.Key) + len(r.Value))
		if before == nil {
			added++
		} else {
			grown -= o.entryBytes(1, len(key)+len(before))
		}
		b.changeOmap(o, omapChange{bytes: grown})
		b.set(bucketOmap, key, r.Value)
	}
	return added, nil
}
