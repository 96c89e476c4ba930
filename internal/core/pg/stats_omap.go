package pg

import (
	"slices"

	"zeph/pkg/store"
)

// omapUsage tracks the total size of a PG's omaps on its primary. The total is neither stored nor replicated: the
// primary first measures every omap in an incremental scan, and afterwards remeasures only the omaps that change.
// Stored object records have no field for that size, and a size that is stored elsewhere would go stale.
type omapUsage struct {
	bytes    uint64               // total of all values in the sizes map
	ofClones uint64               // the part of bytes that belongs to clones
	sizes    map[store.Key]uint64 // size of each omap that is not empty
	changed  map[store.Key]uint64 // omaps to remeasure; the value is host.txns at the omap's last change
	// host.txns when tracking started; the scan waits until that many transactions are durable
	since   uint64
	next    store.Key // where the initial scan continues
	scanned bool      // the initial scan is complete
	reading uint64    // env.intervalSeq when the in-flight read started; 0 if no read is in flight
}

// These limits bound the work in one store read, so that measuring omaps does not delay client reads.
const (
	maxChangedOmaps = 1000
	maxScannedRows  = 100_000 // the scan pauses at the next object boundary after this many omap entries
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
		case store.OpSetOmap, store.OpDeleteOmap, store.OpClone, store.OpCloneOmap, store.OpMove, store.OpMoveOmap:
			if !op.Key.IsTemp() {
				u.changed[op.Key] = h.txns
			}
		case store.OpRemove:
			mayBeInScan := !u.scanned && !op.Key.IsTemp()
			if mayBeInScan || u.sizes[op.Key] > 0 || u.changed[op.Key] > 0 {
				u.changed[op.Key] = h.txns
			}
		// These operations can drop or change objects without naming them, so restart the tracking from scratch.
		case store.OpMakePG, store.OpSplitPG, store.OpRemovePG, store.OpUndo:
			h.omaps = nil
			u = h.trackedOmaps()
		}
	}
}

// isSettled reports whether there is nothing left to measure.
func (u *omapUsage) isSettled() bool { return u != nil && u.scanned && len(u.changed) == 0 }

// omapSlice is one batch of omap measurements, performed in a single store read. It holds both the request and the
// results.
type omapSlice struct {
	txns    uint64      // number of transactions (see host.txns) that the read is guaranteed to reflect
	keys    []store.Key // objects to measure
	sizes   []uint64    // output: the omap size of each object in keys
	scan    bool        // input: whether to continue the initial scan
	from    store.Key   // where the scan resumes; advanced by the read
	scanned bool        // output: whether the initial scan is complete
}

// nextSlice returns the batch that the next read should measure. durable is the number of transactions that are durable
// so far.
func (u *omapUsage) nextSlice(durable uint64) omapSlice {
	keys := sortedKeys(u.changed)
	return omapSlice{
		txns: durable, keys: keys[:min(len(keys), maxChangedOmaps)], scan: !u.scanned && durable >= u.since, from: u.next,
	}
}

// measure performs the batch's measurements and returns a copy of s with the results filled in. It does I/O, so it runs
// outside the PG's state machine.
func (s omapSlice) measure(r store.Reader, pg *store.PGState) omapSlice {
	s.scanned = s.scan && pg.Stats.OmapRows == 0
	if s.scan && !s.scanned {
		s.listOmaps(r, pg.Span)
	}
	for _, k := range s.keys {
		// A removed or corrupt omap counts as empty. Repairing a corrupt omap rewrites it, so it is then measured
		// again.
		size, _ := r.OmapBytes(k)
		s.sizes = append(s.sizes, size)
	}
	return s
}

// listOmaps advances the initial scan, appending the objects that have an omap to s.keys.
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

// record applies the results of a batch of measurements, and reports whether the next batch should start immediately.
func (u *omapUsage) record(s *omapSlice) (more bool) {
	for i, k := range s.keys {
		u.bytes += s.sizes[i] - u.sizes[k]
		if k.IsClone() {
			u.ofClones += s.sizes[i] - u.sizes[k]
		}
		u.sizes[k] = s.sizes[i]
		if s.sizes[i] == 0 {
			delete(u.sizes, k)
		}
		// An omap that changed after transaction s.txns stays in u.changed, because this measurement may be stale.
		if u.changed[k] <= s.txns {
			delete(u.changed, k)
		}
	}
	u.next, u.scanned = s.from, u.scanned || s.scanned
	return !u.scanned || len(s.keys) >= maxChangedOmaps
}
