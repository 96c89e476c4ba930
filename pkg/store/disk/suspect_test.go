package disk

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/disk/boltmeta"
	"zeph/pkg/store"
)

// TestSuspect corrupts an index leaf page that a large store does not read when it opens. The first operation to hit
// the corruption must stop the store, and the next open must repair the index.
func TestSuspect(t *testing.T) {
	t.Run("found by a write", func(t *testing.T) {
		testSuspect(t, "omap row", func(s *Store, k store.Key) error {
			return try(s, func(t *store.Txn) { t.SetOmap(k, store.Row{Key: "omap row", Value: []byte("more")}) })
		})
	})
	// Writing a PG's index entry does not read the old value, so only the checkpoint touches the corrupt page.
	t.Run("found by the last checkpoint", func(t *testing.T) {
		testSuspect(t, "pg row", func(s *Store, k store.Key) error {
			return try(s, func(t *store.Txn) { t.SetRows(pgOne, store.Row{Key: "pg row of " + k.Name}) })
		})
	})
}

// testSuspect corrupts a leaf that contains the given text, and calls write for each object.
func testSuspect(t *testing.T, text string, write func(*Store, store.Key) error) {
	dir, large := t.TempDir(), Config{checkWhole: 1}
	s := openNew(t, dir, large)
	const objects = 400
	key := func(i int) store.Key { return store.Key{Pool: 1, Hash: uint32(i), Name: fmt.Sprint("object ", i)} }
	do(t, s, func(t *store.Txn) {
		t.MakePG(pgOne, 1)
		for i := range objects {
			t.SetOmap(key(i), store.Row{Key: "omap row"})
			t.SetRows(pgOne, store.Row{Key: "pg row of " + key(i).Name})
		}
	})
	name := s.index.db.Path()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	leaf := leafBeforeLeaf(t, name, text)
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if err == nil {
		// Offset 12 is the overflow count in the page header.
		err = errors.Join(flip(file, leaf*os.Getpagesize()+12, 0), file.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	s = reopen(t, dir, large)
	var dead error
	for i := 0; i < objects && dead == nil; i++ {
		dead = write(s, key(i))
	}
	if dead = cmp.Or(dead, s.Close()); !errors.Is(dead, store.ErrDead) || !errors.Is(dead, boltmeta.ErrDamaged) {
		t.Fatalf("written to a leaf with a wrong length: %v", dead)
	}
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

// TestKeyOfRecordIsRepaired flips two bits in the key of an object's record, which puts the key out of order. To find
// the flipped bits, the repair at startup must recognize intact records of every encoding version.
func TestKeyOfRecordIsRepaired(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	const objects = 400
	key := func(i int) store.Key { return store.Key{Pool: 1, Name: fmt.Sprintf("object %03d", i)} }
	do(t, s, func(t *store.Txn) {
		t.MakePG(pgOne, 1)
		for i := range objects {
			t.SetShardVersion(key(i), store.Version{Epoch: 1, Seq: 1}, 0, uint8(i%2)) // record versions 2 and 3
		}
	})
	name := s.index.db.Path()
	must(t, s.Close())
	all, err := os.ReadFile(name)
	must(t, err)
	victim := key(objects / 2).Name
	if n := bytes.Count(all, []byte(victim)); n != 1 {
		t.Fatalf("the index has %d copies of the key", n)
	}
	all[bytes.Index(all, []byte(victim))] ^= 0x90
	must(t, os.WriteFile(name, all, fileMode))
	s = reopen(t, dir, Config{})
	if _, err := s.Stat(key(objects / 2)); err != nil || s.Stats().Damaged != 2 {
		t.Errorf("stat: %v; %d bits were repaired, expected 2", err, s.Stats().Damaged)
	}
	fsckClean(t, s)
}

// leafBeforeLeaf returns the page number of a leaf that contains text and is followed by another leaf page. The caller
// extends the leaf over the next page; if that were a branch or free page, opening the store would already detect the
// overlap.
func leafBeforeLeaf(t *testing.T, name, text string) int {
	t.Helper()
	all, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	isLeaf := func(page int) bool { return all[page*os.Getpagesize()+8] == 2 }
	pages, _ := livePages(t, name)
	for i, page := range pages[:len(pages)-1] {
		if isLeaf(page) && pages[i+1] == page+1 && isLeaf(page+1) && bytes.Contains(all[page*os.Getpagesize():][:os.Getpagesize()], []byte(text)) {
			return page
		}
	}
	t.Fatal("no leaf is followed by another one")
	return 0
}
