package disk

import (
	"math"
	"slices"
	"testing"
)

func TestLastFreeUnits(t *testing.T) {
	t.Parallel()
	s := &space{units: &unitSearch{}}
	s.resize(10*unitBlocks + 5)
	s.mark(3*unitBlocks + 7)
	s.mark(9 * unitBlocks)
	search := func() (found []extent) {
		for end := uint64(math.MaxUint64); end > 0; {
			e := s.lastFree(end, 4*unitBlocks)
			end = e.start
			if e.n > 0 {
				s.used.set(e, true)
				found = append(found, e)
			}
		}
		return found
	}
	units := func(first, n uint64) extent { return extent{first * unitBlocks, n * unitBlocks} }
	if got, want := search(), []extent{{10 * unitBlocks, 5}, units(5, 4), units(4, 1), units(1, 2)}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if !s.units.exhausted {
		t.Error("the next search would scan the file again")
	}
	s.release(extent{9 * unitBlocks, 1})
	if got := search(); !slices.Equal(got, []extent{units(9, 1)}) {
		t.Errorf("after a unit's last block was freed: %v", got)
	}
}
