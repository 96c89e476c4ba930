package pg

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/core/erasure"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// erasureCoded is the type of pool in which each member stores one shard of every object (section 23 of the protocol).
// Besides its backends, it adds three parts:
//
//	primary ─┬─ gatherer    collects shards for reads, partial writes and recovery
//	         └─ settler     decides when writes can no longer be undone
//	replica ─── subReader   serves the gatherer's reads
type erasureCoded struct{}

// isErasure reports whether the PG belongs to an erasure-coded pool. Only construction, validation and reporting may
// ask; see TestErasureStaysBehindItsSeam.
func (h *host) isErasure() bool { return h.pool.K > 0 }

// code returns the pool's erasure code.
func (h *host) code() erasure.Code {
	return erasure.Code{K: int(h.pool.K), M: int(h.pool.Size - h.pool.K)}
}

func (erasureCoded) forLocal(c *localReplica) undoBackend { return erasureUndo{c} }

func (erasureCoded) forPrimary(pg *PG, p *primary) backends {
	e := &erasurePrimary{pg: pg, peering: erasurePeering{&p.peering}}
	rec := &erasureRecovery{recovery: &p.recovery, gather: &e.gather}
	e.gather = gatherer{env: p.env, own: p.own, group: p.group, recovery: rec, scrub: &p.scrub}
	e.settler = settler{
		env: p.env, own: erasureUndo{p.own}, group: p.group, peering: e.peering, history: &p.history, recovery: rec,
		writes: &p.queue.writer,
	}
	p.group.inDoubt = true
	return backends{&erasureIO{&p.queue.writer, &e.gather}, e.peering, rec, erasureScrub{&p.scrub}, e}
}

func (erasureCoded) forReplica(pg *PG) replicaBackend {
	return &erasureReplica{pg: pg, reader: subReader{env: pg.env, own: erasureUndo{&pg.own}}}
}

// erasurePrimary is the primaryBackend of an erasure-coded pool.
type erasurePrimary struct {
	pg      *PG
	peering erasurePeering
	gather  gatherer
	settler settler
}

func (e *erasurePrimary) resolveDoubts()   { e.settler.proceed() }
func (e *erasurePrimary) afterEvent()      { e.gather.afterEvent() }
func (e *erasurePrimary) stop(*wire.Error) { e.gather.stop() }

func (e *erasurePrimary) tick() {
	e.settler.tick()
	e.gather.tick()
}

func (e *erasurePrimary) due() time.Duration {
	if !e.gather.isIdle() {
		return 0
	}
	return e.settler.due()
}

// reviewLog starts a new round of peering in the same interval if the entries in doubt have to be undone after all. The
// round starts with every replica that the old one knew (23.11).
func (e *erasurePrimary) reviewLog() {
	if !e.settler.mustPeerAgain() {
		return
	}
	pg, old := e.pg, e.pg.pri.group
	pg.host.sometimes("pg peers again to undo writes in doubt")
	if e.peering.hasLostFragileWrite() {
		pg.host.logWarn("pg undoes writes that too few shards have", "version", old.undecodable.String())
	}
	pg.stop(wire.Interrupted.Errorf("pg %v is peering again", pg.cfg.PG))
	pg.pri = newPrimary(pg, old.round+1)
	pg.pri.group.undecodable = old.undecodable
	for _, q := range old.peers {
		pg.pri.group.addPeer(q.id)
	}
	pg.pri.peering.advance()
}

// erasureReplica is the replicaBackend of an erasure-coded pool.
type erasureReplica struct {
	pg          *PG
	reader      subReader
	newestRound uint64 // the newest round of peering that the primary has used
}

func (e *erasureReplica) stop(reason *wire.Error) { e.reader.failAll(reason) }

// enterRound replaces an activated replica when the primary peers again, so that it can be activated again.
func (e *erasureReplica) enterRound(round uint64) bool {
	if pg := e.pg; round > e.newestRound && pg.rep.activated {
		pg.stop(wire.Interrupted.Errorf("pg %v is peering again", pg.cfg.PG))
		pg.rep = newReplica(pg)
		return pg.rep.backend.enterRound(round)
	}
	e.newestRound = max(e.newestRound, round)
	return round == e.newestRound
}

// subReader returns the part that serves sub-reads, or nil unless this is a non-primary replica that has shards.
func (pg *PG) subReader() *subReader {
	if pg.rep != nil {
		if e, ok := pg.rep.backend.(*erasureReplica); ok {
			return &e.reader
		}
	}
	return nil
}

// shardReads is the interface through which the backends access the gatherer.
type shardReads interface {
	readObject(store.Key, core.Read, func(any))
	readRanges(shardedObject, []erasure.Range, func(*gathered))
	readShard(o shardedObject, shard uint8, columns erasure.Range, then func(*gathered))
	holders(store.Key) []osdmap.OSDID
	waitsFor(store.Key) (Waits, bool)
}

// losses is the interface through which the gatherer accesses recovery.
type losses interface {
	markUndecodable(k store.Key, need wire.PGVersion, corrupt bool)
}

// witnessing is the interface through which the settler accesses peering.
type witnessing interface {
	isActive() bool
	unheard() []osdmap.OSDID // OSDs that may have shards of the writes in doubt
	askUnheard()
	wouldShortenLog() bool // replies received since peering show that writes must be undone
}

// decoding is the interface through which the settler accesses recovery.
type decoding interface {
	healing
	isDecodable(store.Key) bool // the object has been read from its shards; if not, starts doing so
}

// starter is the interface through which the settler accesses the history.
type starter interface {
	isStartKnownToActing() bool
}
