package pg

import (
	"slices"

	"zeph/pkg/store"
)

// omapUsage tracks the total size of a PG's omaps on its primary. The total is neither stored nor replicated: the
// primary measures every omap once, in slices, and from then on measures only those that change (decision 0024).
type omapUsage struct {
	bytes   uint64               // sum of sizes
	sizes   map[store.Key]uint64 // size of each omap that is not empty
	changed map[store.Key]uint64 // omaps to measure again, with host.txns as of their last change
	since   uint64               // host.txns when tracking began; the scan waits until those transactions are durable
	next    store.Key            // where the initial scan continues
	scanned bool                 // the initial scan is complete
	reading uint64               // host.intervalSeq of the read that is in flight; 0 if there is none
}

// Limits for one read, so that measuring does not keep clients' reads waiting.
const (
	maxChangedOmaps = 1000
	maxScannedRows  = 100_000 // the scan pauses after the object that reaches this many omap entries
)

// trackedOmaps returns the PG's omap usage, and starts tracking it if necessary.
func (h *host) trackedOmaps() *omapUsage {
	if h.omaps == nil {
		h.omaps = &omapUsage{sizes: map[store.Key]uint64{}, changed: map[store.Key]uint64{}, since: h.txns}
	}
	return h.omaps
}

// noteOmapChanges records which omaps the newest transaction changes.
func (h *host) noteOmapChanges(t *store.Txn) {
	if h.iv.Primary != h.cfg.OSD {
		h.omaps = nil
		return
	}
	u := h.trackedOmaps()
	for i := range t.Ops {
		switch op := &t.Ops[i]; op.Kind {
		case store.OpSetOmap, store.OpDeleteOmap:
			u.changed[op.Key] = h.txns
		case store.OpRemove:
			if !u.scanned || u.sizes[op.Key] > 0 || u.changed[op.Key] > 0 {
				u.changed[op.Key] = h.txns
			}
		case store.OpMakePG, store.OpSplitPG, store.OpRemovePG: // objects may be gone without having been removed
			h.omaps = nil
			u = h.trackedOmaps()
		}
	}
}

// isSettled reports whether there is nothing left to measure.
func (u *omapUsage) isSettled() bool { return u != nil && u.scanned && len(u.changed) == 0 }

// omapSlice is the measuring that one read does.
type omapSlice struct {
	txns    uint64      // host.txns, counting only the transactions that the read is sure to reflect
	keys    []store.Key // objects to measure
	sizes   []uint64    // their sizes, in the result
	scan    bool        // continue the initial scan at from
	from    store.Key   // in the result, where the scan continues
	scanned bool        // in the result, the scan is complete
}

// nextSlice returns what the next read should measure, given the transactions that are durable.
func (u *omapUsage) nextSlice(durable uint64) omapSlice {
	keys := sortedKeys(u.changed)
	return omapSlice{
		txns: durable, keys: keys[:min(len(keys), maxChangedOmaps)], scan: !u.scanned && durable >= u.since, from: u.next,
	}
}

// measure returns the slice with its results. It runs outside the core.
func (s omapSlice) measure(r store.Reader, pg *store.PGState) omapSlice {
	s.scanned = s.scan && pg.Stats.OmapRows == 0
	if s.scan && !s.scanned {
		s.listOmaps(r, pg.Span)
	}
	for _, k := range s.keys {
		size, _ := store.OmapBytes(r, k) // a removed or corrupt omap counts as empty; a repair changes it again
		s.sizes = append(s.sizes, size)
	}
	return s
}

// listOmaps adds the next objects that have an omap to the slice.
func (s *omapSlice) listOmaps(r store.Reader, span store.Span) {
	from, to := span.Bounds()
	if s.from.Compare(from) > 0 {
		from = s.from
	}
	items, more, err := r.List(from, to, 0)
	if err != nil {
		return // the next read tries again
	}
	s.keys = slices.Clip(s.keys)
	rows := uint64(0)
	for _, it := range items {
		if rows >= maxScannedRows {
			return
		}
		if it.Info.OmapRows > 0 {
			s.keys, rows = append(s.keys, it.Key), rows+it.Info.OmapRows
		}
		s.from = it.Key.Next()
	}
	s.scanned = !more
}

// record applies the results of a slice, and reports whether the next slice should follow immediately.
func (u *omapUsage) record(s *omapSlice) (more bool) {
	for i, k := range s.keys {
		u.bytes += s.sizes[i] - u.sizes[k]
		if u.sizes[k] = s.sizes[i]; s.sizes[i] == 0 {
			delete(u.sizes, k)
		}
		if u.changed[k] <= s.txns { // otherwise the read may have missed the last change
			delete(u.changed, k)
		}
	}
	u.next, u.scanned = s.from, u.scanned || s.scanned
	return !u.scanned || len(s.keys) >= maxChangedOmaps
}
