package boltmeta

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"
)

// fillForReader creates a file with an empty bucket, an inline bucket, and a large bucket with some long values. It
// returns the sorted entries of each. The same seed gives the same file.
func fillForReader(t *testing.T, name string, draw *rand.Rand) map[string][][2]string {
	t.Helper()
	db, err := bbolt.Open(name, 0o644, &bbolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	all := map[string][][2]string{"empty": nil, "small": nil, "large": nil}
	sizes := map[string]int{"empty": 0, "small": 5, "large": 3000}
	for _, bucket := range slices.Sorted(maps.Keys(sizes)) {
		n, rows := sizes[bucket], map[string]string{}
		for round := range 3 {
			err := db.Update(func(tx *bbolt.Tx) error {
				b, err := tx.CreateBucketIfNotExists([]byte(bucket))
				for range n / 3 {
					key, length := fmt.Sprintf("%06d", draw.IntN(1_000_000)), draw.IntN(100)
					if draw.IntN(200) == 0 {
						length = draw.IntN(20_000)
					}
					rows[key] = string(bytes.Repeat([]byte{byte(round), 1}, length/2))
					err = errors.Join(err, b.Put([]byte(key), []byte(rows[key])))
				}
				return err
			})
			// One deletion for each commit, because bbolt merges underfull pages in the order of a map.
			for _, key := range slices.Sorted(maps.Keys(rows)) {
				if draw.IntN(10) == 0 {
					delete(rows, key)
					remove := func(tx *bbolt.Tx) error { return tx.Bucket([]byte(bucket)).Delete([]byte(key)) }
					err = errors.Join(err, db.Update(remove))
				}
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		for key, value := range rows {
			all[bucket] = append(all[bucket], [2]string{key, value})
		}
		slices.SortFunc(all[bucket], func(a, b [2]string) int { return bytes.Compare([]byte(a[0]), []byte(b[0])) })
	}
	return all
}

// openReader opens a Reader for a file.
func openReader(t *testing.T, name string) (*Reader, error) {
	t.Helper()
	db, err := bbolt.Open(name, 0o644, nil)
	if err != nil {
		return nil, err
	}
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	t.Cleanup(func() { _ = file.Close() })
	r, err := NewReader(db, file)
	if err == nil {
		t.Cleanup(func() { _ = r.Close() })
	}
	return r, err
}

// allRows returns all entries of a bucket, in forward or reverse key order.
func allRows(r *Reader, bucket string, backwards bool) (rows [][2]string, err error) {
	c := r.Cursor([]byte(bucket))
	step := c.Next
	if backwards {
		c.SeekBefore([]byte("~"))
		step = c.Prev
	} else {
		c.Seek(nil)
	}
	for ; c.Valid(); step() {
		rows = append(rows, [2]string{string(c.Key()), string(c.Value())})
	}
	if backwards {
		slices.Reverse(rows)
	}
	return rows, c.Err()
}

func TestReader(t *testing.T) {
	draw := rand.New(rand.NewPCG(1, 2))
	name := filepath.Join(t.TempDir(), "db")
	all := fillForReader(t, name, draw)
	r, err := openReader(t, name)
	if err != nil {
		t.Fatal(err)
	}
	for bucket, want := range all {
		for _, backwards := range []bool{false, true} {
			if got, err := allRows(r, bucket, backwards); err != nil || !slices.Equal(got, want) {
				t.Errorf("%s, backwards %v: %d rows, %v, want %d", bucket, backwards, len(got), err, len(want))
			}
		}
		c, i, exact := r.Cursor([]byte(bucket)), 0, false // one cursor, so that some seeks stay in its leaf
		for range 750 {
			key := []byte(fmt.Sprintf("%06d", draw.IntN(1_000_000)))
			if kind := draw.IntN(3); kind == 0 && len(want) > 0 {
				key = []byte(want[draw.IntN(len(want))][0])
			} else if kind == 1 && len(want) > 0 {
				key = []byte(want[(i+draw.IntN(20))%len(want)][0])
			}
			i, exact = slices.BinarySearchFunc(want, key, func(row [2]string, key []byte) int { return bytes.Compare([]byte(row[0]), key) })
			value, found, err := r.Get(nil, []byte(bucket), key)
			if err != nil || found != exact || found && string(value) != want[i][1] {
				t.Fatalf("%s: get %s: %v, %v, want %v", bucket, key, found, err, exact)
			}
			if c.Seek(key); c.Valid() != (i < len(want)) || c.Valid() && string(c.Key()) != want[i][0] {
				t.Fatalf("%s: seek %s: %v", bucket, key, c.Valid())
			}
			if c.SeekBefore(key); c.Valid() != (i > 0) || c.Valid() && string(c.Key()) != want[i-1][0] {
				t.Fatalf("%s: seek before %s: %v", bucket, key, c.Valid())
			}
		}
	}
	if _, found, err := r.Get(nil, []byte("none"), []byte("k")); found || err != nil {
		t.Errorf("a bucket that does not exist: %v, %v", found, err)
	}
	if c := r.Cursor([]byte("none")); c.Valid() || c.Err() != nil {
		t.Errorf("the same with a cursor: %v", c.Err())
	}
}
