package disk

// regionBlocks is the size of the regions (4 MiB) that a runIndex describes, and the longest run that it can find. A
// seek costs little beside the transfer of such a run.
const regionBlocks = 1024

// obstacles are the blocks that end a run: those in used but not in except, and all from size on.
type obstacles struct {
	used, except blockSet // except may be nil
	size         uint64
}

// window is a bitmap of two regions, which is enough to measure every run that starts in the first.
type window [2 * regionBlocks / 64]uint64

// load fills a window with the obstacles from base on, which must be the start of a region.
func (o obstacles) load(w *window, base uint64) blockSet {
	first := min(int(base/64), len(o.used))
	n := copy(w[:], o.used[first:])
	if o.except != nil {
		for i, word := range o.except[first : first+n] {
			w[i] &^= word
		}
	}
	if left := o.size - min(o.size, base); left < 2*regionBlocks {
		blockSet(w[:]).set(between(left, 2*regionBlocks), true)
	}
	return w[:]
}

// widen extends e to the obstacles on both sides. It may stop early on a side that has gained regionBlocks.
func (o obstacles) widen(e extent) extent {
	var w window
	base := (max(1, e.start/regionBlocks) - 1) * regionBlocks
	start := base + o.load(&w, base).skipBack(0, e.start-base, false)
	base = e.end() / regionBlocks * regionBlocks
	return between(start, base+o.load(&w, base).skip(e.end()-base, 2*regionBlocks, false))
}

// scan finds the first run of n blocks that starts between from and the end of its region. If there is none, the
// result is as long as the longest run that starts there.
func (o obstacles) scan(from, n uint64) (longest extent) {
	var w window
	base := from / regionBlocks * regionBlocks
	for run := range o.load(&w, base).gaps(between(from-base, 2*regionBlocks)) {
		if run.start >= regionBlocks {
			break
		}
		if run.n >= n {
			return extent{base + run.start, n}
		}
		longest.n = max(longest.n, run.n)
	}
	return longest
}

// runIndex finds a run of a given length without visiting the shorter ones. It has an upper bound for the runs that
// start in each region. Freeing blocks raises the bound, and a search that finds it too high corrects it, so taking
// blocks needs no update.
type runIndex struct {
	// A binary tree, in which node i holds the maximum of nodes 2i and 2i+1. The second half holds the regions.
	bounds []uint16
	scans  uint64 // number of regions that searches have read
}

func (x *runIndex) regions() uint64 { return uint64(len(x.bounds) / 2) }

// cover makes room for a file of size blocks.
func (x *runIndex) cover(size uint64) {
	for x.regions()*regionBlocks < size {
		old := x.bounds[x.regions():]
		x.bounds = make([]uint16, max(2, 2*len(x.bounds)))
		for region, bound := range old {
			x.set(uint64(region), bound)
		}
	}
}

func (x *runIndex) set(region uint64, bound uint16) {
	for i := x.regions() + region; i > 0 && x.bounds[i] != bound; i /= 2 {
		x.bounds[i] = bound
		bound = max(bound, x.bounds[i^1])
	}
}

// add records that the blocks of e are no longer obstacles.
func (x *runIndex) add(o obstacles, e extent) {
	x.cover(o.size)
	run := o.widen(e)
	for at := run.start; at < run.end(); at += regionBlocks - at%regionBlocks {
		region, n := at/regionBlocks, uint16(min(run.end()-at, regionBlocks))
		x.set(region, max(n, x.bounds[x.regions()+region]))
	}
}

// candidate returns the first region, from the given one on, whose bound is at least n.
func (x *runIndex) candidate(region uint64, n uint16) (_ uint64, ok bool) {
	if region >= x.regions() {
		return 0, false
	}
	i := x.regions() + region
	for ; x.bounds[i] < n; i++ {
		for i%2 == 1 { // climb until there is a sibling to the right
			i /= 2
		}
		if i == 0 {
			return 0, false
		}
	}
	for i < x.regions() {
		i *= 2
		if x.bounds[i] < n {
			i++
		}
	}
	return i - x.regions(), true
}

// find returns the start of the first run of n blocks at or after from. n must be between 1 and regionBlocks.
func (x *runIndex) find(o obstacles, from, n uint64) (start uint64, ok bool) {
	for {
		region, ok := x.candidate(from/regionBlocks, uint16(n))
		if !ok {
			return 0, false
		}
		x.scans++
		base := region * regionBlocks
		run := o.scan(max(from, base), n)
		if run.n == n {
			return run.start, true
		}
		if from <= base {
			x.set(region, uint16(run.n))
		}
		from = base + regionBlocks
	}
}
