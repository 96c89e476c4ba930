package pg

import (
	"cmp"
	"slices"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
)

// ShardMemory limits how many bytes of shards the PGs of one OSD hold at a time (16.7). Reads and writes have separate
// shares, because a write may have to wait for recovery, which reads.
type ShardMemory struct {
	reads  gatherMemory
	writes encodeMemory
}

// NewShardMemory returns a ShardMemory with the given limit in bytes, half of which is for reads. A limit of 0 selects
// 64 MiB.
func NewShardMemory(limit uint64) *ShardMemory {
	half := (cmp.Or(limit, 64<<20) + 1) / 2
	return &ShardMemory{gatherMemory{limit: half}, encodeMemory{limit: half}}
}

// gatherMemory counts the shards that are being collected. Reads that do not fit wait in arrival order. A read that
// exceeds the whole limit runs alone.
type gatherMemory struct {
	limit, used uint64
	waiting     []*claim
}

// claim is one read's request for memory.
type claim struct {
	pg      osdmap.PGID
	bytes   uint64
	granted bool
}

// claimMemory requests memory. If the claim has to wait, the PG receives an event once it is granted.
func (h *host) claimMemory(c *claim) {
	m := &h.cfg.Shards.reads
	c.pg = h.cfg.PG
	if len(m.waiting) > 0 || !m.grant(c) {
		h.sometimes("pg waits for memory to gather shards")
		m.waiting = append(m.waiting, c)
	}
}

// releaseMemory releases a claim, whether or not it was granted.
func (h *host) releaseMemory(c *claim) {
	m := &h.cfg.Shards.reads
	if c.granted {
		m.used -= c.bytes
	} else {
		m.waiting = slices.DeleteFunc(m.waiting, func(other *claim) bool { return other == c })
	}
	for len(m.waiting) > 0 && m.grant(m.waiting[0]) {
		h.emit(core.Continue{Token: core.Token{PG: m.waiting[0].pg}})
		m.waiting = dropFirst(m.waiting, 1)
	}
}

func (m *gatherMemory) grant(c *claim) bool {
	if c.granted = m.used == 0 || m.used+c.bytes <= m.limit; c.granted {
		m.used += c.bytes
	}
	return c.granted
}

// encodeMemory counts the bytes that erasure encoding has added to unacknowledged writes. The original payloads are
// already charged to the message budget. Encoding pauses once the limit is reached, so usage exceeds the limit by at
// most one write.
//
// Unlike reads, writes reserve nothing while they wait, because something else may block them once their turn comes.
type encodeMemory struct {
	limit, used uint64
	waiting     []osdmap.PGID // PGs to wake when there is memory again
}

// awaitMemory reports whether a write must wait for memory before it is encoded. If so, the PG will receive an event.
func (ws *erasureIO) awaitMemory() bool {
	m := &ws.cfg.Shards.writes
	if m.used < m.limit {
		return false
	}
	ws.host.sometimes("pg waits for memory to encode a write")
	ws.needsMemory = true
	if !slices.Contains(m.waiting, ws.cfg.PG) {
		m.waiting = append(m.waiting, ws.cfg.PG)
	}
	return true
}

func (ws *erasureIO) hasMemory() bool {
	return !slices.Contains(ws.cfg.Shards.writes.waiting, ws.cfg.PG)
}

// chargeShards counts the bytes by which a write's shards exceed the client's payload.
func (ws *erasureIO) chargeShards(w *write) {
	total := 0
	for _, shard := range w.shards {
		total += len(shard.Bulk)
	}
	w.charged = uint64(max(0, total-len(w.op.bulk)))
	ws.cfg.Shards.writes.used += w.charged
}

// release undoes chargeShards, and wakes the PGs that may encode again.
func (ws *erasureIO) release(w *write) {
	m := &ws.cfg.Shards.writes
	if m.used, w.charged = m.used-w.charged, 0; m.used < m.limit {
		for _, pg := range m.waiting {
			ws.host.emit(core.Continue{Token: core.Token{PG: pg}})
		}
		m.waiting = nil
	}
}
