package boltmeta

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"
)

var large = []byte("large")

// specimen is a file that bbolt has open, and a copy of its content in which a test flips bits.
type specimen struct {
	*testing.T
	db      *bbolt.DB
	content []byte
	rows    int // in the bucket "large"
	root    int // offset of that bucket's root, which is a branch
	failed  int // reads that have reported corruption
}

func newSpecimen(t *testing.T, seed uint64) *specimen {
	name := filepath.Join(t.TempDir(), "db")
	s := &specimen{T: t, rows: len(fillForReader(t, name, rand.New(rand.NewPCG(seed, 4)))["large"])}
	r, err := openReader(t, name)
	s.must(err)
	s.db, s.root = r.tx.DB(), int(r.roots["large"].id)*r.size
	s.content, err = os.ReadFile(name)
	s.must(err)
	s.content = s.content[:r.Bytes()]
	return s
}

func (s *specimen) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// reports tells whether a read has reported corruption, which is the only error that it may return.
func (s *specimen) reports(err error) bool {
	if errors.Is(err, ErrDamaged) {
		s.failed++
		return true
	}
	s.must(err)
	return false
}

// separators returns the keys of the root, and the number of bytes that it uses.
func (s *specimen) separators() (keys [][]byte, used int) {
	n, used, err := parseNode(s.content[s.root:])
	s.must(err)
	for i := range n.count {
		keys = append(keys, slices.Clone(n.key(i)))
	}
	return keys, used
}

// readFlipped scans the bucket in both directions, and looks up some of its keys, while one bit is flipped.
func (s *specimen) readFlipped(bit int, keys [][]byte) {
	s.content[bit/8] ^= 1 << (bit % 8)
	defer func() { s.content[bit/8] ^= 1 << (bit % 8) }()
	r, err := NewReader(s.db, bytes.NewReader(s.content))
	if s.reports(err) {
		return
	}
	defer r.Close()
	c := r.Cursor(large)
	c.Seek(nil)
	s.scan(bit, c, c.Next, +1)
	c = r.Cursor(large)
	c.SeekBefore(bytes.Repeat([]byte{0xff}, 7))
	s.scan(bit, c, c.Prev, -1)
	for _, key := range keys {
		if _, found, err := r.Get(nil, large, key); !s.reports(err) && !found {
			s.Fatalf("bit %d: Get misses %s without an error", bit, key)
		}
		c.SeekBefore(append(slices.Clip(key), 0))
		if !s.reports(c.Err()) && (!c.Valid() || !bytes.Equal(c.Key(), key)) {
			s.Fatalf("bit %d: SeekBefore misses %s without an error", bit, key)
		}
	}
}

func (s *specimen) scan(bit int, c *Cursor, step func(), direction int) {
	var previous []byte
	rows := 0
	for ; c.Valid(); step() {
		if rows > 0 && bytes.Compare(c.Key(), previous) != direction {
			s.Fatalf("bit %d: rows are out of order", bit)
		}
		previous = append(previous[:0], c.Key()...)
		rows++
	}
	if !s.reports(c.Err()) && rows != s.rows {
		s.Fatalf("bit %d, direction %+d: %d of %d rows, without an error", bit, direction, rows, s.rows)
	}
}

// TestReaderCorruption flips random bits of a file, and bits in every field of the branch that leads to its rows. The
// Reader must not crash, must return keys in order, and must not skip rows without reporting corruption.
func TestReaderCorruption(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s, random := newSpecimen(t, seed), rand.New(rand.NewPCG(seed, 5))
			metaBits := 8 * 2 * os.Getpagesize()
			for range 300 {
				s.readFlipped(metaBits+random.IntN(8*len(s.content)-metaBits), nil)
			}
			if s.failed == 0 {
				t.Error("no read has failed")
			}
		})
	}
	t.Run("branch", func(t *testing.T) {
		s := newSpecimen(t, 3)
		keys, used := s.separators()
		for bit := range 8 * used {
			at := bit / 8
			isPointer, isLastKey := at < unit*(1+len(keys)) && at%unit == 8, at >= used-len(keys[0])
			if at < unit || isPointer || isLastKey || bit%41 == 0 {
				s.readFlipped(8*s.root+bit, keys)
			}
		}
	})
}

func TestSpecimenIsRepeatable(t *testing.T) {
	if !bytes.Equal(newSpecimen(t, 1).content, newSpecimen(t, 1).content) {
		t.Error("one seed has given two different files")
	}
}

// TestPathsRejectRaisedSeparator checks that bbolt is kept from storing a second copy of a key in the wrong leaf.
func TestPathsRejectRaisedSeparator(t *testing.T) {
	s := newSpecimen(t, 1)
	keys, used := s.separators()
	s.content[s.root+used-1] ^= 0x80
	name := filepath.Join(t.TempDir(), "corrupt")
	s.must(os.WriteFile(name, s.content, 0o600))
	p, err := OpenPaths(name, len(s.content))
	s.must(err)
	defer p.Close()
	s.must(p.Begin())
	s.must(p.Check(large, keys[len(keys)-2], false))
	if !s.reports(p.Check(large, keys[len(keys)-1], false)) {
		t.Error("the write is allowed")
	}
}
