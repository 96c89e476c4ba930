package disk

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"zeph/pkg/boltmeta"
	"zeph/pkg/store"
)

// TestSuspect corrupts a leaf that a large store does not read when it opens. The first write to one of its entries
// must stop the store, and the next open must repair it.
func TestSuspect(t *testing.T) {
	dir, large := t.TempDir(), Config{checkWhole: 1}
	s := openNew(t, dir, large)
	const objects = 400
	key := func(i int) store.Key { return store.Key{Pool: 1, Hash: uint32(i), Name: fmt.Sprint("object ", i)} }
	do(t, s, func(t *store.Txn) {
		t.MakePG(pgOne, 1)
		for i := range objects {
			t.SetOmap(key(i), store.Row{Key: "omap row"})
		}
	})
	name := s.db.Path()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	leaf := leafBeforeLeaf(t, name)
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if err == nil {
		err = errors.Join(flip(file, leaf*os.Getpagesize()+12, 0), file.Close()) // the overflow count in its header
	}
	if err != nil {
		t.Fatal(err)
	}
	s = reopen(t, dir, large)
	var dead error
	for i := 0; i < objects && dead == nil; i++ {
		dead = try(s, func(t *store.Txn) { t.SetOmap(key(i), store.Row{Key: "omap row", Value: []byte("more")}) })
	}
	if !errors.Is(dead, store.ErrDead) || !errors.Is(dead, boltmeta.ErrDamaged) {
		t.Fatalf("written to a leaf with a wrong length: %v", dead)
	}
	_ = s.Close()
	if _, err := os.Stat(filepath.Join(dir, suspectName)); err != nil {
		t.Fatal(err)
	}
	s = reopen(t, dir, large)
	if n := s.Stats().Damaged; n != 1 {
		t.Errorf("%d bits were repaired, expected 1", n)
	}
	if _, err := os.Stat(filepath.Join(dir, suspectName)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("after a whole check: %v", err)
	}
	for i := range objects {
		if rows, _, err := s.Omap(key(i), "", "", 0); err != nil || len(rows) != 1 {
			t.Errorf("%v: %v, %v", key(i), rows, err)
		}
	}
	fsckClean(t, s)
}

// leafBeforeLeaf returns the page of a leaf of omap entries whose next page is a leaf, too. If the next page were a
// branch or free, opening the store would notice that both nodes claim it.
func leafBeforeLeaf(t *testing.T, name string) int {
	t.Helper()
	all, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	isLeaf := func(page int) bool { return all[page*os.Getpagesize()+8] == 2 }
	pages, _ := livePages(t, name)
	for i, page := range pages[:len(pages)-1] {
		if isLeaf(page) && pages[i+1] == page+1 && isLeaf(page+1) && bytes.Contains(all[page*os.Getpagesize():][:os.Getpagesize()], []byte("omap row")) {
			return page
		}
	}
	t.Fatal("no leaf is followed by another one")
	return 0
}
