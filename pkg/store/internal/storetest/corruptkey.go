package storetest

import (
	"errors"
	"slices"

	"zeph/pkg/store"
)

// testCorruptKey corrupts the key of an object's record, which then appears as an invalid record under another key. As
// long as the object has data or an omap, it must be reported as corrupt rather than missing. The two keys differ
// in several bits, because a store may trace a single flip back to the original key.
func testCorruptKey(f *fixture) {
	f.withPool()
	a, b, other := key("a"), key("b"), key("a")
	other.Name = "r" // a different name with the same hash as "a", and thus in the same PG
	f.do(func(t *store.Txn) {
		t.Write(a, 0, pattern(1, 50_000))
		t.SetOmap(a, store.Row{Key: "k"})
		t.Write(b, 0, pattern(1, 50_000))
	})
	f.damage(Target{Part: store.PartObject, Key: a, As: other})
	check := func() {
		f.Helper()
		for _, k := range []store.Key{a, other} {
			f.wantLost(k)
		}
		items := f.list(store.Key{Pool: 1}, store.Key{Pool: 2}, 0)
		if len(items) != 2 || !slices.ContainsFunc(items, func(i store.Item) bool { return i.Key == other && i.Damaged }) {
			f.Errorf("list: %+v", items)
		}
		for _, k := range []store.Key{a, other} {
			same := func(f store.Finding) bool { return f.Part == store.PartObject && f.Key == k }
			if found := f.findings(store.Quick); !slices.ContainsFunc(found, same) {
				f.Errorf("fsck does not report %v: %+v", k, found)
			}
		}
		f.wantData(b, pattern(1, 50_000))
	}
	check()
	f.do(func(t *store.Txn) {
		t.Touch(a)
		t.Write(a, 10, []byte("x"))
		t.SetAttr(a, "a", nil)
		t.SetOmap(a, store.Row{Key: "l"})
		t.SetVersion(a, version(1, 1), 1)
	})
	check()
	f.Reopen(f.T)
	check()

	f.do(func(t *store.Txn) { t.Remove(a); t.Remove(other) })
	for _, k := range []store.Key{a, other} {
		if _, err := f.Store.Stat(k); !errors.Is(err, store.ErrNotFound) {
			f.Errorf("stat %v after its removal: %v", k, err)
		}
	}
	f.do(func(t *store.Txn) { t.Write(a, 60_000, []byte("new")) })
	f.wantData(a, append(make([]byte, 60_000), "new"...))
	if got := f.omap(a, "", "", 0); len(got) > 0 {
		f.Errorf("omap: %v", got)
	}
	if s := f.pg(pgOne).Stats; s != (store.PGStats{Objects: 2, Bytes: 110_003}) {
		f.Errorf("statistics: %+v", s)
	}
	f.fsck()
}

// testRemoveCorruptKey removes only the record under the corrupt key, as backfill does if the object has been deleted
// in the meantime. No part of the object may reappear in a later one with the same name.
func testRemoveCorruptKey(f *fixture) {
	f.withPool()
	a, other, sibling := key("a"), key("a"), key("a")
	other.Name, sibling.Name = "r", "z"
	f.do(func(t *store.Txn) {
		t.Write(a, 3<<20, pattern(1, 50_000))
		t.SetOmap(a, store.Row{Key: "k"})
		t.SetOmap(sibling, store.Row{Key: "k"})
	})
	f.damage(Target{Part: store.PartObject, Key: a, As: other})
	f.do(func(t *store.Txn) { t.Remove(other) })
	if _, err := f.Store.Stat(a); !errors.Is(err, store.ErrNotFound) {
		f.Errorf("stat: %v", err)
	}
	f.do(func(t *store.Txn) { t.SetOmap(a, store.Row{Key: "new"}) })
	for _, k := range []store.Key{a, sibling} {
		if got := f.omap(k, "", "", 0); len(got) != 1 {
			f.Errorf("omap of %v: %v", k, got)
		}
	}
	f.fsck()
}

// testRemoveAfterCorruptKey removes a PG with an object whose record has a corrupt key. No part of the object may
// reappear in a later PG with the same id.
func testRemoveAfterCorruptKey(f *fixture) {
	f.withPool()
	a, other := key("a"), key("a")
	other.Name = "r"
	f.do(func(t *store.Txn) { t.Write(a, 0, pattern(1, 50_000)); t.SetOmap(a, store.Row{Key: "k"}) })
	f.damage(Target{Part: store.PartObject, Key: a, As: other})
	f.do(func(t *store.Txn) { t.RemovePG(pgOne, 10) })
	f.do(func(t *store.Txn) { t.MakePG(pgOne, 1) })
	if _, err := f.Store.Stat(a); !errors.Is(err, store.ErrNotFound) {
		f.Errorf("stat: %v", err)
	}
	f.fsck()
}

// wantLost checks that each read of an object reports its record as corrupt.
func (f *fixture) wantLost(k store.Key) {
	f.Helper()
	_, err := f.Store.Stat(k)
	f.wantCorrupt(err, store.PartObject)
	_, _, err = f.Store.Read(nil, k, 0, 1)
	f.wantCorrupt(err, store.PartObject)
	_, _, err = f.Store.Attrs(k)
	f.wantCorrupt(err, store.PartObject)
	_, _, err = f.Store.Omap(k, "", "", 1)
	f.wantCorrupt(err, store.PartObject)
	_, err = f.Store.Verify(k)
	f.wantCorrupt(err, store.PartObject)
}

// testCountAfterLoss corrupts the key of an object with no data or omap, so that the object disappears. The PG's
// statistics must still count the object, which reveals the loss, until MakePG recomputes them.
func testCountAfterLoss(f *fixture) {
	f.withPool()
	a, b := key("a"), key("b")
	f.do(func(t *store.Txn) { t.SetAttr(a, "x", nil); t.Write(b, 0, []byte("data")) })
	f.damage(Target{Part: store.PartObject, Key: a, Unreadable: true})
	var corrupt *store.CorruptError
	if _, err := f.Store.Stat(a); !errors.Is(err, store.ErrNotFound) && !errors.As(err, &corrupt) {
		f.Errorf("stat: %v", err)
	}
	if items := f.list(store.Key{Pool: 1}, store.Key{Pool: 2}, 0); len(items) != 1 || f.pg(pgOne).Stats.Objects != 2 {
		f.Errorf("list: %+v, statistics: %+v", items, f.pg(pgOne).Stats)
	}
	f.do(func(t *store.Txn) { t.MakePG(pgOne, 1) })
	if s := f.pg(pgOne).Stats; s != (store.PGStats{Objects: 1, Bytes: 4}) {
		f.Errorf("statistics: %+v", s)
	}
	f.fsck()
}
