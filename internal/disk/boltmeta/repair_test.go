package boltmeta

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"

	"zeph/internal/test/testenv"
)

// makeTree writes a bbolt file that has free pages and two buckets whose B+trees are three levels deep. Each entry's
// value ends with its key.
func makeTree(t *testing.T) (name string) {
	t.Helper()
	name = filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(name, 0o600, &bbolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	for round := range 3 {
		err := db.Update(func(tx *bbolt.Tx) error {
			for _, bucket := range []string{"one", "two"} {
				b, err := tx.CreateBucketIfNotExists([]byte(bucket))
				for i := round; i < 4000 && err == nil; i++ {
					key := fmt.Appendf(nil, "%s %05d", bucket, i*7)
					err = b.Put(key, fmt.Appendf(nil, "round %d of %s", round, key))
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	return name
}

func endsInKey(_, key, value []byte, _ func(_, _ []byte) []byte) bool {
	return bytes.HasSuffix(value, key)
}

// rowsOf returns all entries in the named bbolt file.
func rowsOf(t *testing.T, name string) (rows []string) {
	t.Helper()
	db, err := bbolt.Open(name, 0o600, &bbolt.Options{ReadOnly: true})
	if err == nil {
		err = db.View(func(tx *bbolt.Tx) error {
			return tx.ForEach(func(_ []byte, b *bbolt.Bucket) error {
				return b.ForEach(func(key, value []byte) error {
					rows = append(rows, string(key), string(value))
					return nil
				})
			})
		})
	}
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	return rows
}

// TestRepair flips one bit in each kind of numeric field that bbolt uses without validation.
func TestRepair(t *testing.T) {
	testenv.Long(t, "tries many kinds of corruption")
	name := makeTree(t)
	whole, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	want := rowsOf(t, name)
	m, err := newestMeta(bytes.NewReader(whole))
	if err != nil {
		t.Fatal(err)
	}
	tr := &tree{data: whole, size: m.pageSize(), pages: m.pages(), root: m.root()}
	at := func(id uint64) int { return int(id) * tr.size }
	down := func(id uint64, i int) uint64 {
		n, err := tr.node(id)
		if err != nil {
			t.Fatal(err)
		}
		return n.child(i)
	}
	top := m.root()
	branch := down(top, 1)
	lower := down(branch, 0)
	leaf := lower
	if n, _ := tr.node(lower); !n.leaf {
		leaf = down(lower, 3)
	}
	n, _ := tr.node(leaf)
	key, _, _ := n.row(5)
	b, _ := tr.node(branch)
	inBranch, length, _ := b.row(1)
	inBranch += length - 1
	for _, c := range []struct {
		what     string
		byte     int
		bit      int
		freelist bool
	}{
		{"nothing", 0, -1, false},
		{"page id of a leaf", at(leaf), 3, false},
		{"type of a branch", at(branch) + 8, 0, false},
		{"type of a leaf", at(leaf) + 8, 4, false},
		{"number of a leaf's elements", at(leaf) + 10, 2, false},
		{"number of a branch's elements", at(branch) + 10, 0, false},
		{"number of a leaf's further pages", at(leaf) + 12, 0, false},
		{"number of a branch's further pages", at(branch) + 12, 3, false},
		{"flags of an element", at(leaf) + unit, 0, false},
		{"offset of a row", at(leaf) + 3*unit + 4, 6, false},
		{"length of a key", at(leaf) + 3*unit + 8, 1, false},
		{"length of a value", at(leaf) + 3*unit + 12, 1, false},
		{"page id of a child", at(branch) + 2*unit + 8, 1, false},
		{"page id of a child, out of the file", at(branch) + 2*unit + 14, 1, false},
		{"offset of a branch's key", at(branch) + unit, 0, false},
		{"key of a branch", at(branch) + inBranch, 2, false},
		{"key of a row, out of order", at(leaf) + key, 6, false},
		{"first key of a leaf", at(leaf) + unit*(1+n.count) + 2, 1, false},
		{"page id of a bucket, out of the file", at(top) + unit*3 + 3 + 4, 2, false},
		{"number of free pages", at(m.freelist()) + 10, 1, true},
		{"a free page", at(m.freelist()) + unit + 8*2, 1, true},
		{"type of the list of free pages", at(m.freelist()) + 8, 1, true},
	} {
		rotten := slices.Clone(whole)
		if c.bit >= 0 {
			rotten[c.byte] ^= 1 << c.bit
		}
		if err := os.WriteFile(name, rotten, 0o600); err != nil {
			t.Fatal(err)
		}
		r, err := Repair(name, true, endsInKey)
		turned := c.bit >= 0 && !c.freelist
		if err != nil || r.Freelist != c.freelist || turned != (len(r.Bits) == 1) || turned && r.Bits[0] != int64(c.byte) {
			t.Errorf("%s: %+v, %v; expected byte %d", c.what, r, err, c.byte)
			continue
		}
		if got := rowsOf(t, name); !slices.Equal(got, want) {
			t.Errorf("%s: %d rows, expected %d", c.what, len(got), len(want))
		}
		if r, err := Repair(name, true, endsInKey); err != nil || r.Freelist || len(r.Bits) > 0 {
			t.Errorf("%s: a second time: %+v, %v", c.what, r, err)
		}
	}

	for what, corrupt := range map[string]func([]byte){
		"a sector of zeros":              func(b []byte) { clear(b[at(leaf):][:512]) },
		"a bucket that begins at a leaf": func(b []byte) { binary.NativeEndian.PutUint64(b[at(top)+unit*3+3:], leaf) },
	} {
		rotten := slices.Clone(whole)
		corrupt(rotten)
		if err := os.WriteFile(name, rotten, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Repair(name, true, endsInKey); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v", what, err)
		}
		if got, err := os.ReadFile(name); err != nil || !bytes.Equal(got, rotten) {
			t.Errorf("%s: the file was changed, or cannot be read: %v", what, err)
		}
	}
}

// cachedDisk is a disk behind a Linux-style page cache. After a failed sync, the written pages are marked clean even
// though they never reached the disk, and reads still return their new contents.
type cachedDisk struct {
	cache, disk []byte
	dirty       [][2]int
	fails       bool
}

func (d *cachedDisk) WriteAt(b []byte, at int64) (int, error) {
	d.dirty = append(d.dirty, [2]int{int(at), int(at) + len(b)})
	return copy(d.cache[at:], b), nil
}

func (d *cachedDisk) Sync() error {
	written := d.dirty
	d.dirty = nil
	if d.fails {
		return errors.New("input/output error")
	}
	for _, w := range written {
		copy(d.disk[w[0]:w[1]], d.cache[w[0]:w[1]])
	}
	return nil
}

// TestFailedSync checks that Repair makes the newest commit durable. After a failed sync, that
// commit may be only in the cache.
func TestFailedSync(t *testing.T) {
	whole, err := os.ReadFile(makeTree(t))
	if err != nil {
		t.Fatal(err)
	}
	d := &cachedDisk{cache: slices.Clone(whole), disk: whole, fails: true}
	before, err := newestMeta(bytes.NewReader(d.disk))
	if err != nil {
		t.Fatal(err)
	}
	next := *before
	binary.NativeEndian.PutUint64(next[48:], before.commit()+1)
	binary.NativeEndian.PutUint64(next[summed:], next.sum())
	if err := next.write(d); err == nil {
		t.Fatal("the sync did not fail")
	}
	d.fails = false
	if err := d.Sync(); err != nil { // writes nothing, because no page is dirty anymore
		t.Fatal(err)
	}
	found, err := newestMeta(bytes.NewReader(d.cache))
	if err != nil || found.commit() != next.commit() {
		t.Fatalf("the cache shows commit %d, %v", found.commit(), err)
	}
	if err := found.write(d); err != nil {
		t.Fatal(err)
	}
	if kept, err := newestMeta(bytes.NewReader(d.disk)); err != nil || *kept != next {
		t.Errorf("the disk has commit %d, the start found %d: %v", kept.commit(), next.commit(), err)
	}
}

// TestRepairKey flips two bits of a key, each of which alone breaks the key order.
func TestRepairKey(t *testing.T) {
	name := makeTree(t)
	whole, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	want := rowsOf(t, name)
	if err := os.WriteFile(name, bytes.ReplaceAll(whole, []byte("two 00707round"), []byte("TWo 00707round")), 0o600); err != nil {
		t.Fatal(err)
	}
	if r, err := Repair(name, true, endsInKey); err != nil || len(r.Bits) != 2 || !slices.Equal(rowsOf(t, name), want) {
		t.Errorf("%+v, %v, or other entries", r, err)
	}
}
