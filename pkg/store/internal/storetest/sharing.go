package storetest

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// modelKept is a kept write of the model: a full copy of the object's earlier state.
type modelKept struct {
	store.KeptWrite
	pg      osdmap.PGID
	before  modelObject
	existed bool
}

// keep saves the object that a transaction changes if the transaction contains Keep. It reports whether it saved the
// object.
func (m *model) keep(t *store.Txn) bool {
	at := slices.IndexFunc(t.Ops, func(op store.Op) bool { return op.Kind == store.OpKeep })
	first := slices.IndexFunc(t.Ops, func(op store.Op) bool { return op.Kind.OnObject() })
	if at < 0 || first < 0 {
		return false
	}
	w := modelKept{KeptWrite: store.KeptWrite{Version: t.Ops[at].Version, Key: t.Ops[first].Key}, pg: t.Ops[at].PG}
	w.before, w.existed = m.objects[w.Key]
	if slices.ContainsFunc(m.kept, func(old modelKept) bool { return old.Key == w.Key && old.Compare(w.KeptWrite) >= 0 }) {
		m.forget(w.Key)
	}
	m.kept = append(m.kept, w)
	slices.SortFunc(m.kept, func(a, b modelKept) int { return a.Compare(b.KeptWrite) })
	return true
}

func (m *model) forget(k store.Key) {
	m.kept = slices.DeleteFunc(m.kept, func(w modelKept) bool { return w.Key == k })
}

func (m *model) settle(pg osdmap.PGID, upTo store.Version) {
	m.kept = slices.DeleteFunc(m.kept, func(w modelKept) bool { return w.pg == pg && w.Version.Compare(upTo) <= 0 })
}

func (m *model) undo(pg osdmap.PGID, after store.Version) {
	isUndone := func(w modelKept) bool { return w.pg == pg && w.Version.Compare(after) > 0 }
	for _, w := range slices.Backward(m.kept) {
		if isUndone(w) {
			m.set(w.Key, w.before, w.existed)
		}
	}
	m.kept = slices.DeleteFunc(m.kept, isUndone)
}

func (m *model) set(k store.Key, o modelObject, exists bool) {
	m.objects[k] = o
	if !exists {
		delete(m.objects, k)
	}
}

// clone applies OpClone or OpCloneOmap. The model's omaps always fit into one slice.
func (m *model) clone(op store.Op) {
	from, exists := m.objects[*op.Source]
	if op.Kind == store.OpClone {
		m.set(op.Key, from, exists)
	} else if to, there := m.objects[op.Key]; there {
		start := ""
		for key := range to.omap {
			start = max(start, store.AfterRow(key))
		}
		m.objects[op.Key] = to.apply(store.Op{Kind: store.OpSetOmap, Rows: rowsOf(from.omap, start, "")})
	}
}

// sharingTxn returns a random transaction on a few objects and their clones, so that they share many blocks.
func (w *walk) sharingTxn() *store.Txn {
	t, hash := new(store.Txn), uint32(w.below(2))
	pg := osdmap.PGID{Pool: 1, Seed: hash}
	head := store.Key{Pool: 1, Hash: hash, Name: []string{"a", "a", "a\x00"}[w.below(3)]}
	member := func(i int) store.Key { return []store.Key{head, cloneOf(head, 1), cloneOf(head, 255)}[i%3] }
	w.seq++
	recent := version(1, max(0, w.seq-1-w.below(12)))
	if w.chance(60) {
		t.RemovePG(pg, uint32(1+w.below(6)))
		return t
	}
	t.MakePG(pg, pools[1])
	i := w.below(3) * w.below(2)
	k := member(i)
	switch {
	case w.chance(8):
		t.Undo(pg, recent)
		if w.chance(2) {
			return t
		}
	case w.chance(25): // use an old version, which may not be newer than the existing kept writes
		t.Keep(pg, version(1, max(1, w.seq-5)))
	case !w.chance(6):
		t.Keep(pg, version(1, w.seq))
		if w.chance(4) {
			t.Settle(pg, recent)
		}
	}
	for range 1 + w.below(4) {
		off, n := w.extent()
		switch w.below(12) {
		case 0, 1:
			t.Clone(member(i+1+w.below(2)), k)
		case 2:
			t.CloneOmap(member(i+1+w.below(2)), k)
		case 3:
			t.Xor(k, uint64(off), w.bytes(n%20_000))
		case 4:
			t.SetShardVersion(k, version(1, w.seq), 0, uint8(w.below(4)))
		case 5, 6: // copy another member as recovery does
			t.Remove(k)
			t.WriteFull(k, w.model.objects[member(i+1+w.below(2))].data)
			t.Deduplicate(k)
		default:
			w.objectOp(t, k)
		}
	}
	return t
}

func (w *walk) compareKept(pg osdmap.PGID) {
	var want []store.KeptWrite
	for _, k := range w.model.kept {
		if k.pg == pg {
			want = append(want, k.KeptWrite)
		}
	}
	w.wantKept(pg, want...)
}
