package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/disk/durable"
	"zeph/pkg/store"
)

// TestCompact fills a store, removes most objects, and compacts the store. It copies the directory at each step to
// simulate a crash there, and each copy must be a valid store with all remaining objects.
func TestCompact(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	const objects, left = 3000, 30 // one object in every 30 is kept
	for n := uint64(0); n < objects; n += 100 {
		do(t, s, func(t *store.Txn) {
			for i := range uint64(100) {
				t.Write(benchKey(n+i), 0, bytes.Repeat([]byte{byte(n + i)}, 5000))
				t.SetAttr(benchKey(n+i), "a", make([]byte, 1000))
			}
		})
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = reopen(t, dir, Config{})
	do(t, s, func(t *store.Txn) {
		for n := range uint64(objects) {
			if n%left != 0 {
				t.Remove(benchKey(n))
			}
		}
	})
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	check := func(dir, when string) {
		t.Helper()
		s := reopen(t, dir, Config{})
		for n := uint64(0); n < objects; n += left {
			if data, _, err := s.Read(nil, benchKey(n), 0, 5000); err != nil || !bytes.Equal(data, bytes.Repeat([]byte{byte(n)}, 5000)) {
				t.Fatalf("%s: object %d: %d bytes, %v", when, n, len(data), err)
			}
		}
		fsckClean(t, s)
		do(t, s, func(t *store.Txn) { benchTxn(t, 7, make([]byte, 5000)) })
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	steps := make(map[string]int)
	c, err := Compact(context.Background(), dir, func(step string, _, _ uint64) {
		if steps[step]++; steps[step] == 1 && step != "replay the journal" {
			crashed := t.TempDir()
			if err := os.CopyFS(crashed, os.DirFS(dir)); err != nil {
				t.Fatal(err)
			}
			check(crashed, step)
			if _, err := os.Stat(filepath.Join(crashed, dbName+durable.Suffix)); err == nil {
				t.Errorf("%s: the incomplete copy is still there", step)
			}
		}
	})
	if err != nil || c.After > c.Before/3 || len(steps) < 5 {
		t.Errorf("%+v, %v, %v", c, steps, err)
	}
	check(dir, "afterwards")
	if again, err := Compact(context.Background(), dir, func(string, uint64, uint64) {}); err != nil || again.After > again.Before {
		t.Errorf("again: %+v, %v", again, err)
	}
}

// TestCompactFormat1 compacts a format 1 directory, which migrates all objects.
func TestCompactFormat1(t *testing.T) {
	dir := t.TempDir()
	objects := oldObjects(rand.New(rand.NewPCG(8, 8)))
	writeFormat1(t, dir, objects)
	if c, err := Compact(context.Background(), dir, func(string, uint64, uint64) {}); err != nil || c.Old != 0 {
		t.Fatalf("%+v, %v", c, err)
	}
	s := reopen(t, dir, Config{})
	if checkOld(t, s, objects); s.migration.chunked != 0 {
		t.Errorf("%d objects are in the old form", s.migration.chunked)
	}
	fsckClean(t, s)
}

// TestCompactRefuses checks that Compact does not touch a directory that is corrupt or in use, and that it can be
// interrupted.
func TestCompactRefuses(t *testing.T) {
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	do(t, s, func(t *store.Txn) { benchTxn(t, 1, make([]byte, 5000)) })
	compact := func(ctx context.Context) error {
		_, err := Compact(ctx, dir, func(string, uint64, uint64) {})
		return err
	}
	if err := compact(context.Background()); !errors.Is(err, ErrInUse) {
		t.Errorf("in use: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	interrupted, cancel := context.WithCancel(context.Background())
	cancel()
	if err := compact(interrupted); !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted: %v", err)
	}
	if os.Geteuid() == 0 {
		name := filepath.Join(dir, dbName)
		if err := os.Chown(name, 12345, -1); err != nil {
			t.Fatal(err)
		}
		if err := compact(context.Background()); err == nil {
			t.Error("the folder belongs to another user")
		}
		if err := os.Chown(name, 0, -1); err != nil {
			t.Fatal(err)
		}
	}
	corruptRow(t, dir, bucketObjects, objectKey(benchKey(1)), 3)
	before := fmt.Sprint(content(t, dir)[filepath.Join(dir, blockName)])
	if err := compact(context.Background()); err == nil || content(t, dir)[filepath.Join(dir, blockName)] != before {
		t.Errorf("damaged: %v, or the data has changed", err)
	}
}
