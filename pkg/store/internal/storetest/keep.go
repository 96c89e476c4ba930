package storetest

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// sharingCases cover shards, kept writes and clones.
var sharingCases = []testCase{
	{"xor", Options{}, testXor},
	{"shard holes", Options{}, testShardHoles},
	{"undo", Options{}, testUndo},
	{"kept blocks", Options{}, testKeptBlocks},
	{"keep rejected", Options{}, testKeepRejected},
	{"kept writes in a split", Options{}, testKeptSplit},
	{"kept writes when full", Options{Size: 8 << 20}, testKeptFull},
	{"corrupt kept write", Options{}, testCorruptKept},
	{"corrupt record with kept writes", Options{}, testKeptOfCorrupt},
	{"clone overwritten", Options{}, testCloneOverwritten},
	{"clone removed", Options{Size: 8 << 20}, testCloneRemoved},
	{"clone in slices", Options{}, testCloneSlices},
	{"clone rejected", Options{}, testCloneRejected},
	{"clone when full", Options{Size: 8 << 20}, testCloneFull},
	{"corrupt clone source", Options{}, testCloneCorrupt},
	{"move", Options{Size: 8 << 20}, testMove},
	{"move undone", Options{}, testMoveUndone},
	{"deduplicate", Options{Size: 16 << 20}, testDeduplicate},
	{"deduplicate corrupt blocks", Options{}, testDeduplicateCorrupt},
	{"deduplicate rejected", Options{}, testDeduplicateRejected},
}

// keep writes to an object in pgOne, marks the object as shard 2, and keeps the write under version 1'seq.
func (f *fixture) keep(seq int, k store.Key, build func(t *store.Txn)) {
	f.Helper()
	f.do(func(t *store.Txn) {
		t.SetShardVersion(k, version(1, seq), 0, 2)
		build(t)
		t.Keep(pgOne, version(1, seq))
	})
}

func (f *fixture) undo(after int) {
	f.Helper()
	f.do(func(t *store.Txn) { t.Undo(pgOne, version(1, after)) })
}

func (f *fixture) wantKept(pg osdmap.PGID, want ...store.KeptWrite) {
	f.Helper()
	if got, err := f.Store.Kept(pg); err != nil || !slices.Equal(got, want) {
		f.Fatalf("kept writes of pg %v: %v, error %v, want %v", pg, got, err, want)
	}
}

func kept(seq int, k store.Key) store.KeptWrite {
	return store.KeptWrite{Version: version(1, seq), Key: k}
}

// churn overwrites whatever blocks the store considers free.
func (f *fixture) churn() {
	f.Helper()
	f.do(func(t *store.Txn) { t.WriteFull(key("churn"), pattern(99, 2<<20)) })
	f.do(func(t *store.Txn) { t.Remove(key("churn")) })
}

// fill writes objects until the store is full.
func (f *fixture) fill() {
	f.Helper()
	var err error
	for n := 0; err == nil && n < 1000; n++ {
		err = f.submit(func(t *store.Txn) { t.Write(key(fmt.Sprint("filler ", n)), 0, pattern(uint64(n), 64<<10)) })
	}
	f.wantError(err, store.ErrFull)
}

func testXor(f *fixture) {
	f.withPool()
	k, want := key("a"), pattern(1, 2*store.BlockSize)
	f.do(func(t *store.Txn) { t.Write(k, 0, pattern(1, 2*store.BlockSize)) })
	delta := pattern(2, 2*store.BlockSize)
	f.do(func(t *store.Txn) { t.Xor(k, 100, delta) })
	want = append(want, make([]byte, 100)...)
	for i, b := range delta {
		want[100+i] ^= b
	}
	f.wantData(k, want)

	f.damage(Target{Part: store.PartData, Key: k, Off: 5})
	f.do(func(t *store.Txn) { t.Xor(k, 0, delta) })
	_, _, err := f.Store.Read(nil, k, 0, 1)
	f.wantCorrupt(err, store.PartData)
}

