package softstate

import (
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// WeightOf returns the CRUSH weight for a capacity in bytes: 1 per TiB, and never 0.
func WeightOf(size uint64) crush.Weight { return crush.Weight(min(max(size>>24, 1), 1<<31)) }

// Fits reports whether a CRUSH weight matches a capacity in bytes, meaning that it is within 10% of WeightOf(size).
func Fits(w crush.Weight, size uint64) bool {
	return w > 0 && size > 0 && isNear(uint64(w), uint64(WeightOf(size)), 10)
}

// isNear reports whether the larger of two weights exceeds the smaller by at most 1/n, or by a rounding error.
func isNear(a, b, n uint64) bool { return max(a, b)-min(a, b) <= max(1, min(a, b)/n) }

// Resized is an OSD whose capacity has changed since its CRUSH weight last matched that capacity.
type Resized struct {
	OSD    osdmap.OSDID
	Weight crush.Weight
	Size   uint64 // current capacity, in bytes
}

// ResizedOSDs returns the OSDs whose CRUSH weight once matched their capacity, but now differs from it by more than
// 20%. A weight that never matched is assumed to be an operator's choice and is ignored. A deliberate weight that
// happens to equal the capacity is not recognized as such.
//
// A store's capacity also shrinks when other data, such as that of other OSDs, fills its file system. If all OSDs have
// shrunk, their relative weights still distribute data properly, so ResizedOSDs returns none of them.
func (v *View) ResizedOSDs() []Resized {
	const tolerance = 5
	if len(v.Fitted) == 0 {
		return nil
	}
	var all, resized []Resized
	for _, id := range v.SortedOSDs() {
		// Skip stores that have no space left: they report their used space as their size, which is not their true
		// capacity.
		if s, w := v.OSDs[id], v.Fitted[id]; s.Up && w > 0 && w == v.Tree.Weight(id) && s.Beacon.Size > s.Beacon.Used {
			all = append(all, Resized{id, w, s.Beacon.Size})
		}
	}
	shrunk := 0
	for _, r := range all {
		if w := WeightOf(r.Size); w < r.Weight && !isNear(uint64(w), uint64(r.Weight), 2*tolerance) {
			shrunk++
		}
	}
	for _, r := range all {
		w := WeightOf(r.Size)
		if !isNear(uint64(w), uint64(r.Weight), tolerance) && (w > r.Weight || shrunk < len(all) || shrunk == 1) {
			resized = append(resized, r)
		}
	}
	return resized
}
