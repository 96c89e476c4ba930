package pg

import (
	"slices"

	"zeph/internal/core/erasure"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// In an erasure-coded pool, pulls and pushes take the attributes and omap from one replica, as usual. The primary adds
// the data, which it copies or decodes from the other shards (23.15). Each part carries the next range of the
// receiver's shard and the next page of the omap.

// erasureRecovery is the recoveryBackend of an erasure-coded pool.
type erasureRecovery struct {
	*recovery
	gather  shardReads
	decoded map[store.Key]bool // objects that isDecodable has read, or is reading (false)
}

func (*erasureRecovery) bundle(*transfer, *peer) bool { return false }
func (*erasureRecovery) passesUnfound() bool          { return true }
func (*erasureRecovery) mayRejoin(*peer) bool         { return false }
func (*erasureRecovery) mayRevert(store.Key) bool     { return false } // a shard is not a version
func (*erasureRecovery) readsNeedTwoReplicas() bool   { return false } // the settler resolves such doubts instead

// batchLimits ignores a light load, because the parts of a shard are small already, and must first be gathered.
func (rec *erasureRecovery) batchLimits(*peer) batchLimits { return rec.pace().batchLimits() }

// asMissing has the target overwrite its shard in place, because that shard may have the right version.
func (*erasureRecovery) asMissing(k store.Key, need wire.PGVersion) wire.PGMissing {
	return *corruptHere(k, need)
}

// readPart reads only attributes and omap entries.
func (erasureCoded) readPart(r store.Reader, k store.Key, need wire.PGVersion, at part, _ int) *partRead {
	got := &partRead{offset: at.offset, next: part{at.number + 1, at.offset, at.row}}
	rows, more, rowsErr := readRows(r, k, at.row)
	attrs, info, err := r.Attrs(k) // last, so that the version check covers the omap too
	got.check(info, err, need)
	if got.absent || got.corrupt {
		return got
	}
	if rowsErr != nil {
		return &partRead{corrupt: true}
	}
	for _, a := range attrs {
		if at.number == 0 {
			got.attrs = append(got.attrs, wire.Pair{Name: a.Name, Value: a.Value})
		}
	}
	got.addRows(rows, more)
	return got
}

// preparePart fetches the data for the part whose metadata is in p.
func (rec *erasureRecovery) preparePart(tr *transfer, p *wire.PGPush, bulk []byte, then func(data []byte)) {
	if p.Absent || p.Damaged {
		then(bulk)
		return
	}
	code, shard := rec.host.code(), rec.own.info.Shard
	if tr.to != nil {
		shard = tr.to.shard
	}
	if tr.partBytes == 0 { // fixed for the transfer, because a part must be the same when it is sent again
		tr.partBytes = rec.settings.PushBytes / code.K
	}
	columns := erasure.Range{From: p.Offset, To: p.Offset + wholeBlocks(p.Offset, tr.partBytes)}
	columns = code.Clip(columns, int(shard), p.Size)
	p.Last = p.Last && columns.To >= code.Length(int(shard), p.Size)
	rec.gather.readShard(shardedObject{tr.key, tr.need, p.Size}, shard, columns, func(got *gathered) {
		defer got.release()
		switch {
		case !slices.Contains(rec.active, tr): // the transfer's backfill batch was abandoned in the meantime
		case got.outcome == gatherComplete:
			data := make([]byte, columns.Len())
			got.objects[0].ReadShard(data, int(shard), columns)
			then(data)
		case got.outcome == gatherOutdated && tr.to != nil:
			rec.cannotPush(tr, &partRead{corrupt: true})
		default:
			rec.endTransfer(tr)
			rec.markUndecodable(tr.key, tr.need, got.corrupt)
			if tr.batch != 0 {
				rec.backfill.batches[tr.to.id].skip(tr, rec.asMissing(tr.key, tr.need))
			}
		}
	})
}

// isDecodable reports whether all of an object's data has been read from its shards, and otherwise starts reading it.
// If that fails, the object becomes unfound.
func (rec *erasureRecovery) isDecodable(k store.Key) bool {
	if done, started := rec.decoded[k]; started || rec.isUnfound(k) {
		return done
	}
	if rec.decoded == nil {
		rec.decoded = map[store.Key]bool{}
	}
	rec.decoded[k] = false
	rec.host.read(func(r store.Reader) any { return statRecord(r, k) }, func(res any) {
		own, last := res.(storedRecord), rec.own.lastLogged(k) // a removed object has size 0, so there is nothing to read
		if last != nil && !last.Delete && wire.PGVersion(own.Version) != last.Version && !rec.own.missing.has(k) {
			delete(rec.decoded, k) // the record is corrupt or stale, so the object has to be recovered instead (H168)
			rec.group.markUnsure(nil)
			rec.makeMissing(k, last.Version)
			return
		}
		rec.decodeFrom(shardedObject{k, wire.PGVersion(own.Version), own.Size}, 0)
	})
	return false
}

// decodeFrom reads an object from an offset to its end, one part at a time.
func (rec *erasureRecovery) decodeFrom(o shardedObject, offset uint64) {
	if offset == o.size {
		rec.decoded[o.key] = true
		return
	}
	end := min(o.size, offset+wholeBlocks(offset, rec.settings.PushBytes))
	rec.gather.readRanges(o, []erasure.Range{{From: offset, To: end}}, func(got *gathered) {
		got.release()
		if got.outcome == gatherUndecodable {
			delete(rec.decoded, o.key) // so that it is tried again if another replica appears
		} else {
			rec.decodeFrom(o, end)
		}
	})
}

// wouldOverwriteSource protects the shards that a renumbered target keeps from its old number. While an acting member
// is missing an object, the target's old shard may be one of only k that exist (23.2).
//
// Backfill skips an unfound object, but recovery would then replace that shard with a copy from an OSD that returns. So
// backfill also waits while there may be such an OSD (H178).
func (rec *erasureRecovery) wouldOverwriteSource(b *batch) bool {
	return slices.ContainsFunc(b.targetObjects, func(o wire.PGScanObj) bool {
		k := rec.host.keyOf(o.Object)
		switch {
		case o.Shard == b.target.shard:
			return false
		case rec.isUnfound(k):
			return len(rec.group.unaskedSince(o.Version.Epoch)) > 0
		}
		isMissing := func(q *peer) bool { return !q.target && q.missing.has(k) && !rec.canDoWithout(q, k) }
		return rec.own.missing.has(k) || slices.ContainsFunc(rec.group.members(), isMissing)
	})
}

// markUndecodable marks an object as unfound, which it can be even though the primary has its own shard (23.16).
func (rec *erasureRecovery) markUndecodable(k store.Key, need wire.PGVersion, corrupt bool) {
	if rec.group.inDoubt {
		rec.group.undecodable = later(rec.group.undecodable, need)
	}
	rec.markUnfound(k, lostObject{need: need, corrupt: corrupt})
}
