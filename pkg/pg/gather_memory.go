package pg

import (
	"cmp"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
)

// GatherMemory limits how many bytes of shards the PGs of one OSD collect at a time (16.7). Reads that do not fit wait
// in arrival order. A read that exceeds the whole limit runs alone.
type GatherMemory struct {
	limit, used uint64
	waiting     []*claim
}

// NewGatherMemory returns a GatherMemory with the given limit in bytes. A limit of 0 selects 32 MiB.
func NewGatherMemory(limit uint64) *GatherMemory {
	return &GatherMemory{limit: cmp.Or(limit, 32<<20)}
}

// claim is one read's request for memory.
type claim struct {
	pg      osdmap.PGID
	bytes   uint64
	granted bool
}

// claimMemory requests memory. If the claim has to wait, the PG receives an event once it is granted.
func (h *host) claimMemory(c *claim) {
	m := h.cfg.Gather
	if c.pg = h.cfg.PG; len(m.waiting) > 0 || !m.grant(c) {
		h.sometimes("pg waits for memory to gather shards")
		m.waiting = append(m.waiting, c)
	}
}

// releaseMemory releases a claim, whether or not it was granted.
func (h *host) releaseMemory(c *claim) {
	m := h.cfg.Gather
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

func (m *GatherMemory) grant(c *claim) bool {
	if c.granted = m.used == 0 || m.used+c.bytes <= m.limit; c.granted {
		m.used += c.bytes
	}
	return c.granted
}
