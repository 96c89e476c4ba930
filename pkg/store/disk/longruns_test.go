package disk

import (
	"math"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"

	"zeph/internal/disk/diskspace"
	"zeph/pkg/store"
)

// countingFile is a sparseFile that only counts the attempts to take disk space.
type countingFile struct {
	grown int
	err   error
}

func (f *countingFile) Extend(int64) error     { return f.Fill(0, 0) }
func (*countingFile) Shorten(int64) error      { return nil }
func (*countingFile) Punch(int64, int64) error { return nil }

func (f *countingFile) Fill(int64, int64) error {
	f.grown++
	return f.err
}

// agedSpace returns a file of size blocks in which every other pair of blocks is free.
func agedSpace(size uint64) (*space, *countingFile) {
	f := new(countingFile)
	s := &space{file: f, step: growthStep}
	s.resize(size)
	for block := uint64(2); block < size; block += 4 {
		s.mark(block)
		s.mark(block + 1)
	}
	return s, f
}

// shedExcess does the releaser's work.
func shedExcess(s *space, demand uint64) {
	for below := uint64(math.MaxUint64); below > 0 && s.excess(demand) > 0; {
		below = s.shed(below, s.excess(demand))
	}
}

func allocateAll(t *testing.T, s *space, n uint64) (runs []extent) {
	t.Helper()
	for n > 0 {
		e, err := s.allocate(n)
		must(t, err)
		runs, n = append(runs, e), n-e.n
	}
	return runs
}

func TestLargeWritesAvoidGaps(t *testing.T) {
	t.Parallel()
	const size, writes = 1 << 18, 100
	for _, hasHoles := range []bool{false, true} {
		s, file := agedSpace(size)
		if hasHoles {
			shedExcess(s, 0)
		}
		s.from = size
		allocateAll(t, s, regionBlocks) // the first search reads the whole bitmap
		s.freeRuns.scans, s.vacantRuns.scans = 0, 0
		for range writes {
			if runs := allocateAll(t, s, regionBlocks); len(runs) != 1 {
				t.Fatalf("holes: %t; a large write got %d runs", hasHoles, len(runs))
			}
			if small, err := s.allocateReserved(1); err != nil || small.start >= size {
				t.Fatalf("holes: %t; a small write got %v, %v instead of a gap", hasHoles, small, err)
			}
		}
		if scans := s.freeRuns.scans + s.vacantRuns.scans; scans > 5*writes || file.grown > writes/2 {
			t.Errorf("holes: %t; read %d regions, and grew the file %d times", hasHoles, scans, file.grown)
		}
	}
}

// If the file cannot grow, large writes must get every free block, and the longest runs first.
func TestFullStoreUsesEveryGap(t *testing.T) {
	t.Parallel()
	const size = 1 << 14
	for name, restrict := range map[string]func(*space, *countingFile){
		"capacity": func(s *space, _ *countingFile) { s.limit, s.step = size, 2 },
		"disk":     func(s *space, _ *countingFile) { s.disk = func() uint64 { return 0 } },
		"quota":    func(_ *space, f *countingFile) { f.err = syscall.EDQUOT },
	} {
		s, file := agedSpace(size)
		restrict(s, file)
		s.release(extent{5002, 2})
		if first := allocateAll(t, s, 64)[0]; first != (extent{5000, 6}) {
			t.Errorf("%s: the first run is %v", name, first)
		}
		for s.available() > directBlocks {
			allocateAll(t, s, directBlocks)
		}
		if s.size != size {
			t.Errorf("%s: the file grew to %d blocks", name, s.size)
		}
	}
}

// A store that may not grow must not ask for the disk's free space for each short run, and must grow again once it may.
func TestRefusedGrowthIsRemembered(t *testing.T) {
	t.Parallel()
	for _, hasHoles := range []bool{false, true} {
		s, _ := agedSpace(1 << 16)
		if hasHoles {
			for block := uint64(2); block < 2*regionBlocks; block += 4 {
				s.release(extent{1<<15 + block, 2})
			}
			s.setHole(extent{1 << 15, 2 * regionBlocks}, true)
		}
		calls, free := 0, uint64(100)
		s.keep, s.disk = free, func() uint64 { calls++; return free }
		if runs := allocateAll(t, s, regionBlocks); len(runs) < regionBlocks/4 || calls > 2 {
			t.Errorf("holes: %t; a write of %d runs asked for the free space %d times", hasHoles, len(runs), calls)
		}
		free = 1 << 20
		s.endCheckpoint()
		if runs := allocateAll(t, s, regionBlocks); len(runs) != 1 {
			t.Errorf("holes: %t; with space on the disk, a write got %d runs", hasHoles, len(runs))
		}
	}
}

