package pg

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/core/headroom"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// SpaceTracker tracks the free space in this OSD's store and in the stores that its PGs write to. All PGs of an OSD
// share one tracker, because they fill the same stores.
//
// A replica cannot reject a write (7.4), so a primary must never send more than every store can hold, even though the
// primary's view of those stores is stale and other primaries write to them too. A store's usage breaks down as
// follows:
//
//	on disk │ coming: received, but not in the statistics yet │ in flight: sent, not acknowledged │ from other OSDs
//	        └───────────── both reported by the store ────────┘ known to this OSD                  └ estimated
//
// An OSD cannot see other OSDs' in-flight writes to a store, so it limits itself to a share: half of the store's free
// space, divided by the number of OSDs that may write to it. This limit only delays writes when the store is nearly
// full. Ceph has no such limit, because its full ratio leaves 5% of a large disk free.
type SpaceTracker struct {
	stats     store.Stats // state of this OSD's store, as last reported
	firstTxn  uint64      // the store's transaction count when this incarnation started
	known     bool        // the store has reported its stats at least once
	submitted uint64      // transactions submitted by this incarnation
	coming    []growth    // transactions that may not be reflected in the stats field yet, oldest first
	comingSum uint64      // total bytes of the transactions in coming

	stores []*peerSpace // sorted by OSD id; in the local OSD's entry, only the unacked field is used
	news   uint64       // counts updates; a change tells the PGs to retry writes that are waiting for space

	m      *osdmap.Map
	limits headroom.Limits // derived from m
}

// StoreSpace describes a store's space usage, as reported by its OSD.
type StoreSpace struct {
	Used, Size uint64 // bytes
	Coming     uint64 // pending growth not yet included in Used
	Spare      uint64 // see store.Stats
	At         uint64 // when the usage was measured, in microseconds on the reporting OSD's clock
}

// growth records how many bytes one transaction adds to the store's usage.
type growth struct {
	txn   uint64 // transaction number
	bytes uint64
}

// peerSpace is this OSD's record of one store's space usage.
type peerSpace struct {
	osd      osdmap.OSDID
	gid      wire.GID
	reported StoreSpace
	unacked  uint64 // bytes that this OSD's unacknowledged writes may add to the store

	rejected   uint64        // bytes needed by the last write that was rejected for lack of space; 0 if there was none
	rejectedAt time.Duration // when that write was rejected
}

// verdict is the result of a free-space check.
type verdict uint8

const (
	enoughSpace verdict = iota
	spaceLater          // the write has to wait until earlier writes are acknowledged
	noSpace             // the write does not fit until data is deleted from the store
)

// NewSpaceTracker returns an empty tracker. Stores that have not reported yet are assumed to be empty.
func NewSpaceTracker() *SpaceTracker { return &SpaceTracker{} }

// SetOwn records the local store's latest statistics.
func (r *SpaceTracker) SetOwn(st store.Stats) {
	if !r.known {
		r.known, r.firstTxn = true, st.Txns
	}
	r.stats = st
	r.news++
	n := 0
	for n < len(r.coming) && r.coming[n].txn <= st.Txns-r.firstTxn {
		r.comingSum -= r.coming[n].bytes
		n++
	}
	r.coming = slices.Delete(r.coming, 0, n)
}

// AddSubmitted records a transaction submitted to the local store. Every transaction must be recorded, even one that
// uses no space, so that the tracker's transaction count stays in step with the store's.
func (r *SpaceTracker) AddSubmitted(t *store.Txn) {
	r.submitted++
	if n := headroom.WithOverhead(t.Growth()); n > 0 {
		r.coming = append(r.coming, growth{r.submitted, n})
		r.comingSum += n
	}
}

// withdraw corrects the transaction count after the store has rejected a transaction, which the store does not count.
func (r *SpaceTracker) withdraw() { r.submitted-- }

// Own returns the local store's space usage, as reported to other OSDs.
func (r *SpaceTracker) Own(microseconds uint64) StoreSpace {
	return StoreSpace{
		Used: r.stats.Used, Size: r.stats.Size, Coming: r.comingSum, Spare: r.stats.Spare, At: microseconds,
	}
}

// IsOutdated reports whether a primary that knows an earlier result of Own needs a new one. An error of a sixteenth of
// the free space is well within the half that no primary may use. Near the store's limits, every byte counts, because
// writes and backfill have to resume as soon as there is room.
func (r *SpaceTracker) IsOutdated(told StoreSpace, m *osdmap.Map) bool {
	const parts = 16
	own := r.Own(0)
	if told.Size != own.Size || max(told.Spare, own.Spare)-min(told.Spare, own.Spare) > own.Spare/parts {
		return true
	}
	if told.Used == own.Used {
		return false
	}
	least, most := min(told.Used, own.Used), max(told.Used, own.Used)
	slack := (own.Size - min(most, own.Size)) / parts
	return most-least > slack || r.limitsOf(m).StopsRecovery(most+slack, own.Size)
}

