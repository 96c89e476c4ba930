package osd

import (
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// Numbers is the reply to "osd stats".
type Numbers struct {
	OSD     osdmap.OSDID `json:"osd"`
	Phase   string       `json:"phase"`
	Epoch   osdmap.Epoch `json:"epoch"`
	Oldest  osdmap.Epoch `json:"oldest_map"` // epoch of the oldest stored osdmap
	PGs     int          `json:"pgs"`
	Leads   int          `json:"primary_pgs"`
	Ops     uint64       `json:"ops"`          // client operations in progress
	Bytes   uint64       `json:"op_bytes"`     // bytes being written by the client operations in progress
	Done    uint64       `json:"ops_done"`     // client operations completed since startup
	Refused uint64       `json:"ops_refused"`  // operations rejected since startup because too many were in progress
	Slow    uint32       `json:"slow_ops"`     // number of slow operations
	Waiting int          `json:"waiting"`      // messages waiting for a newer osdmap
	Local   int          `json:"local_slots"`  // recovery reservations held by local primaries
	Remote  int          `json:"remote_slots"` // recovery reservations held by remote primaries
	Size    uint64       `json:"size_bytes"`
	Used    uint64       `json:"used_bytes"`
	Txns    uint64       `json:"txns"`          // store transactions since startup
	Damaged uint64       `json:"damaged_reads"` // reads that found corruption since startup
	Store   StoreNumbers `json:"store"`
	Served  *Served      `json:"served"`
	Peers   []PeerState  `json:"peers"`

	// Bytes that recovery and backfill have copied since startup, for the PGs of which this OSD was the primary.
	Recovered uint64 `json:"recovered_bytes,omitzero"`

	Sockets *Sockets `json:"sockets,omitempty"` // nil if the OSD is simulated
}

// Sockets describes the kernel's buffers for each of an OSD's connections.
type Sockets struct {
	Send    SocketBuffer `json:"send_buffer"`
	Receive SocketBuffer `json:"receive_buffer"`
}

// SocketBuffer holds the sizes of one buffer.
type SocketBuffer struct {
	Requested int `json:"requested_bytes"` // 0 unless the operator has set a size
	Near      int `json:"near_bytes"`      // in effect for peers within a round trip of 1 ms; 0 if autotuned
	Distant   int `json:"distant_bytes"`   // in effect for other peers; 0 if autotuned
}

// StoreNumbers describes the store's write activity. An in-memory store only sets the first two fields.
type StoreNumbers struct {
	Queued        int    `json:"queued_txns"`     // transactions that are not durable yet
	QueuedBytes   uint64 `json:"queued_bytes"`    // total size of the transactions that are not durable yet
	Batches       uint64 `json:"batches"`         // group commits since startup
	SyncMeanUS    uint64 `json:"sync_mean_us"`    // mean time to make a batch durable
	SyncLongestUS uint64 `json:"sync_longest_us"` // longest time to make a batch durable since startup
	Checkpoints   uint64 `json:"checkpoints"`     // checkpoints since startup
	Checkpointing bool   `json:"checkpointing"`   // a checkpoint is running
	JournalBytes  uint64 `json:"journal_bytes"`   // bytes that a restart would replay
}

func storeNumbers(s store.Stats) StoreNumbers {
	mean := s.SyncTime / time.Duration(max(s.Batches, 1))
	return StoreNumbers{
		Queued: s.Queued, QueuedBytes: s.InFlight, Batches: s.Batches,
		SyncMeanUS: uint64(mean.Microseconds()), SyncLongestUS: uint64(s.LongestSync.Microseconds()),
		Checkpoints: s.Checkpoints, Checkpointing: s.Checkpointing, JournalBytes: s.Journal,
	}
}

// numbers builds the reply to "osd stats" from the OSD's components.
func (c *Core) numbers() Numbers {
	n := Numbers{
		OSD: c.cfg.ID, Phase: c.phase.String(), Epoch: c.epoch(), Oldest: c.maps.oldest(), PGs: len(c.pgs.order),
		Ops: c.ops.clients, Bytes: c.ops.bytes, Done: c.ops.done, Refused: c.ops.refused, Slow: c.ops.countSlow(),
		Waiting: len(c.waiting.list), Local: c.reservations.held(reservationKind{}), Remote: c.reservations.held(reservationKind{Remote: true}),
		Size: c.stats.Size, Used: c.stats.Used, Txns: c.stats.Txns, Damaged: c.stats.Damaged, Store: storeNumbers(c.stats), Served: c.ops.served.numbers(),
	}
	for _, s := range c.pgs.order {
		if s.primary() {
			n.Leads++
		}
	}
	n.Peers, n.Recovered = c.beats.states(), c.pgs.recovered()
	n.Sockets = c.cfg.Sockets
	return n
}