func testShardHoles(f *fixture) {
	f.withPool()
	k, before := key("a"), f.Store.Stats().Used
	f.keep(1, k, func(t *store.Txn) {
		t.Write(k, 16<<20, []byte("between two holes"))
		t.Truncate(k, 32<<20)
	})
	if used := f.Store.Stats().Used; used > before+1<<20 {
		f.Errorf("usage grew from %d to %d bytes", before, used)
	}
	if info, err := f.Store.Stat(k); err != nil || info != (store.Info{Size: 32 << 20, Version: version(1, 1), Shard: 2}) {
		f.Errorf("stat: %+v, error %v", info, err)
	}
}

// testUndo creates, changes and removes an object, and undoes each write.
func testUndo(f *fixture) {
	f.withPool()
	k, data := key("a"), pattern(1, 300_000)
	f.keep(1, k, func(t *store.Txn) {
		t.WriteFull(k, data)
		t.SetAttr(k, "a", []byte("old"))
		t.SetOmap(k, store.Row{Key: "k", Value: []byte("old")})
	})
	first := f.pg(pgOne).Stats
	f.keep(2, k, func(t *store.Txn) {
		t.Write(k, 10, []byte("small"))
		t.Truncate(k, 200_000)
		t.SetAttr(k, "a", []byte("new"))
		t.SetOmap(k, store.Row{Key: "k", Value: []byte("newer")}, store.Row{Key: "l"})
	})
	f.keep(3, k, func(t *store.Txn) { t.Remove(k) })
	f.wantKept(pgOne, kept(1, k), kept(2, k), kept(3, k))
	f.fsck()

	f.undo(1)
	f.wantKept(pgOne, kept(1, k))
	f.wantData(k, data)
	f.wantAttrs(k, store.Attr{Name: "a", Value: []byte("old")})
	if got := f.omap(k, "", "", 0); !sameRows(got, []store.Row{{Key: "k", Value: []byte("old")}}) {
		f.Errorf("omap %v", got)
	}
	want := store.Info{Size: 300_000, OmapRows: 1, Version: version(1, 1), Shard: 2, OmapBytes: 4}
	if info, err := f.Store.Stat(k); err != nil || info != want || f.pg(pgOne).Stats != first {
		f.Errorf("stat: %+v, error %v, statistics %+v", info, err, f.pg(pgOne).Stats)
	}
	f.undo(0)
	_, err := f.Store.Stat(k)
	f.wantError(err, store.ErrNotFound)
	f.fsck()
}

// testKeptBlocks checks that a restart does not free the blocks that only a kept write uses (hazard H81).
func testKeptBlocks(f *fixture) {
	f.withPool()
	k, data := key("a"), pattern(1, 300_000)
	f.keep(1, k, func(t *store.Txn) { t.WriteFull(k, data) })
	f.keep(2, k, func(t *store.Txn) { t.WriteFull(k, pattern(2, 300_000)) })
	f.Reopen(f.T)
	f.churn()
	f.undo(1)
	f.wantData(k, data)
	f.fsck()
}

func testKeepRejected(f *fixture) {
	ids, v := seedsOfOne(0, 1), version(1, 1)
	f.do(func(t *store.Txn) {
		t.MakePG(ids[0], 2)
		t.MakePG(ids[1], 2)
	})
	for _, c := range []struct {
		add  func(t *store.Txn)
		want error
	}{
		{func(t *store.Txn) { t.Touch(hashed(0)); t.Touch(hashed(2)) }, store.ErrInvalid},
		{func(t *store.Txn) { t.Keep(ids[1], v) }, store.ErrInvalid},
		{func(t *store.Txn) { t.Undo(ids[0], v) }, store.ErrInvalid},
		{func(t *store.Txn) { t.SplitPG(ids[0], 2) }, store.ErrInvalid},
		{func(t *store.Txn) { t.Touch(hashed(1)) }, store.ErrConflict},
	} {
		f.wantError(f.submit(func(t *store.Txn) { t.Keep(ids[0], v); c.add(t) }), c.want)
	}
	f.wantKept(ids[0])
	_, err := f.Store.Kept(osdmap.PGID{Pool: 2})
	f.wantError(err, store.ErrNotFound)
}

