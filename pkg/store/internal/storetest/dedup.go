package storetest

import (
	"slices"

	"zeph/pkg/store"
)

// receive stores an object as recovery does, and returns by how many bytes that has increased the store's usage.
func (f *fixture) receive(k store.Key, data []byte) int {
	f.Helper()
	before := f.Store.Stats().Used
	f.do(func(t *store.Txn) {
		t.Write(k.Temp(), 0, data)
		t.Move(k)
		t.Deduplicate(k)
		t.Remove(k.Temp())
	})
	return int(f.Store.Stats().Used) - int(before)
}

// testDeduplicate stores versions of an object out of order. Each is an earlier one with an append or an overwrite,
// except for the last, which is a rollback.
func testDeduplicate(f *fixture) {
	f.withPool()
	k, versions := key("a"), [][]byte{pattern(1, 5<<20+100)}
	for i := 1; i < 5; i++ {
		next := slices.Concat(versions[i-1], []byte("one more line"))
		copy(next[i*1_000_000:], pattern(uint64(i+1), i%2*10_000))
		versions = append(versions, next)
	}
	versions = append(versions, versions[0])
	keyOf := func(i int) store.Key {
		if i == len(versions)-1 {
			return k
		}
		return cloneOf(k, i+1)
	}
	for n, i := range []int{3, 0, 5, 1, 4, 2} {
		if grown := f.receive(keyOf(i), versions[i]); n > 0 && grown > 1<<20 {
			f.Errorf("version %d takes %d bytes", i, grown)
		}
	}
	f.Reopen(f.T)
	f.do(func(t *store.Txn) {
		t.Write(k, 10, []byte("new"))
		t.Remove(keyOf(3))
	})
	for range 10 { // write more than the store's capacity, so that any freed block is reused
		f.churn()
	}
	for _, i := range []int{0, 1, 2, 4} {
		f.wantData(keyOf(i), versions[i])
	}
	f.fsck()
}

// testDeduplicateCorrupt repairs two objects that share a corrupt block. Neither may get that block back, and they end
// up sharing its replacement.
func testDeduplicateCorrupt(f *fixture) {
	f.withPool()
	k, data := key("a"), pattern(1, 2<<20)
	f.do(func(t *store.Txn) {
		t.WriteFull(k, data)
		t.Clone(k, cloneOf(k, 1))
		t.Clone(k, cloneOf(k, 2))
	})
	f.damage(Target{Part: store.PartData, Key: k, Off: 100_000})
	for seq := 1; seq <= 2; seq++ {
		if grown := f.receive(cloneOf(k, seq), data); grown > 1<<20 {
			f.Errorf("the repair of clone %d takes %d bytes", seq, grown)
		}
		f.wantData(cloneOf(k, seq), data)
	}
	_, _, err := f.Store.Read(nil, k, 100_000, 1)
	f.wantCorrupt(err, store.PartData)

	f.damage(Target{Part: store.PartData, Key: cloneOf(k, 1), Off: 100_000})
	_, _, err = f.Store.Read(nil, cloneOf(k, 2), 100_000, 1)
	f.wantCorrupt(err, store.PartData)
}

// testDeduplicateRejected checks that only an object that cannot share any blocks yet may be deduplicated.
func testDeduplicateRejected(f *fixture) {
	f.withPool()
	k, clone := key("a"), cloneOf(key("a"), 1)
	for _, before := range []func(t *store.Txn){
		func(*store.Txn) {},
		func(t *store.Txn) { t.WriteFull(k, []byte("data")) },
		func(t *store.Txn) { t.Remove(k); t.Clone(clone, k) },
		func(t *store.Txn) { t.Move(k); t.Clone(k, clone) },
		func(t *store.Txn) { t.Move(k); t.Deduplicate(k) },
	} {
		f.wantError(f.submit(func(t *store.Txn) { before(t); t.Deduplicate(k) }), store.ErrInvalid)
	}
}
