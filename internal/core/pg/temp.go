package pg

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// An object that arrives in several parts is assembled in a temporary object, which replaces the stored one only once
// the last part is there. If the source fails in between, the replica still has its old copy (10.9).

// omapSize is the number of entries in an omap, and the total length of their keys and values.
type omapSize struct{ entries, bytes uint64 }

// add counts some more entries.
func (s *omapSize) add(rows []wire.Pair) {
	for _, row := range rows {
		s.entries++
		s.bytes += uint64(len(row.Name) + len(row.Value))
	}
}

// extraSlices returns an upper bound on the omap's slices after the first; see store.Txn.Clone.
func (s omapSize) extraSlices() uint64 { return s.entries/store.MaxPage + s.bytes/store.MaxPageBytes }

// measureOmap returns the size of an object's omap. It does I/O, so it runs outside the state machine.
func measureOmap(r store.Reader, k store.Key, info store.Info) (size omapSize, err error) {
	if size.entries = info.OmapRows; size.entries > 0 {
		size.bytes, err = r.OmapBytes(k)
	}
	return size, err
}

// beingMoved is the modification time that an object has, along with version 0, until its whole omap has been moved.
const beingMoved osdmap.UnixMilli = 1

// expects reports whether the replica has the parts that precede p.
func (c *localReplica) expects(k store.Key, p *wire.PGPush) bool {
	return p.Part == 0 || c.temps[k] != nil
}

// addPart returns a transaction that stores a part of an object, for the caller to submit immediately. The last part
// replaces the object. If its omap is large, addPart itself submits the transactions that precede the returned one.
func (c *localReplica) addPart(k store.Key, p *wire.PGPush, bulk []byte) *store.Txn {
	t := c.cfg.Txns.get()
	if p.Last {
		c.backend.keep(t, p.Version, wire.PGVersion{}) // the write may still be undone (23.19)
	}
	if p.Part == 0 && p.Last {
		c.dropTemp(k)
		addPart(t, k, p, bulk, c.info.Shard)
		c.addDeduplication(t, k)
		return t
	}
	if p.Part == 0 {
		if c.temps == nil {
			c.temps = map[store.Key]*omapSize{}
		}
		c.temps[k] = new(omapSize)
	}
	addPart(t, k.Temp(), p, bulk, c.info.Shard)
	omap := c.temps[k]
	omap.add(p.Rows)
	if !p.Last {
		return t
	}
	delete(c.temps, k)
	t.Move(k)
	c.addDeduplication(t, k)
	t.SetVersion(k, store.Version{}, beingMoved)
	t.WriteFull(k.Temp(), wire.AppendBody(nil, new(objectOf(k)))) // tells readTemps which move a crash has interrupted
	info := store.Info{Version: store.Version(p.Version), Modified: p.Modified, Shard: c.info.Shard}
	return c.finishMove(t, k, *omap, info)
}

// finishMove moves the rest of a temporary object's omap, and then gives the object its version. It continues t, and
// returns the last transaction, which it does not submit.
func (c *localReplica) finishMove(t *store.Txn, k store.Key, omap omapSize, info store.Info) *store.Txn {
	t = c.addSlices(t, omap, func(t *store.Txn) { t.MoveOmap(k) })
	t.SetShardVersion(k, info.Version, info.Modified, info.Shard)
	t.Remove(k.Temp())
	return t
}

// addSlices calls add for each slice of an omap after the first. It submits t and further transactions as they fill up,
// and returns the last one. They are all submitted in one step, so only a crash can separate them.
func (c *localReplica) addSlices(t *store.Txn, omap omapSize, add func(*store.Txn)) *store.Txn {
	for i := range omap.extraSlices() {
		if (i+1)%store.MaxTxnClones == 0 {
			c.host.submit(t, nil)
			t = c.cfg.Txns.get()
		}
		add(t)
	}
	return t
}

// dropTemp removes the temporary object of an abandoned transfer, if there is one.
func (c *localReplica) dropTemp(k store.Key) {
	if c.temps[k] != nil {
		delete(c.temps, k)
		t := c.cfg.Txns.get()
		t.Remove(k.Temp())
		c.host.submit(t, nil)
	}
}

// dropTemps removes all temporary objects, because no transfer outlives its interval.
func (c *localReplica) dropTemps() {
	for _, k := range sortedKeys(c.temps) {
		c.dropTemp(k)
	}
}

// leftoverTemp is a temporary object that an earlier incarnation has left behind.
type leftoverTemp struct {
	store.Item
	object store.Key // the object to which it was being moved; zero if it is of no use
	omap   omapSize
}

// readTemps returns the temporary objects of a span. It does I/O, so it runs outside the state machine.
func readTemps(r store.Reader, span store.Span) []leftoverTemp {
	from, to := span.TempBounds()
	items, _ := listAll(r, from, to).([]store.Item) // without them, recovery copies the objects again
	temps := make([]leftoverTemp, len(items))
	for i, it := range items {
		temps[i].Item = it
		var o wire.PGObject
		if it.Info.Version == (store.Version{}) {
			continue
		}
		if label, _, err := r.Read(nil, it.Key, 0, it.Info.Size); err != nil || wire.ParseBody(label, &o, false) != nil {
			continue
		}
		// An older release may have run in between, and replaced the object.
		k := keyIn(span.PG.Pool, o)
		if info, err := r.Stat(k); err != nil || info.Version != (store.Version{}) || info.Modified != beingMoved {
			continue
		}
		if omap, err := measureOmap(r, it.Key, it.Info); err == nil {
			temps[i].object, temps[i].omap = k, omap
		}
	}
	return temps
}

// clearTemps finishes the moves that a crash has interrupted, because their old copies are gone, and removes all other
// temporary objects. It must precede every other transaction of the replica.
func (c *localReplica) clearTemps(temps []leftoverTemp) {
	for _, temp := range temps {
		t := c.cfg.Txns.get()
		if k := temp.object; k == (store.Key{}) {
			t.Remove(temp.Key)
		} else {
			c.host.sometimes("pg finishes moving an object after a crash")
			t.MoveOmap(k)
			t = c.finishMove(t, k, temp.omap, temp.Info)
		}
		c.host.submit(t, nil)
	}
}