// testKeptSplit checks that kept writes follow their objects, including one whose object has been removed.
func testKeptSplit(f *fixture) {
	f.withPool()
	stays, moves, ids := hashed(0), hashed(1), seedsOfOne(0, 1)
	f.keep(1, moves, func(t *store.Txn) { t.WriteFull(moves, pattern(1, 5000)) })
	f.keep(2, stays, func(t *store.Txn) { t.WriteFull(stays, pattern(2, 5000)) })
	f.keep(3, moves, func(t *store.Txn) { t.Remove(moves) })
	f.do(func(t *store.Txn) {
		t.SplitPG(pgOne, 1)
		t.Settle(ids[1], version(1, 1))
	})
	f.wantKept(ids[0], kept(2, stays))
	f.undo(0)
	f.Reopen(f.T)
	f.wantKept(ids[0])
	f.wantKept(ids[1], kept(3, moves))
	f.do(func(t *store.Txn) { t.Undo(ids[1], store.Version{}) })
	f.wantData(moves, pattern(1, 5000))
	f.fsck()
}

// testKeptFull checks that a full store accepts a removal with Keep, as well as Undo and Settle, and that only Settle
// frees the space.
func testKeptFull(f *fixture) {
	f.withPool()
	k, data := key("a"), pattern(1, 2<<20)
	f.keep(1, k, func(t *store.Txn) { t.WriteFull(k, data) })
	f.fill()
	grow := func(t *store.Txn) { t.WriteFull(key("b"), pattern(2, 1<<20)) }
	f.keep(2, k, func(t *store.Txn) { t.Remove(k) })
	f.wantError(f.submit(grow), store.ErrFull)
	f.undo(1)
	f.wantData(k, data)
	f.keep(2, k, func(t *store.Txn) { t.Remove(k) })
	f.do(func(t *store.Txn) { t.Settle(pgOne, version(1, 2)) })
	f.do(grow)
	f.fsck()
}

func testCorruptKept(f *fixture) {
	f.withPool()
	k, other := key("a"), key("b")
	f.keep(1, k, func(t *store.Txn) { t.WriteFull(k, pattern(1, 5000)) })
	f.keep(2, k, func(t *store.Txn) { t.WriteFull(k, pattern(2, 5000)) })
	f.keep(3, other, func(t *store.Txn) { t.Touch(other) })
	f.damage(Target{Part: store.PartObject, Key: k, Kept: version(1, 2)})
	if found := f.findings(store.Quick); len(found) != 1 || found[0].Key != k {
		f.Errorf("fsck: %+v", found)
	}
	f.wantData(k, pattern(2, 5000))
	f.wantKept(pgOne, kept(1, k), kept(2, k), kept(3, other))

	f.undo(1)
	for range 2 {
		_, err := f.Store.Stat(k)
		f.wantCorrupt(err, store.PartObject)
		_, err = f.Store.Stat(other)
		f.wantError(err, store.ErrNotFound)
		if p := f.pg(pgOne); p.Stats.Objects != 1 || p.LostWrites {
			f.Errorf("pg: %+v", p)
		}
		f.Reopen(f.T)
	}
	f.undo(0)
	_, err := f.Store.Stat(k)
	f.wantError(err, store.ErrNotFound)
	f.fsck()
}

// testKeptOfCorrupt checks that Undo never turns a corrupt object into a missing or an intact one.
func testKeptOfCorrupt(f *fixture) {
	f.withPool()
	k := key("a")
	f.keep(1, k, func(t *store.Txn) { t.WriteFull(k, pattern(1, 5000)) })
	f.keep(2, k, func(t *store.Txn) { t.Write(k, 0, []byte("x")) })
	f.damage(Target{Part: store.PartObject, Key: k})
	f.keep(3, k, func(t *store.Txn) { t.Remove(k) })
	for after := 2; after > 0; after-- {
		f.undo(after)
		_, err := f.Store.Stat(k)
		f.wantCorrupt(err, store.PartObject)
	}
}
