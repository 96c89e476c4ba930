package storetest

import (
	"fmt"

	"zeph/pkg/store"
)

// cloneOf returns the key of the clone of k that preserves version 1'seq.
func cloneOf(k store.Key, seq int) store.Key {
	k.Clone = version(1, seq)
	return k
}

// testCloneOverwritten checks that a small write does not change a shared block in place (hazard H105).
func testCloneOverwritten(f *fixture) {
	f.withPool()
	k, data := key("a"), pattern(1, 300_000)
	f.do(func(t *store.Txn) { t.WriteFull(k, data) })
	f.do(func(t *store.Txn) { t.Clone(k, cloneOf(k, 1)) })
	changed := pattern(1, 300_000)
	for _, off := range []int{10, 200_000} {
		f.do(func(t *store.Txn) { t.Write(k, uint64(off), []byte("new")) })
		copy(changed[off:], "new")
		f.Reopen(f.T)
	}
	f.wantData(cloneOf(k, 1), data)
	f.wantData(k, changed)
	if got, want := f.pg(pgOne).Stats, (store.PGStats{Objects: 2, Bytes: 600_000, Clones: 1, CloneBytes: 300_000}); got != want {
		f.Errorf("statistics %+v, want %+v", got, want)
	}
	f.fsck()
}

// testCloneRemoved checks that removing an object or a clone does not free the blocks that another clone uses (hazard
// H105).
func testCloneRemoved(f *fixture) {
	f.withPool()
	k, data := key("a"), pattern(1, 300_000)
	f.do(func(t *store.Txn) {
		t.WriteFull(k, data)
		t.Clone(k, cloneOf(k, 1))
		t.Clone(k, cloneOf(k, 2))
	})
	f.do(func(t *store.Txn) { t.Remove(k) })
	f.do(func(t *store.Txn) { t.Remove(cloneOf(k, 2)) })
	for range 6 { // write more than the store's capacity, so that any freed block is reused
		f.churn()
	}
	f.wantData(cloneOf(k, 1), data)
	f.fsck()
}

// testCloneSlices clones an omap in several slices, limited first by the byte limit and then by the entry limit.
func testCloneSlices(f *fixture) {
	f.withPool()
	k, clone := key("a"), cloneOf(key("a"), 1)
	var rows []store.Row
	for i := range 1100 {
		rows = append(rows, store.Row{Key: fmt.Sprintf("%04d", i), Value: pattern(uint64(i), 10)})
		if i < 16 {
			rows[i].Value = pattern(uint64(i), store.MaxRowValue)
		}
	}
	f.do(func(t *store.Txn) {
		t.SetOmap(k, rows...)
		t.Clone(k, clone)
	})
	for _, want := range []int{16, 1016, 1100, 1100} {
		if got := f.omap(clone, "", "", 0); !sameRows(got, rows[:want]) || f.pg(pgOne).Stats.OmapRows != uint64(1100+want) {
			f.Fatalf("%d entries, want %d; statistics %+v", len(got), want, f.pg(pgOne).Stats)
		}
		f.do(func(t *store.Txn) { t.CloneOmap(k, clone) })
	}
	f.fsck()
}

func testCloneRejected(f *fixture) {
	f.withPool()
	k, own := key("a"), store.Key{Name: "own"}
	for _, pair := range [][2]store.Key{{k, k}, {k, cloneOf(key("b"), 1)}, {own, cloneOf(own, 1)}} {
		f.wantError(f.submit(func(t *store.Txn) { t.Clone(pair[0], pair[1]) }), store.ErrInvalid)
	}
	f.wantError(f.submit(func(t *store.Txn) {
		for i := range store.MaxTxnClones + 1 {
			t.Clone(k, cloneOf(k, i+1))
		}
	}), store.ErrTooBig)
}

// testCloneFull checks that a full store can clone and remove an object, and that removing the clone frees the space.
func testCloneFull(f *fixture) {
	f.withPool()
	k, clone, data := key("a"), cloneOf(key("a"), 1), pattern(1, 2<<20)
	f.do(func(t *store.Txn) {
		t.WriteFull(k, data)
		t.SetOmap(k, store.Row{Key: "k"})
	})
	f.fill()
	before := f.Store.Stats().Used
	f.do(func(t *store.Txn) {
		t.Clone(k, clone)
		t.CloneOmap(k, clone)
		t.SetVersion(clone, version(2, 1), 0)
	})
	if used := f.Store.Stats().Used; used > before+1<<20 {
		f.Errorf("usage grew from %d to %d bytes", before, used)
	}
	f.do(func(t *store.Txn) { t.Remove(k) })
	f.wantData(clone, data)
	grow := func(t *store.Txn) { t.WriteFull(key("b"), pattern(2, 1<<20)) }
	f.wantError(f.submit(grow), store.ErrFull)
	f.do(func(t *store.Txn) { t.Remove(clone) })
	f.do(grow)
	f.fsck()
}