// SetPeer records the space usage that another OSD has reported.
func (r *SpaceTracker) SetPeer(id osdmap.OSDID, gid wire.GID, reported StoreSpace) {
	s := r.addStore(id)
	if s.gid == gid && reported.At < s.reported.At {
		return // a newer report has already arrived
	}
	s.gid, s.reported = gid, reported
	r.news++
}

// findStore returns the index of an OSD's record in r.stores, and whether the record exists.
func (r *SpaceTracker) findStore(id osdmap.OSDID) (int, bool) {
	return slices.BinarySearchFunc(r.stores, id, func(s *peerSpace, id osdmap.OSDID) int { return cmp.Compare(s.osd, id) })
}

// addStore returns the record of an OSD's store, creating it if necessary.
func (r *SpaceTracker) addStore(id osdmap.OSDID) *peerSpace {
	i, found := r.findStore(id)
	if !found {
		r.stores = slices.Insert(r.stores, i, &peerSpace{osd: id})
	}
	return r.stores[i]
}

// setUnacked updates one PG's contribution to a store's unacknowledged growth, given its old and new values.
func (r *SpaceTracker) setUnacked(id osdmap.OSDID, before, now uint64) {
	s := r.addStore(id)
	s.unacked = s.unacked - before + now
	if now < before {
		r.news++
	}
}

// unackedAt returns the bytes that this OSD's unacknowledged writes may add to an OSD's store.
func (r *SpaceTracker) unackedAt(id osdmap.OSDID) uint64 {
	if i, found := r.findStore(id); found {
		return r.stores[i].unacked
	}
	return 0
}

// check decides whether a write of n bytes may be sent to an OSD's store. self is this OSD's id.
func (r *SpaceTracker) check(id, self osdmap.OSDID, n uint64, m *osdmap.Map) verdict {
	var s peerSpace
	if i, found := r.findStore(id); found {
		s = *r.stores[i]
	}
	if id == self { // avoid double counting: for the local store, Coming already includes unacked
		s.reported = r.Own(0)
		s.reported.Coming -= min(s.reported.Coming, s.unacked)
	}
	if s.reported.Size == 0 {
		return enoughSpace
	}
	limits := r.limitsOf(m)
	if limits.IsFull(s.reported.Used+n, s.reported.Size) {
		return noSpace
	}
	awaitsOwnCommits := id == self && r.comingSum > 0
	switch {
	case s.unacked+n <= limits.Share(s.reported.Used+s.reported.Coming, s.reported.Size):
		return enoughSpace
	case s.unacked > 0 || s.reported.Coming > 0 || awaitsOwnCommits:
		return spaceLater
	}
	return noSpace
}

// limitsOf returns the space limits that apply under map m. It caches the result for the most recent map.
func (r *SpaceTracker) limitsOf(m *osdmap.Map) headroom.Limits {
	if r.m != m {
		r.m, r.limits = m, headroom.Of(m)
	}
	return r.limits
}

// reportOf returns the last known usage of an OSD's store. self is this OSD's id.
func (r *SpaceTracker) reportOf(id, self osdmap.OSDID) StoreSpace {
	if id == self {
		return r.Own(0)
	}
	if i, found := r.findStore(id); found {
		return r.stores[i].reported
	}
	return StoreSpace{}
}

// noteRejected records that a write was rejected because it did not fit into an OSD's store.
func (r *SpaceTracker) noteRejected(id osdmap.OSDID, growth uint64, now time.Duration) {
	s := r.addStore(id)
	s.rejected, s.rejectedAt = growth, now
}

// rejectionMemory is how long the OSD keeps reporting a rejected write to the monitors.
const rejectionMemory = 10 * time.Minute

// Rejected returns, for each store, the last write that this OSD has recently rejected because it did not fit.
func (r *SpaceTracker) Rejected(now time.Duration) []wire.RejectedWrite {
	var list []wire.RejectedWrite
	for _, s := range r.stores {
		if s.rejected > 0 && now < s.rejectedAt+rejectionMemory {
			list = append(list, wire.RejectedWrite{OSD: s.osd, Bytes: s.rejected})
		}
	}
	return list
}

// isTooFullFor reports whether the local store is too full to accept the given number of bytes from recovery (7.4).
// urgent means that a client is waiting for the object.
func (h *host) isTooFullFor(bytes uint64, urgent bool) bool {
	s := h.space.Own(0)
	used, limits := s.Used+s.Coming+headroom.WithOverhead(bytes), h.space.limitsOf(h.m)
	if urgent {
		return limits.StopsUrgentRecovery(used, s.Size)
	}
	return limits.StopsRecovery(used, s.Size)
}

// isPeerTooFullFor is like isTooFullFor, for another OSD's store as last reported.
func (h *host) isPeerTooFullFor(id osdmap.OSDID, bytes uint64) bool {
	s := h.space.reportOf(id, h.cfg.OSD)
	return h.space.limitsOf(h.m).StopsRecovery(s.Used+headroom.WithOverhead(bytes), s.Size)
}

// ownSpace returns the local store's space usage, as reported to the primary.
func (h *host) ownSpace() StoreSpace {
	return h.space.Own(uint64(h.now.Mono.Microseconds()))
}
