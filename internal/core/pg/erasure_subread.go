package pg

import (
	"errors"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/erasure"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// subReader serves the primary's reads of this replica's shards (23.13). It needs neither a lease nor an activation,
// because each request names the version that it wants.
type subReader struct {
	*env
	own erasureUndo

	unanswered []core.Request
}

// handleSubRead passes a sub-read to the replica. It rejects one that does not come from the current primary, which
// then does not have to wait for a timeout.
func (pg *PG) handleSubRead(r core.Received, s *wire.SubRead) {
	pg.adoptIntervalStart(r)
	_, from, _ := pg.headFor(r)
	fromPrimary := pg.isCurrent(r) && from == pg.iv.Primary
	if pg.isDiscarded() || pg.subReader() == nil || !fromPrimary || !pg.rep.backend.enterRound(s.Round) {
		pg.host.fail(r.Request, wire.Busy.Errorf("pg %v: the sender is not its primary in epoch %d",
			pg.cfg.PG, pg.Epoch()))
		return
	}
	if !pg.rejectMalformed(r) {
		pg.subReader().handle(r, s, pg.rep.activated)
	}
}

func (sr *subReader) handle(r core.Received, s *wire.SubRead, activated bool) {
	sr.unanswered = append(sr.unanswered, r.Request)
	k, columns := sr.host.keyOf(s.Object), erasure.Range{From: s.Offset, To: s.Offset + s.Length}
	read := func() {
		sr.host.readColumns(k, s.Version, columns, r.Class, func(got *columnsRead) {
			sr.unanswered = slices.DeleteFunc(sr.unanswered, func(id core.Request) bool { return id == r.Request })
			sr.host.emit(core.Reply{To: r.Request, Epoch: sr.Epoch(), Body: &got.SubReadReply, Bulk: got.data})
		})
	}
	if activated {
		read()
	} else {
		sr.own.uncover(k, s.Version, read)
	}
}

// isReading reports whether a request is a sub-read that awaits its reply.
func (sr *subReader) isReading(r core.Request) bool { return slices.Contains(sr.unanswered, r) }

// failAll rejects all unanswered sub-reads at the end of the interval.
func (sr *subReader) failAll(err *wire.Error) {
	for _, r := range sr.unanswered {
		sr.host.fail(r, err)
	}
}

// columnsRead is the result of reading a range of a shard.
type columnsRead struct {
	wire.SubReadReply
	data []byte
}

// readColumns reads a range of the local shard of an object, provided that it has version v. class is wire.Data if the
// read is for a client.
func (h *host) readColumns(k store.Key, v wire.PGVersion, columns erasure.Range, class wire.Class,
	then func(*columnsRead)) {
	code := h.code()
	h.readWith(core.Read{Client: class == wire.Data, Do: func(r store.Reader) any {
		got, err := readShard(r, code, k, store.Version(v), columns)
		if errors.Is(err, store.ErrNotFound) {
			return &columnsRead{}
		}
		if err != nil { // treat any error as corruption; if the store has failed, the OSD exits anyway
			got = new(columnsRead)
			got.Damage = []wire.PGDamage{{Part: store.PartObject.String()}}
		}
		return got
	}}, func(res any) { then(res.(*columnsRead)) })
}

// readShard reads columns of a shard and skips corrupt blocks, so that each affects only its own stripe. It does I/O,
// so it runs outside the state machine.
func readShard(r store.Reader, code erasure.Code, k store.Key, v store.Version,
	columns erasure.Range) (*columnsRead, error) {
	info, err := r.Stat(k)
	got := &columnsRead{SubReadReply: wire.SubReadReply{Shard: info.Shard}}
	isWanted := func() bool { return info.Version == v && info.Shard == got.Shard && info.Shard != 0 }
	if err == nil && isWanted() {
		columns = code.Clip(columns, int(info.Shard), info.Size)
	}
	for err == nil && isWanted() && columns.Len() > 0 {
		var data []byte
		data, info, err = r.Read(got.data, k, columns.From, columns.Len())
		bad := erasure.Range{From: columns.To, To: columns.To}
		if corrupt, ok := errors.AsType[*store.CorruptError](err); ok && corrupt.Part == store.PartData {
			end := wholeBlocksEnd(corrupt.Off + max(1, corrupt.Len))
			bad = columns.Intersect(erasure.Range{From: corrupt.Off, To: end})
			corruption := wire.PGDamage{Part: corrupt.Part.String(), Offset: bad.From, Length: bad.Len()}
			got.Damage = append(got.Damage, corruption)
			data, info, err = r.Read(got.data, k, columns.From, bad.From-columns.From)
		}
		got.data, columns.From = append(data, make([]byte, bad.Len())...), bad.To
	}
	if err == nil && !isWanted() {
		err = store.ErrNotFound
	}
	return got, err
}

// wholeBlocksEnd rounds an offset up to a block boundary.
func wholeBlocksEnd(offset uint64) uint64 {
	return (offset + store.BlockSize - 1) / store.BlockSize * store.BlockSize
}
