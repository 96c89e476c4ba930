package disk

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"go.etcd.io/bbolt"

	"zeph/internal/test/testenv"
	"zeph/pkg/store/internal/storetest"
)

// rotSeedsEnv sets the number of bits that TestRotThenWrite flips, one in each copy of a store:
//
//	ZEPH_TEST_ROT_SEEDS=5000 go test -run TestRotThenWrite -timeout 1h ./pkg/store/disk
const rotSeedsEnv = "ZEPH_TEST_ROT_SEEDS"

func TestRotThenWrite(t *testing.T) {
	seeds := testenv.Size(t, 3, 24)
	if text := os.Getenv(rotSeedsEnv); text != "" {
		var err error
		if seeds, err = strconv.Atoi(text); err != nil {
			t.Fatalf("%s=%s: %v", rotSeedsEnv, text, err)
		}
	}
	open := func(t *testing.T, _ storetest.Options) *storetest.Subject {
		s := openNew(t, t.TempDir(), Config{})
		return &storetest.Subject{Store: s}
	}
	storetest.Rot(t, open, leaveToRot, seeds)
}

// leaveToRot closes a store and returns a function that opens corrupted copies of it. The corruption is in the freelist
// for a quarter of the copies, in a page header for half of them, and at a random position for the rest.
func leaveToRot(t *testing.T, s *storetest.Subject) storetest.DamagedCopy {
	name := s.Store.(*Store).index.db.Path()
	if err := s.Store.Close(); err != nil {
		t.Fatal(err)
	}
	rewriteIndex(t, name, os.Getpagesize())
	whole, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	original := filepath.Dir(name)
	pages, freelist := livePages(t, name)
	return func(t *testing.T, seed uint64) (*storetest.Subject, string, error) {
		draw := rand.New(rand.NewPCG(seed, 0))
		at := pages[draw.IntN(len(pages))] * os.Getpagesize()
		switch seed % 4 {
		case 0:
			at = freelist*os.Getpagesize() + draw.IntN(200)
		case 1:
			at += draw.IntN(os.Getpagesize())
		default:
			at += draw.IntN(100)
		}
		bit := draw.IntN(8)
		dir := filepath.Join(t.TempDir(), fmt.Sprint(seed))
		rotten := append([]byte(nil), whole...)
		rotten[at] ^= 1 << bit
		err := errors.Join(os.CopyFS(dir, os.DirFS(original)), os.WriteFile(filepath.Join(dir, dbName), rotten, 0o644))
		if err != nil {
			t.Fatal(err)
		}
		sub, cfg := &storetest.Subject{}, Config{}
		if seed/4%2 == 1 {
			cfg.checkWhole = 1 // skip the full index check on open, as a large store does
		}
		where := fmt.Sprintf("byte %d of page %d, bit %d", at%os.Getpagesize(), at/os.Getpagesize(), bit)
		open := func() error {
			s, err := Open(dir, cfg)
			if err == nil {
				t.Cleanup(func() { _ = s.Close() })
				sub.Store = s
			}
			return err
		}
		sub.Reopen = func(t *testing.T) {
			_ = sub.Store.Close() // the store may have failed
			if err := open(); err != nil {
				t.Fatalf("%s: open again: %v", where, err)
			}
		}
		return sub, where, open()
	}
}

// rewriteIndex rewrites an index so that the same entries always end up in the same pages, and a seed therefore always
// hits the same structure. Within one commit, bbolt assigns pages to buckets in map iteration order, so each bucket gets
// a commit of its own. Every bucket is written twice, to leave free pages.
func rewriteIndex(t *testing.T, name string, pageSize int) {
	from, err := bbolt.Open(name, 0o644, nil)
	must(t, err)
	to, err := bbolt.Open(name+".ordered", 0o644, &bbolt.Options{
		NoSync: true, FreelistType: bbolt.FreelistArrayType, PageSize: pageSize,
	})
	must(t, err)
	must(t, from.View(func(source *bbolt.Tx) error {
		for _, bucket := range slices.Concat(buckets, buckets) {
			must(t, to.Update(func(tx *bbolt.Tx) error {
				b, err := tx.CreateBucketIfNotExists(bucket)
				if err != nil {
					return err
				}
				return source.Bucket(bucket).ForEach(b.Put)
			}))
		}
		return nil
	}))
	must(t, os.Rename(to.Path(), name), from.Close(), to.Close())
}

// livePages returns the numbers of the pages that a bbolt file's B+tree uses, and the number of its freelist page.
func livePages(t *testing.T, name string) (tree []int, freelist int) {
	db, err := bbolt.Open(name, 0o644, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.View(func(tx *bbolt.Tx) error {
		for id := 2; id < int(tx.Size())/db.Info().PageSize; id++ {
			page, err := tx.Page(id)
			if err != nil {
				return err
			}
			switch page.Type {
			case "leaf", "branch":
				tree = append(tree, id)
				id += page.OverflowCount
			case "freelist":
				freelist = id
				id += page.OverflowCount
			}
		}
		return nil
	})
	if err := errors.Join(err, db.Close()); err != nil || freelist == 0 {
		t.Fatal(err, freelist)
	}
	return tree, freelist
}
