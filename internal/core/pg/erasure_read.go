package pg

import (
	"errors"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/erasure"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

func (ws *erasureIO) readObject(k store.Key, read core.Read, then func(any)) {
	ws.gather.readObject(k, read, then)
}
func (ws *erasureIO) holders(k store.Key) []osdmap.OSDID { return ws.gather.holders(k) }
func (ws *erasureIO) waitsFor(k store.Key) (Waits, bool) { return ws.gather.waitsFor(k) }

// holders returns the members that have an object's data shards, in order, or nil if a shard has to be decoded.
func (ga *gatherer) holders(k store.Key) []osdmap.OSDID {
	ids, found := make([]osdmap.OSDID, ga.host.code().K), shardSet(0)
	for _, from := range ga.sources(k) {
		if from.trusted && from.shard != 0 && int(from.shard) <= len(ids) && !found.has(from.shard) {
			found.add(from.shard)
			ids[from.shard-1] = ga.cfg.OSD
			if from.peer != nil {
				ids[from.shard-1] = from.peer.id
			}
		}
	}
	if found.len() < len(ids) {
		return nil
	}
	return ids
}

// readObject runs a read twice: first to learn which ranges it needs, and again once their shards have arrived. If they
// cannot be collected, the callback gets nil.
func (ga *gatherer) readObject(k store.Key, read core.Read, then func(any)) {
	through := func(view objectView, then func(*objectView)) {
		pass := read
		pass.MaySkip = read.MaySkip && view.objects == nil // collecting the shards again would cost too much
		pass.Do = func(r store.Reader) any {
			view := view
			view.Reader = r
			view.result = read.Do(&view)
			if metered, ok := r.(replyReserver); ok {
				metered.ReserveReply(int(min(view.wanted, store.MaxWrite)))
			}
			return &view
		}
		ga.host.readWith(pass, func(res any) {
			if isSkipped(res) {
				res = &objectView{result: res}
			}
			then(res.(*objectView))
		})
	}
	through(objectView{}, func(first *objectView) {
		o := shardedObject{k, wire.PGVersion(first.info.Version), first.info.Size}
		// If the stored version contradicts the PG log, return the result as is: the caller checks for that.
		if len(first.ranges) == 0 || !ga.isNewest(o) {
			then(first.result)
			return
		}
		ga.readRanges(o, first.ranges, func(got *gathered) {
			if got.outcome != gatherComplete {
				got.release()
				then(nil)
				return
			}
			through(objectView{info: first.info, ranges: first.ranges, objects: got.objects}, func(second *objectView) {
				got.release()
				if second.changed {
					second.result = nil
				}
				then(second.result)
			})
		})
	})
}

// replyReserver is the reader of a runtime that limits the memory of reads. A read waits for its reply's memory before
// it collects shards, or the reads of slow clients would hold all of the memory for shards while they wait.
type replyReserver interface {
	// ReserveReply sets n bytes aside for the request's next read. If it cannot, the runtime reruns this read later.
	ReserveReply(n int)
}

// objectView is a store.Reader whose Read returns an object's data rather than the local shard. While the objects field
// is nil, Read only records the requested ranges. It deliberately does not implement store.Locator, which would expose
// the raw shard.
type objectView struct {
	store.Reader
	info    store.Info        // the object as the first run saw it
	ranges  []erasure.Range   // the ranges that the first run read
	objects []*erasure.Object // in the second run: the pieces for each range
	wanted  uint64            // total length of ranges
	changed bool              // a repair replaced the local shard between the two runs
	result  any
}

// Bytes implements core.Sized.
func (v *objectView) Bytes() int {
	if s, ok := v.result.(core.Sized); ok {
		return s.Bytes()
	}
	return 0
}

// errChanged aborts the second pass of an erasure-coded read if the object's version or the requested ranges differ
// from the first pass.
var errChanged = errors.New("the object changed during the read")

// Read implements store.Reader.
func (v *objectView) Read(dst []byte, k store.Key, off, n uint64) ([]byte, store.Info, error) {
	info, err := v.Stat(k)
	r := erasure.Range{From: off, To: off + n}.Intersect(erasure.Range{To: info.Size})
	if err != nil || r.Len() == 0 {
		return dst, info, err
	}
	if v.objects == nil {
		// Stop recording ranges once their total exceeds the limit, because the read will then fail anyway.
		if v.wanted <= store.MaxWrite {
			v.info, v.ranges, v.wanted = info, append(v.ranges, r), v.wanted+r.Len()
		}
		return dst, info, nil
	}
	at := slices.Index(v.ranges, r)
	if v.changed = at < 0 || info.Version != v.info.Version; v.changed {
		return dst, info, errChanged
	}
	from := len(dst)
	if dst, err = extend(v.Reader, dst, int(r.Len())); err == nil {
		v.objects[at].Read(dst[from:], r)
	}
	return dst, info, err
}

// extend grows dst by n bytes with undefined contents. If r is a core.Extender, the bytes are charged to the daemon's
// memory budget, like data read from the store.
func extend(r store.Reader, dst []byte, n int) ([]byte, error) {
	if metered, ok := r.(core.Extender); ok {
		return metered.Extend(dst, n)
	}
	return slices.Grow(dst, n)[:len(dst)+n], nil
}