// testCloneCorrupt checks that cloning never makes corrupt content look intact.
func testCloneCorrupt(f *fixture) {
	f.withPool()
	k := key("a")
	f.do(func(t *store.Txn) {
		t.WriteFull(k, pattern(1, 5000))
		t.SetOmap(k, store.Row{Key: "k", Value: []byte("value")})
		t.Clone(k, cloneOf(k, 1))
	})
	f.damage(Target{Part: store.PartData, Key: k, Off: 1})
	f.damage(Target{Part: store.PartOmap, Key: k, Row: "k"})
	f.do(func(t *store.Txn) { t.Clone(k, cloneOf(k, 2)) })
	for seq := 1; seq <= 2; seq++ {
		_, _, err := f.Store.Read(nil, cloneOf(k, seq), 0, 1)
		f.wantCorrupt(err, store.PartData)
	}
	_, _, err := f.Store.Omap(cloneOf(k, 2), "", "", 0)
	f.wantCorrupt(err, store.PartOmap)

	f.damage(Target{Part: store.PartObject, Key: k})
	f.do(func(t *store.Txn) { t.Clone(k, cloneOf(k, 3)) })
	_, err = f.Store.Stat(cloneOf(k, 3))
	f.wantCorrupt(err, store.PartObject)
}

// testMove replaces an object that has a clone with its temporary object, whose omap takes three slices.
func testMove(f *fixture) {
	f.withPool()
	k, temp, old, data := key("a"), key("a").Temp(), pattern(1, 300_000), pattern(2, 1_200_000)
	var rows []store.Row
	for i := range 2100 {
		rows = append(rows, store.Row{Key: fmt.Sprintf("%04d", i), Value: pattern(uint64(i), 10)})
	}
	f.do(func(t *store.Txn) {
		t.WriteFull(k, old)
		t.SetOmap(k, store.Row{Key: "old"})
		t.Clone(k, cloneOf(k, 1))
		t.SetAttr(temp, "name", []byte("value"))
		t.Write(temp, 0, data[:1_000_000])
		t.SetOmap(temp, rows...)
	})
	f.wantData(k, old)
	from, to := f.pg(pgOne).Span.TempBounds()
	if items := f.list(from, to, 0); len(items) != 1 || items[0].Key != temp || f.pg(pgOne).Stats.Objects != 2 {
		f.Fatalf("temporary objects %v, statistics %+v", items, f.pg(pgOne).Stats)
	}
	f.do(func(t *store.Txn) {
		t.Write(temp, 1_000_000, data[1_000_000:])
		t.Move(k)
	})
	for _, want := range []int{1000, 2000, 2100, 2100} {
		f.Reopen(f.T)
		if got, left := f.omap(k, "", "", 0), f.omap(temp, "", "", 0); !sameRows(got, rows[:want]) ||
			!sameRows(left, rows[want:]) {
			f.Fatalf("%d entries moved and %d left, want %d moved", len(got), len(left), want)
		}
		f.fsck()
		f.do(func(t *store.Txn) { t.MoveOmap(k) })
	}
	f.wantData(temp, nil)
	f.do(func(t *store.Txn) { t.Remove(temp) })
	for range 6 { // write more than the store's capacity, so that any freed block is reused
		f.churn()
	}
	f.wantData(k, data)
	f.wantData(cloneOf(k, 1), old)
	f.wantAttrs(k, store.Attr{Name: "name", Value: []byte("value")})
	f.fsck()
}

// testMoveUndone checks that a kept write preserves the object that a move replaces.
func testMoveUndone(f *fixture) {
	f.withPool()
	k, old := key("a"), pattern(1, 300_000)
	f.keep(1, k, func(t *store.Txn) {
		t.WriteFull(k, old)
		t.SetOmap(k, store.Row{Key: "old"})
	})
	f.do(func(t *store.Txn) {
		t.WriteFull(k.Temp(), pattern(2, 1_200_000))
		t.SetOmap(k.Temp(), store.Row{Key: "new"})
	})
	f.keep(2, k, func(t *store.Txn) {
		t.Move(k)
		t.Remove(k.Temp())
	})
	f.wantData(k, pattern(2, 1_200_000))
	f.Reopen(f.T)
	f.do(func(t *store.Txn) { t.Undo(pgOne, version(1, 1)) })
	f.wantData(k, old)
	if got := f.omap(k, "", "", 0); len(got) != 1 || got[0].Key != "old" {
		f.Errorf("omap %v", got)
	}
	f.fsck()
}
