package storetest

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// seedsOfOne returns the IDs of the PGs in pool 1 that have the given seeds.
func seedsOfOne(seeds ...uint32) (ids []osdmap.PGID) {
	for _, seed := range seeds {
		ids = append(ids, osdmap.PGID{Pool: 1, Seed: seed})
	}
	return ids
}

// hashed returns the key of an object in pool 1 with the given hash.
func hashed(hash uint32) store.Key { return store.Key{Pool: 1, Hash: hash, Name: "x"} }

// testSplit splits a PG twice in a transaction that also writes to its objects.
func testSplit(f *fixture) {
	f.withPool()
	f.do(func(t *store.Txn) {
		for hash := range uint32(8) {
			t.Write(hashed(hash), 0, pattern(uint64(hash), 5000))
			t.SetOmap(hashed(hash), store.Row{Key: "k"})
		}
		t.SetInfo(pgOne, []byte("whole"))
		t.AppendLog(pgOne, entry(1, 1), entry(1, 2))
		t.SetRows(pgOne, store.Row{Key: "r"})
	})
	ids := seedsOfOne(0, 1, 3)
	f.do(func(t *store.Txn) {
		t.Remove(hashed(7))
		t.Write(hashed(9), 0, []byte("before"))
		t.SplitPG(ids[0], 1)
		t.SplitPG(ids[1], 2)
		t.Write(hashed(9), 6, []byte(" after"))
		t.SetInfo(ids[1], []byte("child"))
		t.AppendLog(ids[1], entry(1, 2))
	})
	want := []store.PGState{
		{Span: store.SpanOf(ids[0], 2), Head: version(1, 2), Stats: store.PGStats{Objects: 4, Bytes: 20_000, OmapRows: 4, LogEntries: 2}},
		{Span: store.SpanOf(ids[1], 4), Head: version(1, 2), Info: []byte("child"), Stats: store.PGStats{Objects: 3, Bytes: 10_012, OmapRows: 2, LogEntries: 1}},
		{Span: store.SpanOf(ids[2], 4), Stats: store.PGStats{Objects: 1, Bytes: 5000, OmapRows: 1}},
	}
	for range 2 {
		if got, err := f.Store.PGs(); err != nil || !slices.Equal(got, ids) {
			f.Fatalf("pgs: %v, %v", got, err)
		}
		for i, id := range ids {
			if got := f.pg(id); fmt.Sprint(got) != fmt.Sprint(want[i]) {
				f.Errorf("pg %v: %+v, want %+v", id, got, want[i])
			}
			if rows := f.rows(id, "", "", 0); (len(rows) > 0) != (id == pgOne) {
				f.Errorf("pg %v: rows %v", id, rows)
			}
		}
		f.wantData(hashed(3), pattern(3, 5000))
		f.wantData(hashed(9), []byte("before after"))
		f.fsck()
		f.Reopen(f.T)
	}

	f.do(func(t *store.Txn) { t.RemovePG(pgOne, 100) })
	if got, want := f.keys(1), []store.Key{hashed(1), hashed(9), hashed(5), hashed(3)}; !slices.Equal(got, want) {
		f.Errorf("after the parent's removal: %v, want %v", got, want)
	}
	f.fsck()
}

func testSplitRejected(f *fixture) {
	f.withPool()
	ids := seedsOfOne(0, 1)
	f.wantError(f.submit(func(t *store.Txn) { t.SplitPG(ids[1], 1) }), store.ErrInvalid)
	f.wantError(f.submit(func(t *store.Txn) { t.SplitPG(ids[0], 1<<32-1) }), store.ErrInvalid)
	for _, build := range []func(*store.Txn){
		func(t *store.Txn) { t.SplitPG(ids[1], 2) },
		func(t *store.Txn) { t.SplitPG(ids[0], 2) },
		func(t *store.Txn) { t.SplitPG(ids[0], 1); t.SplitPG(ids[0], 1) },
		func(t *store.Txn) { t.SplitPG(ids[0], 1); t.MakePG(ids[0], 1) },
	} {
		f.wantError(f.submit(build), store.ErrConflict)
	}
	if got := f.pg(pgOne).Span; got != store.SpanOf(pgOne, 1) {
		f.Errorf("span: %v", got)
	}
	f.fsck()
}

// testSplitAfterLoss returns a test that corrupts an object's record and then splits the PG. The split recounts the
// objects, and the test checks that the loss is still reported afterwards.
func testSplitAfterLoss(how Target) func(*fixture) {
	return func(f *fixture) {
		f.withPool()
		f.do(func(t *store.Txn) { t.Touch(hashed(0)); t.Touch(hashed(1)); t.Touch(hashed(2)) })
		how.Part, how.Key = store.PartObject, hashed(2)
		f.damage(how)
		ids := seedsOfOne(0, 1, 3)
		f.do(func(t *store.Txn) { t.SplitPG(ids[0], 1) })
		f.do(func(t *store.Txn) { t.SplitPG(ids[1], 2) })
		for range 2 {
			for _, id := range ids {
				if !f.pg(id).LostWrites {
					f.Errorf("pg %v does not report the loss", id)
				}
			}
			f.Reopen(f.T)
		}
		f.do(func(t *store.Txn) { t.MakePG(ids[1], 4) })
		if f.pg(ids[1]).LostWrites {
			f.Error("MakePG does not reset LostWrites")
		}
	}
}

func testSplitCorruptPG(f *fixture) {
	f.withPool()
	f.do(func(t *store.Txn) { t.Touch(hashed(0)); t.Touch(hashed(1)); t.SetInfo(pgOne, []byte("whole")) })
	f.damage(Target{Part: store.PartPG, PG: pgOne})
	f.do(func(t *store.Txn) { t.SplitPG(pgOne, 1) })
	f.Reopen(f.T)
	for _, id := range seedsOfOne(0, 1) {
		if got := f.pg(id); got.Span != store.SpanOf(id, 2) || got.Stats.Objects != 1 || len(got.Info) > 0 {
			f.Errorf("pg %v: %+v", id, got)
		}
	}
	f.fsck()
}
