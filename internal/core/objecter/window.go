package objecter

import (
	"cmp"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// The window holds back the large operations that would join a backlog. They all share it, because the backlogs at
// several OSDs may have one cause, such as the client's own link.

const (
	targetLatency = 5 * time.Second // the window holds about as much as the link carries in this time
	minWindowOps  = 3               // so many operations keep a link busy in spite of disks and replication
	smallOp       = 256 << 10       // operations of fewer bytes bypass the window

	slowOp      = time.Second // an operation that takes less is not waiting in a backlog
	streamLasts = time.Minute // how long the client remembers that a stream was slow or fast
)

// stream is the reads or the writes of a pool. They differ even on one primary, whose replicas may be far away.
type stream struct {
	pool    osdmap.PoolID
	isWrite bool
}

func (op *op) stream() stream { return stream{op.pg.Pool, op.kind == write} }

// backlogs records where a stream is slow.
type backlogs struct {
	slowAt    map[wire.Entity]time.Duration // when an operation last waited in a backlog, by OSD
	until     time.Duration                 // when the record expires
	fastUntil time.Duration                 // until then, the stream is known to be fast at some OSD
}

// joinsBacklog reports whether an operation is subject to the window. If its stream is slow at several OSDs and fast at
// none, the bottleneck is probably shared, so the OSDs that have not been tried count as slow too.
func (o *Objecter) joinsBacklog(op *op) bool {
	s := o.budget.streams[op.stream()]
	if s == nil || !op.isLarge() || o.now.After(s.until) {
		return false
	}
	_, isSlow := s.slowAt[op.stretch.osd]
	isShared := len(s.slowAt) > 1 && o.now.After(s.fastUntil)
	return isSlow || isShared
}

// noteSlow records that an operation is in flight to an OSD that has a backlog.
func (o *Objecter) noteSlow(op *op) {
	b, now := &o.budget, o.now.Mono
	if !op.charged || !op.isLarge() || now-op.stretch.admittedAt < slowOp {
		return
	}
	for key, s := range b.streams {
		if o.now.After(s.until) {
			delete(b.streams, key)
		}
	}
	s := b.streams[op.stream()]
	if s == nil {
		s = &backlogs{slowAt: map[wire.Entity]time.Duration{}}
		b.streams[op.stream()] = s
	}
	s.slowAt[op.stretch.osd], s.until = now, now+streamLasts
	b.enterWindow(op)
}

// noteFast records that an operation has moved much data quickly.
func (o *Objecter) noteFast(op *op) {
	b, now := &o.budget, o.now.Mono
	s := b.streams[op.stream()]
	if s == nil {
		return
	}
	if at, ok := s.slowAt[op.stretch.osd]; ok && now-at < core.BacklogLasts {
		return
	}
	if o.joinsBacklog(op) { // pump decides again which operations to hold
		b.queue, b.held = append(b.held, b.queue...), nil
	}
	delete(s.slowAt, op.stretch.osd)
	s.fastUntil = now + streamLasts
}

func (b *budget) enterWindow(op *op) {
	if !op.stretch.isInWindow {
		op.stretch.isInWindow = true
		b.large++
		b.largeBytes += op.cost()
	}
}

func (b *budget) leaveWindow(op *op) {
	if op.stretch.isInWindow {
		op.stretch.isInWindow = false
		b.large--
		b.largeBytes -= op.cost()
	}
}

// fitsWindow reports whether the slow link has room for an operation. Half the budget is left for other operations.
func (o *Objecter) fitsWindow(op *op) bool {
	b, most := &o.budget, o.cfg.MaxBytes/2
	return b.large < minWindowOps || b.largeBytes+op.cost() <= min(cmp.Or(b.window, most), most)
}

// adaptWindow shrinks the window if a slow link has delayed a successful operation, and otherwise lets it grow. The
// reply had the given number of bytes.
func (o *Objecter) adaptWindow(op *op, received int) {
	b, took := &o.budget, o.now.Mono-op.stretch.admittedAt
	if op.isLarge() && took < slowOp && len(op.bulk)+received >= smallOp {
		o.noteFast(op)
	}
	switch {
	case !op.stretch.isInWindow:
	case op.stretch.slowedAt != 0 && took > targetLatency:
		b.window = max(1, int(int64(op.stretch.ahead)*targetLatency.Milliseconds()/took.Milliseconds()))
	case b.window > 0 && took < targetLatency/2:
		b.window += op.cost()
	}
	if b.window >= o.cfg.MaxBytes {
		b.window = 0
	}
}
