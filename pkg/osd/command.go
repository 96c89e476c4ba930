package osd

import (
	"encoding/json"
	"strconv"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// command carries out a command of an operator. Only the primary of a PG answers commands about it. The exception is "pg query", which any OSD with a
// copy answers.
func (c *Core) command(m core.Received, cmd *wire.Command) {
	if what := c.gate.commandBeyondCaps(&m, cmd); what != "" {
		c.gate.noAccess(&m, what)
		return
	}
	switch cmd.Name {
	case "osd stats":
		c.answer(m.Request, cmd, c.numbers())
	case "osd ops":
		c.answer(m.Request, cmd, c.ops.inProgress())
	case "config show":
		c.answer(m.Request, cmd, c.settings.shown())
	case "tap":
		c.tap(cmd.Args, func(ev core.Answered) { c.tapped(m.Request, ev) })
	case "export maps":
		c.exportMaps(m.Request, cmd)
	default:
		c.pgCommand(m, cmd)
	}
}

// tapped answers the command tap, which shows the messages of this OSD.
func (c *Core) tapped(to core.Request, ev core.Answered) {
	if ev.Err != nil {
		c.fail(to, wire.Denied.Errorf("%v", ev.Err))
		return
	}
	c.reply(to, ev.Body, ev.Bulk)
}

func (c *Core) pgCommand(m core.Received, cmd *wire.Command) {
	arg, ok := cmd.Arg("pg")
	if !ok {
		c.fail(m.Request, wire.Denied.Errorf("osd.%d: unknown command %q", int32(c.cfg.ID), cmd.Name))
		return
	}
	id, err := osdmap.ParsePGID(arg)
	if err != nil {
		c.fail(m.Request, wire.Denied.Errorf("%v", err))
		return
	}
	s := c.pgs.get(id)
	if s == nil {
		at, _ := c.cur.PG(id)
		c.fail(m.Request, wire.WrongPrimary.Errorf("osd.%d has no pg %v, its primary is %v", int32(c.cfg.ID), id, at.ActingPrimary))
		return
	}
	if cmd.Name == "pg query" {
		c.answer(m.Request, cmd, s.pg.Explain())
		return
	}
	if !s.primary() {
		at, _ := c.cur.PG(id)
		c.fail(m.Request, wire.WrongPrimary.Errorf("pg %v: its primary is %v", id, at.ActingPrimary))
		return
	}
	c.toPG(id, m)
}

// answer encodes a value as JSON, and sends the part that begins at the requested offset.
func (c *Core) answer(to core.Request, cmd *wire.Command, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		c.fail(to, wire.Internal.Errorf("%v", err))
		return
	}
	if from, ok := c.offset(to, cmd); ok {
		c.answerPart(to, b, from)
	}
}

// offset returns the argument "offset" of a command, or 0. If the argument is invalid, it answers the command with an error and returns false.
func (c *Core) offset(to core.Request, cmd *wire.Command) (int, bool) {
	s, ok := cmd.Arg("offset")
	if !ok {
		return 0, true
	}
	n, err := strconv.Atoi(s)
	if err != nil || n < 0 {
		c.fail(to, wire.Denied.Errorf("offset %q: expected a number", s))
		return 0, false
	}
	return n, true
}

// answerPart sends at most maxAnswer bytes, from an offset on.
func (c *Core) answerPart(to core.Request, b []byte, from int) {
	from = min(from, len(b))
	c.reply(to, &wire.CommandReply{Epoch: c.epoch(), Size: uint64(len(b))}, b[from:min(from+maxAnswer, len(b))])
}

const maxAnswer = 512 << 10 // limit for the bytes in one answer; the client requests the rest by offset

// Numbers is the answer to "osd stats".
type Numbers struct {
	OSD     osdmap.OSDID `json:"osd"`
	Phase   string       `json:"phase"`
	Epoch   osdmap.Epoch `json:"epoch"`
	Oldest  osdmap.Epoch `json:"oldest_map"` // epoch of the oldest stored osdmap
	PGs     int          `json:"pgs"`
	Leads   int          `json:"primary_pgs"`
	Ops     uint64       `json:"ops"`          // operations of clients in progress
	Bytes   uint64       `json:"op_bytes"`     // bytes that these operations write
	Done    uint64       `json:"ops_done"`     // operations of clients that ended, since the start
	Refused uint64       `json:"ops_refused"`  // operations that were refused because too many were in progress, since the start
	Slow    uint32       `json:"slow_ops"`     // operations that take too long
	Waiting int          `json:"waiting"`      // messages that wait for a newer osdmap
	Local   int          `json:"local_slots"`  // granted reservations for recovery, as primary
	Remote  int          `json:"remote_slots"` // granted reservations for recovery by other primaries
	Size    uint64       `json:"size_bytes"`
	Used    uint64       `json:"used_bytes"`
	Txns    uint64       `json:"txns"`          // transactions of the store, since the start
	Damaged uint64       `json:"damaged_reads"` // reads that found damage, since the start
	Store   StoreNumbers `json:"store"`
	Served  *Served      `json:"served"` // nil: an older release has answered
	Peers   []PeerState  `json:"peers"`
}

// StoreNumbers describes how the store writes. A store in memory leaves all but the first two 0.
type StoreNumbers struct {
	Queued        int    `json:"queued_txns"`     // transactions that are not durable yet
	QueuedBytes   uint64 `json:"queued_bytes"`    // size of these transactions
	Batches       uint64 `json:"batches"`         // groups of transactions that became durable together, since the start
	SyncMeanUS    uint64 `json:"sync_mean_us"`    // mean time for making a batch durable
	SyncLongestUS uint64 `json:"sync_longest_us"` // longest such time since the start
	Checkpoints   uint64 `json:"checkpoints"`     // since the start
	Checkpointing bool   `json:"checkpointing"`   // a checkpoint is running
	JournalBytes  uint64 `json:"journal_bytes"`   // what a start would read again
}

func storeNumbers(s store.Stats) StoreNumbers {
	mean := s.SyncTime / time.Duration(max(s.Batches, 1))
	return StoreNumbers{
		Queued: s.Queued, QueuedBytes: s.InFlight, Batches: s.Batches,
		SyncMeanUS: uint64(mean.Microseconds()), SyncLongestUS: uint64(s.LongestSync.Microseconds()),
		Checkpoints: s.Checkpoints, Checkpointing: s.Checkpointing, JournalBytes: s.Journal,
	}
}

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
	n.Peers = c.beats.states()
	return n
}
