package boltmeta

// windowBytes is how much of a mapped file Linux adds to the process's resident set at each page fault. Scattered
// reads therefore make up to sixteen times as many bytes resident as they use.
const windowBytes = 64 << 10

// Limits on the windows that stay resident.
const (
	scanWindows = 32 << 20 / windowBytes // in a check of the whole file, which returns to the same windows often
	pathWindows = 4 << 20 / windowBytes  // in Paths, whose map duplicates bbolt's
)

// noteRead records that n bytes of t.data have been read at an offset.
func (t *tree) noteRead(offset, n int) {
	if t.windows == nil {
		t.windows = make(map[int]struct{})
	}
	for w := offset / windowBytes; w <= (offset+n-1)/windowBytes; w++ {
		t.windows[w] = struct{}{}
	}
}

// limitResident keeps a scan from making the whole file resident. Releasing the pages discards the changes to them, so
// it stops once a bit has been repaired, and must not be called while repairBit tries one.
func (t *tree) limitResident() {
	if len(t.windows) >= scanWindows && len(t.flipped) == 0 {
		release(t.data)
		clear(t.windows)
	}
}

// Resident estimates how many bytes of the file the transaction has made resident in bbolt's memory map, assuming that
// it has changed the keys that were checked since Begin. They stay resident until Trim.
func (p *Paths) Resident() int { return len(p.tree.windows) * windowBytes }
