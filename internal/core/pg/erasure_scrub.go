package pg

import (
	"fmt"
	"slices"

	"zeph/internal/core/erasure"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Each shard of an object holds different data, so a deep scrub cannot compare their digests. Instead, it reduces each
// shard to a short summary, called a fold, and checks that the folds form a valid stripe (23.17).

// erasureScrub is the scrubBackend of an erasure-coded pool.
type erasureScrub struct{ *scrubber }

func (s erasureScrub) assess(k store.Key, want wire.PGVersion, deleted bool, intact int) prognosis {
	switch {
	case deleted || want.IsZero():
		return s.assessReplicas(k, want, deleted, intact)
	case s.canDecode(k, want):
		return repairable
	}
	return tooFewShards
}

// foldShard replaces the digest of a shard's data with its fold. The fold includes the hole after the shard's end,
// which a later write may turn into data. foldShard does I/O, so it runs outside the state machine.
func foldShard(r store.Reader, k store.Key, o *wire.PGScrubObj) {
	o.Data = 0
	if len(o.Damage) > 0 {
		return
	}
	fold := make([]byte, erasure.FoldSize)
	var data []byte
	for column := uint64(0); column < o.Size; column += store.CachedBytes {
		var err error
		if data, _, err = r.Read(data[:0], k, column, store.CachedBytes); err != nil {
			o.Damage = []wire.PGDamage{{Part: store.PartData.String(), Offset: column, Length: o.Size - column}}
			return
		}
		erasure.Fold(fold, column, data)
	}
	o.Fold = fold
}

// checkParity checks the folds of the shards in in.Right. If one of them is wrong, checkParity moves it to in.Wrong and
// returns its OSD. If it cannot tell which one is wrong, it sets in.Why.
func (s erasureScrub) checkParity(in *Inconsistency) (wrongOSD osdmap.OSDID) {
	folds, osds := make([][]byte, s.iv.Size), make([]osdmap.OSDID, s.iv.Size)
	for _, c := range s.replicas {
		if o := c.objects[in.key]; len(o.Fold) == erasure.FoldSize && slices.Contains(in.Right, c.osd) {
			folds[o.Shard-1], osds[o.Shard-1] = o.Fold, c.osd
		}
	}
	shard, ok := s.host.code().CheckFolds(folds)
	switch {
	case ok:
		return osdmap.NoOSD
	case shard == 0:
		in.Why = "the parity does not match the data, although all checksums are correct, " +
			"and too few shards agree to tell which is wrong"
		return osdmap.NoOSD
	}
	s.host.sometimes("pg scrub finds a wrong shard with valid checksums")
	wrongOSD = osds[shard-1]
	in.Right = slices.DeleteFunc(in.Right, func(id osdmap.OSDID) bool { return id == wrongOSD })
	what := fmt.Sprintf("shard %d does not match the other shards", shard)
	in.Wrong = append(in.Wrong, WrongCopy{OSD: wrongOSD, What: what})
	return wrongOSD
}

// canDecode reports whether the acting OSDs have k intact blocks in each stripe of a version of an object.
func (s erasureScrub) canDecode(k store.Key, v wire.PGVersion) bool {
	object := erasure.Object{Code: s.host.code()}
	for _, c := range s.replicas {
		o := c.objects[k]
		isRecord := func(d wire.PGDamage) bool { return d.Part == store.PartObject.String() }
		if o.Version != v || o.Shard == 0 || int(o.Shard) > object.Shards() || slices.ContainsFunc(o.Damage, isRecord) {
			continue
		}
		piece := erasure.Piece{Shard: int(o.Shard), Range: erasure.Range{To: o.Size}}
		for _, d := range o.Damage {
			piece.Corrupt = append(piece.Corrupt, erasure.Range{From: d.Offset, To: d.Offset + d.Length})
		}
		object.Size, object.Pieces = o.Size, append(object.Pieces, piece)
	}
	for shard := 1; shard <= object.K; shard++ {
		if !object.CanRead(shard, erasure.Range{To: object.Length(shard, object.Size)}) {
			return false
		}
	}
	return len(object.Pieces) > 0
}
