package pg

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/erasure"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// source is a replica that may have a shard of an object.
type source struct {
	peer    *peer // nil for the primary's own replica
	shard   uint8 // the shard number that the replica is expected to have
	trusted bool  // the replica is a member that is supposed to have the object
}

// shardRequest is a request to one source for a range of its shard.
type shardRequest struct {
	source
	columns erasure.Range
	class   wire.Class
	slowAt  time.Duration // time after which the source is considered slow
	state   requestState
	useless bool // the source has replied that it has no shard of this version
}

type requestState uint8

const (
	requestPending requestState = iota
	requestReplied
	requestFailed // the call failed, and the next tick tries again
)

// sources returns the replicas that may have a shard of an object, with the trusted ones first.
func (ga *gatherer) sources(k store.Key) []source {
	all := append(make([]source, 0, 1+len(ga.group.peers)), source{nil, ga.own.info.Shard, !ga.own.missing.has(k)})
	for _, q := range ga.group.peers {
		if q.info != nil && !q.hasNoReplica {
			all = append(all, source{q, q.shard, q.activated && !q.missing.has(k) && !isBeyondCursor(q.info, k)})
		}
	}
	slices.SortStableFunc(all, func(a, b source) int { return boolOrder(b.trusted) - boolOrder(a.trusted) })
	return all
}

func boolOrder(b bool) int {
	if b {
		return 1
	}
	return 0
}

// requestMore sends the requests that an incomplete stretch needs. It returns false if no further reply could complete
// the stretch.
func (ga *gatherer) requestMore(job *gathering, s *stretch) bool {
	s.requests = slices.DeleteFunc(s.requests, func(r *shardRequest) bool { // forget the sources that have gone down
		return r.peer != nil && ga.group.peerOf(r.peer.id) != r.peer
	})
	if !s.decoding && ga.requestWanted(job, s) {
		return true
	}
	if !s.decoding {
		ga.host.sometimes("pg decodes a shard")
		s.decoding = true
	}
	// The wanted shards come first, because they need no decoding.
	sources := ga.sources(job.key)
	slices.SortStableFunc(sources, func(a, b source) int {
		return boolOrder(b.trusted && s.wants(b.shard)) - boolOrder(a.trusted && s.wants(a.shard))
	})
	expected := ga.expectedShards(s)
	for _, from := range sources {
		if expected.len() < s.K && from.shard != 0 && !expected.has(from.shard) && ga.request(job, s, from, s.hull) {
			expected.add(from.shard)
		}
	}
	// As a last resort, ask everyone, because a replica may have a different shard than expected.
	if !slices.ContainsFunc(s.requests, ga.isPrompt) {
		for _, from := range sources {
			ga.request(job, s, from, s.hull)
		}
	}
	return slices.ContainsFunc(s.requests, func(r *shardRequest) bool { return r.state != requestReplied })
}

func (s *stretch) wants(shard uint8) bool {
	return shard != 0 && int(shard) <= len(s.wanted) && s.wanted[shard-1].Len() > 0
}

// requestWanted requests the wanted ranges directly from the replicas that hold those shards. It returns false if no
// replica holds one of the shards, or if an earlier request has failed, is overdue or returned unusable data.
func (ga *gatherer) requestWanted(job *gathering, s *stretch) bool {
	if len(s.requests) > 0 {
		for i, columns := range s.wanted {
			isComing := func(r *shardRequest) bool { return int(r.shard) == i+1 && ga.isPrompt(r) }
			if !slices.ContainsFunc(s.requests, isComing) && !s.CanRead(i+1, columns) {
				return false
			}
		}
		return true
	}
	var holders []source
	var found shardSet
	for _, from := range ga.sources(job.key) {
		// Recovery also tries a stray, because copying a shard takes k times less traffic than decoding it.
		isStray := from.peer != nil && !from.peer.isMember()
		isWorthTrying := from.trusted || (isStray && job.class == wire.Bulk)
		if s.wants(from.shard) && !found.has(from.shard) && isWorthTrying {
			holders = append(holders, from)
			found.add(from.shard)
		}
	}
	for i, columns := range s.wanted {
		if columns.Len() > 0 && !found.has(uint8(i+1)) {
			return false
		}
	}
	for _, from := range holders {
		ga.request(job, s, from, s.wanted[from.shard-1])
	}
	return true
}

// isPrompt reports whether a request's reply can be expected soon, or is crossing a slow link. That link may be this
// OSD's own, which other shards would have to share.
func (ga *gatherer) isPrompt(r *shardRequest) bool {
	isInTransit := r.peer != nil && ga.cfg.Links.MayCarry(r.peer.id, r.class, r.slowAt, ga.now.Mono)
	return r.state == requestPending && (ga.now.Mono < r.slowAt || isInTransit)
}

