package storetest

import (
	"fmt"

	"zeph/pkg/store"
)

// testOmapBytes checks the size of an omap after each kind of change. The omap is large enough for a store to cache its
// size.
func testOmapBytes(f *fixture) {
	f.withPool()
	k := store.Key{Pool: 1, Name: "index"}
	fill := func(t *store.Txn) {
		for i := range 200 {
			t.SetOmap(k, store.Row{Key: fmt.Sprintf("%03d", i), Value: make([]byte, 7)})
		}
	}
	for _, step := range []struct {
		name   string
		change func(*store.Txn)
		want   uint64
	}{
		{"fill", fill, 2000},
		{"add", func(t *store.Txn) { t.SetOmap(k, store.Row{Key: "new", Value: []byte("12")}) }, 2005},
		{"shorten", func(t *store.Txn) { t.SetOmap(k, store.Row{Key: "000"}) }, 1998},
		{"delete a range", func(t *store.Txn) { t.DeleteOmap(k, "100", "110") }, 1898},
		{"replace the object", func(t *store.Txn) { t.Remove(k); fill(t) }, 2000},
		{"clear", func(t *store.Txn) { t.DeleteOmap(k, "", "") }, 0},
		{"fill again", fill, 2000},
	} {
		f.do(step.change)
		if got, err := f.Store.OmapBytes(k); got != step.want || err != nil {
			f.Fatalf("%s: the omap has %d bytes, want %d; error %v", step.name, got, step.want, err)
		}
	}
	f.do(func(t *store.Txn) { t.Remove(k) })
	_, err := f.Store.OmapBytes(k)
	f.wantError(err, store.ErrNotFound)
}