// A trickle of large writes must not make the file grow and shrink in turn.
func TestNewRunsAreNotShed(t *testing.T) {
	t.Parallel()
	s, _ := agedSpace(1 << 16)
	shedExcess(s, 0)
	before := s.returned
	for range 50 {
		allocateAll(t, s, 16)
		demand := min(s.taken, 16*demandReviews)
		s.measureDemandFrom(s.taken - demand)
		shedExcess(s, demand)
	}
	if s.returned != before {
		t.Errorf("%d blocks were shed", s.returned-before)
	}
}

// TestOverwritesOfMixedSizes ages a half-full store, and compares the indexes with a search of the bitmaps.
func TestOverwritesOfMixedSizes(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 3))
	s := &space{file: new(countingFile), step: 512, limit: 1 << 17}
	objects, owned := make([][]extent, 450), blockSet{}.resized(s.limit)
	for i := range 20_000 {
		o, n := random.IntN(len(objects)), uint64(math.Pow(regionBlocks, random.Float64()))
		s.free(objects[o])
		objects[o] = allocateAll(t, s, n)
		if len(objects[o]) > 8 || s.size > s.limit {
			t.Fatalf("write %d has %d runs, and the file %d blocks", i, len(objects[o]), s.size)
		}
		for _, e := range objects[o] {
			if owned.skip(e.start, e.end(), false) < e.end() || s.holes.skip(e.start, e.end(), false) < e.end() {
				t.Fatalf("%v is in use, waits for a checkpoint, or has a hole", e)
			}
			owned.set(e, true)
		}
		if i%20 > 0 {
			continue
		}
		for _, e := range s.freed {
			owned.set(e, false)
		}
		s.beginCheckpoint()
		s.endCheckpoint()
		shedExcess(s, 0)
		checkFind(t, &s.freeRuns, s.notFree(), random.Uint64N(s.size), n)
		checkFind(t, &s.vacantRuns, s.notVacant(), random.Uint64N(s.size), n)
	}
	t.Logf("%d blocks are in use, %d are backed, and the file has %d", s.inUse-s.inHoles, s.backed(), s.size)
}

func checkFind(t *testing.T, x *runIndex, o obstacles, from, n uint64) {
	t.Helper()
	blocked, want := slices.Clone(o.used), uint64(0)
	for i, word := range o.except {
		blocked[i] &^= word
	}
	for run := range blocked.gaps(between(from, o.size)) {
		if run.n >= n {
			want = run.start
			break
		}
	}
	if got, _ := x.find(o, from, n); got != want {
		t.Fatalf("the first run of %d blocks from %d on starts at %d, want %d", n, from, got, want)
	}
}

// TestAgedStore checks that an object is contiguous up to its last, partial block, and that a restart tells the blocks
// that were preallocated for large writes from the holes below them.
func TestAgedStore(t *testing.T) {
	t.Parallel()
	const small, large = 400, releaseObject + 100
	dir := t.TempDir()
	s := openWithObjects(t, dir, byHand, 0)
	do(t, s, func(t *store.Txn) {
		for n := range uint64(small) {
			t.WriteFull(benchKey(n), noise(4*store.BlockSize, n))
		}
	})
	do(t, s, func(t *store.Txn) {
		for n := uint64(0); n < small; n += 2 {
			t.Remove(benchKey(n))
		}
	})
	settle(t, s)
	for n := range uint64(6) {
		do(t, s, func(t *store.Txn) { t.WriteFull(benchKey(small+n), noise(large, n)) })
		contiguous := uint64(large)
		if n > 0 {
			contiguous = releaseObject // a run that is left over may have no room for the partial block
		}
		must(t, s.views.look(func(r *reader) error {
			o, err := r.find(benchKey(small + n))
			if err == nil && len(r.runs(nil, o, 0, contiguous)) != 1 {
				t.Errorf("object %d is fragmented: %v", n, r.runs(nil, o, 0, large))
			}
			return err
		}))
	}
	must(t, s.Close())
	before := s.blocks
	s = reopen(t, dir, byHand)
	fsckClean(t, s)
	if !before.ownsSpace || diskspace.Holes(before.Name(), 1, func(_, _ int64) {}) != nil {
		return
	}
	for block := range before.size {
		if s.blocks.holes.has(block) && !before.holes.has(block) {
			t.Fatalf("block %d is preallocated, but counts as a hole", block)
		}
	}
}