// expectedShards returns the shards for which the whole range s.hull has arrived intact, is about to arrive, or is
// known to be zeros because it lies past the end of the shard.
func (ga *gatherer) expectedShards(s *stretch) (set shardSet) {
	add := func(shard int, columns erasure.Range) {
		if shard != 0 && columns.Covers(s.Clip(s.hull, shard, s.Size)) {
			set.add(uint8(shard))
		}
	}
	for shard := 1; shard <= s.K; shard++ {
		add(shard, erasure.Range{})
	}
	for _, p := range s.Pieces {
		if len(p.Corrupt) == 0 {
			add(p.Shard, p.Range)
		}
	}
	for _, r := range s.requests {
		if ga.isPrompt(r) {
			add(int(r.shard), r.columns)
		}
	}
	return set
}

// request asks a source for a range of its shard. It sends nothing and returns false if an earlier request to that
// source already covers the range, has failed or is overdue, or showed that the source has no usable shard.
func (ga *gatherer) request(job *gathering, s *stretch, from source, columns erasure.Range) bool {
	if slices.ContainsFunc(s.requests, func(r *shardRequest) bool {
		isStuck := r.state != requestReplied && !ga.isPrompt(r)
		return r.peer == from.peer && (r.useless || isStuck || r.columns.Covers(columns))
	}) {
		return false
	}
	r := &shardRequest{source: from, columns: columns, class: job.class, slowAt: ga.now.Mono + job.patience(columns)}
	s.requests = append(s.requests, r)
	if from.peer == nil {
		ga.host.readColumns(job.key, job.version, columns, job.class, func(got *columnsRead) {
			ga.handleReply(job, s, r, &got.SubReadReply, got.data)
		})
		return true
	}
	to, _ := ga.host.dest(from.peer.id) // cannot fail, because only OSDs that are up are peers
	body := &wire.SubRead{
		PGHead: wire.PGHead{PG: wire.PG(ga.cfg.PG), Interval: ga.iv.First, Round: ga.group.round, To: to.GID},
		Object: objectOf(job.key), Version: job.version, Offset: columns.From, Length: columns.Len(),
	}
	send := core.Send{To: to, Class: job.class, Type: wire.TypeSubRead, Epoch: ga.Epoch(), Body: body}
	send.Reserved = job.class == wire.Data
	ga.host.call(core.Call{
		Send: send, Expect: int(columns.Len()), Timeout: subWriteTimeout, Patience: 12 * subWriteTimeout,
	}, func(a core.Answered) {
		reply, _ := a.Body.(*wire.SubReadReply)
		ga.handleReply(job, s, r, reply, a.Bulk)
	})
	return true
}

// handleReply handles the outcome of a request. reply is nil if the call failed.
func (ga *gatherer) handleReply(job *gathering, s *stretch, r *shardRequest, reply *wire.SubReadReply, data []byte) {
	if job.then == nil {
		ga.host.recycle(data)
		return
	}
	defer ga.advance(job, s)
	if reply == nil {
		r.state = requestFailed
		return
	}
	if !areValidRanges(reply.Damage, r.columns) {
		reply = &wire.SubReadReply{} // treat a malformed reply as if the source had no shard
	}
	r.state = requestReplied
	job.corrupt = job.corrupt || len(reply.Damage) > 0
	piece := erasure.Piece{Shard: int(reply.Shard), Data: data}
	if r.useless = piece.Shard == 0 || piece.Shard > s.Shards(); !r.useless {
		piece.Range = s.Clip(r.columns, piece.Shard, s.Size)
		r.useless = piece.Len() != uint64(len(data))
	}
	for _, d := range reply.Damage {
		piece.Corrupt = append(piece.Corrupt, erasure.Range{From: d.Offset, To: d.Offset + d.Length})
	}
	if !r.useless {
		s.Pieces = append(s.Pieces, piece)
	}
	isBad := r.useless || len(reply.Damage) > 0
	if r.trusted && isBad && !job.reported.has(r.shard) && ga.isNewest(job.shardedObject) {
		job.reported.add(r.shard)
		ga.noteBadShard(job.key, r.peer, len(reply.Damage) > 0)
	}
}

// noteBadShard arranges a repair after a member's shard has turned out to be corrupt or absent. A nil peer means this
// OSD. The read itself does not wait for the repair.
func (ga *gatherer) noteBadShard(k store.Key, q *peer, corrupt bool) {
	id, unsure := ga.cfg.OSD, ga.own.unsure
	if q != nil {
		id, unsure = q.id, q.info.Unsure
	}
	switch {
	case q != nil && q.target: // Ignore backfill targets, because scrubs compare only the acting set.
	case corrupt:
		ga.counts.corrupt++
		ga.host.logWarn("pg found a corrupt shard", "object", k.String(), "copy", id)
		ga.scrub.noteCorruptReplica()
	case !unsure:
		ga.host.logWarn("pg replica has lost an object or a write to it", "copy", id, "object", k.String())
		ga.group.markUnsure(q)
	}
}
