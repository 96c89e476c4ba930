package disk

import (
	"bytes"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"zeph/internal/disk/boltmeta"
	"zeph/internal/test/testenv"
)

// TestEveryBit flips each bit of a small index in turn. Every read must give the right answer or an error, both at once
// and after more writes and a checkpoint. The quick run tries a seeded sample of the bits.
func TestEveryBit(t *testing.T) {
	t.Parallel()
	for seed, mode := range []flipMode{flipClosed, flipClosedLarge, flipOpen} {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			f := newFlipper(t, mode)
			bits := f.bits()
			rand.New(rand.NewPCG(uint64(seed), 0)).Shuffle(len(bits), reflect.Swapper(bits))
			bits = bits[:testenv.Size(t, 100, len(bits))]
			outcomes := map[string]int{}
			for _, bit := range bits {
				outcome, err := f.try(bit)
				if err != nil {
					t.Errorf("page %d, byte %d, bit %d: %v", bit/8/tinyPage, bit/8%tinyPage, bit%8, err)
				}
				outcomes[outcome]++
			}
			t.Logf("%d flips: %v", len(bits), outcomes)
			if outcomes[someReadsFail] == 0 || outcomes[allReadsRight] == 0 {
				t.Error("some flips should fail reads, and some should not")
			}
		})
	}
}

// flipMode is the state of the store when the bit flips.
type flipMode string

const (
	flipClosed      flipMode = "closed"
	flipClosedLarge flipMode = "closed and large" // Open checks only the top of the tree
	flipOpen        flipMode = "open"
)

// Outcomes of a flip.
const (
	allReadsRight = "all reads are right"
	someReadsFail = "some reads fail"
	storeStops    = "the store stops"
	wrongAnswer   = "wrong"
)

// flipper tries flips on the store of buildTiny.
type flipper struct {
	t             *testing.T
	mode          flipMode
	dir, index    string
	files         map[string][]byte // the intact store
	before, after []answer          // the right answers before and after changeTiny
}

func newFlipper(t *testing.T, mode flipMode) *flipper {
	dir, err := os.MkdirTemp("/dev/shm", "zeph-test") // syncs would take most of the time
	if err != nil {
		dir = t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	buildTiny(t, dir)
	f := &flipper{t: t, mode: mode, dir: dir, index: filepath.Join(dir, dbName), files: map[string][]byte{}}
	f.eachFile(func(name string) (err error) {
		f.files[name], err = os.ReadFile(name)
		return err
	})
	s, err := openStepped(dir, 0)
	must(t, err)
	f.before = askTiny(s.Store)
	must(t, s.apply(changeTiny))
	f.after = askTiny(s.Store)
	must(t, s.drop())
	for i, a := range f.before {
		if a.failed || f.after[i].failed {
			t.Fatalf("%v: %s fails in an intact store", a.owner, a.what)
		}
	}
	f.restore()
	return f
}

func (f *flipper) eachFile(visit func(name string) error) {
	must(f.t, filepath.WalkDir(f.dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		return visit(name)
	}))
}

func (f *flipper) restore() {
	f.eachFile(os.Remove)
	for name, content := range f.files {
		must(f.t, os.WriteFile(name, content, fileMode))
	}
}

// bits returns the positions of all bits in the pages that are in use, without most of their padding.
func (f *flipper) bits() (bits []int) {
	pages, freelist := livePages(f.t, f.index)
	for _, id := range append(pages, freelist) {
		page := f.files[f.index][id*tinyPage:]
		overflow := int(page[12])
		page = page[:(1+overflow)*tinyPage]
		isTop := page[8] == 2 && page[16] == 1 // a leaf whose elements are buckets
		if f.mode == flipClosedLarge && !isTop {
			continue // Open checks branches in either case, and an unchecked leaf is like one in an open store
		}
		used := min(len(page), len(bytes.TrimRight(page, "\x00"))+16) // the last field may end in zeros
		for bit := range 8 * used {
			bits = append(bits, 8*id*tinyPage+bit)
		}
	}
	return bits
}

func (f *flipper) flip(bit int) {
	file, err := os.OpenFile(f.index, os.O_RDWR, 0)
	must(f.t, err)
	must(f.t, flip(file, bit/8, bit%8), file.Close())
}

// isRepaired takes the first step of Open, and reports whether it has restored the index exactly.
func (f *flipper) isRepaired() bool {
	_, _ = boltmeta.Repair(f.index, f.mode == flipClosed, asWritten) // Open runs into the same error
	content, err := os.ReadFile(f.index)
	return err == nil && bytes.Equal(content, f.files[f.index])
}

func (f *flipper) try(bit int) (outcome string, err error) {
	if f.mode != flipOpen {
		f.flip(bit)
		if f.isRepaired() {
			return allReadsRight, nil
		}
	}
	defer f.restore()
	var checkWhole int64
	if f.mode == flipClosedLarge {
		checkWhole = 1
	}
	s, err := openStepped(f.dir, checkWhole)
	if f.mode == flipOpen {
		must(f.t, err)
		f.flip(bit)
	} else if err != nil {
		return storeStops, nil
	}
	defer func() { _ = s.drop() }()
	failed := map[any]bool{}
	if err := compareAnswers(askTiny(s.Store), f.before, failed); err != nil {
		return wrongAnswer, err
	}
	if s.apply(changeTiny) != nil {
		return storeStops, nil
	}
	if err := compareAnswers(askTiny(s.Store), f.after, failed); err != nil {
		return wrongAnswer, fmt.Errorf("after a checkpoint: %w", err)
	}
	// In the other modes, a page with a corrupt structure fails all its rows until a restart repairs it.
	if f.mode == flipClosed && len(failed) > 1 {
		return wrongAnswer, fmt.Errorf("an intact neighbor is unreadable: %v", failed)
	}
	if len(failed) > 0 {
		return someReadsFail, nil
	}
	return allReadsRight, nil
}

// compareAnswers returns an error for the first wrong answer. It adds the owners whose reads fail to failed.
func compareAnswers(got, want []answer, failed map[any]bool) error {
	for i, a := range got {
		if !a.failed && !reflect.DeepEqual(a.values, want[i].values) {
			return fmt.Errorf("%v: %s: got %+v, want %+v", a.owner, a.what, a.values, want[i].values)
		}
		if a.failed && a.owner != nil {
			failed[a.owner] = true
		}
	}
	return nil
}
