package sim

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/hardware"
	"zeph/internal/sim/resource"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// These limits match the ones in package realtime, which the model replaces.
const (
	recoveryMemory = 8 << 20  // for data that recovery has read but not yet sent
	outboxBytes    = 96 << 20 // queued for one session
	diskReaders    = 4        // reads that may wait for the disk at once
)

// modeledTurnDelay is how long a core may take to notice an event, with hardware. The CPU's time per message covers the
// rest of what it takes in reality.
const modeledTurnDelay = 2 * time.Microsecond

// machines connects the nodes of a World to the resource model, in runs with hardware.
type machines struct {
	*resource.Model
	// on is false while the cluster starts, is preloaded or has its final state checked. Nothing then takes more time
	// than in a run without hardware.
	on         bool
	locate     func(*Node) (host string, at hardware.Place)
	dataShards func(osdmap.PGID) int
	scratch    []byte
}

// machine is a node's share of the hardware.
type machine struct {
	host *resource.Host
	disk *resource.Disk // nil unless the node is an OSD
	osd  int
	// The bytes in the process's queues for wire.Bulk. Like the reads in progress, they count against recoveryMemory.
	unsentBulk int
}

// useHardware gives the run the settings of real daemons, on a network that adds nothing but the hardware's latency.
func (s *settings) useHardware() {
	s.useShipped()
	s.World.Latency, s.World.Jitter = max(1, s.Hardware.Latency*3/4), max(1, s.Hardware.Latency/2)
	s.World.EncodeMessages = false
}

// isModeled reports whether the hardware currently determines how long things take.
func (w *World) isModeled() bool { return w.machines != nil && w.machines.on }

// machine returns the node's hardware. The World must have some.
func (n *Node) machine() *machine {
	if n.hardware == nil {
		name, at := n.w.machines.locate(n)
		n.hardware = &machine{host: n.w.machines.Host(name, at), osd: at.OSD}
		if at.OSD >= 0 {
			n.hardware.disk = n.w.machines.Disk(at)
		}
	}
	return n.hardware
}

// shardBuffer allocates the shards of a write, and charges the CPU for encoding them.
func (n *Node) shardBuffer(size int) []byte {
	if n.w.isModeled() && n.Up() {
		n.process.busyUntil = max(n.process.busyUntil, n.machine().host.Compute(n.w.now, size))
	}
	return make([]byte, size)
}

// outbox holds the messages of a pipe that have yet to pass through the hardware.
type outbox struct {
	p          *pipe
	route      *resource.Route
	waiting    []unsent
	bytes      int           // total size of waiting
	sent       int           // how much of the first message has been sent
	movedUntil time.Duration // when the latest slice of a payload has passed
	scheduled  bool
	event      func() // resume as a func value, cached to avoid an allocation per slice
}

type unsent struct {
	*message
	size int
}

// transmit sends a message through the hardware, and then puts it into the pipe.
func (p *pipe) transmit(m *message) {
	w, from, to := p.s.w, p.s.process[p.from].n, p.s.process[1-p.from].n
	if p.outbox == nil {
		p.outbox = &outbox{p: p, route: w.machines.Route(from.machine().host, to.machine().host)}
		p.outbox.event = p.outbox.resume
	}
	size := w.machines.sizeOf(m)
	p.outbox.waiting = append(p.outbox.waiting, unsent{m, size})
	p.outbox.count(size)
	p.outbox.pump()
}

// sizeOf returns a message's size on the wire. It estimates the bodies of heartbeats and leases, which are most of all
// messages in a large cluster, and slow to encode.
func (ms *machines) sizeOf(m *message) int {
	const smallBody, perLease = 24, 32
	switch body := m.body.(type) {
	case nil, *wire.Ping, *wire.Pong:
		return wire.HeaderSize + smallBody
	case *wire.WriteReply, *wire.SubWriteReply: // a live run adds timings to these, which must not change the run
		return wire.HeaderSize + 2*smallBody
	case *wire.PGLeases:
		return wire.HeaderSize + smallBody + perLease*len(body.Leases)
	}
	ms.scratch = wire.AppendBody(ms.scratch[:0], m.body)
	return wire.HeaderSize + len(ms.scratch) + len(m.bulk)
}

// count adds to the number of queued bytes.
func (o *outbox) count(bytes int) {
	o.bytes += bytes
	if s := o.p.s; s.class == wire.Bulk {
		n := s.process[o.p.from].n
		n.machine().unsentBulk += bytes
		if bytes < 0 && n.disk != nil {
			n.disk.startReads()
		}
	}
}

func (o *outbox) resume() {
	o.scheduled = false
	o.pump()
}

// pump sends as many slices as the route takes now, and schedules itself for the rest. It discards the messages of an
// end that has closed.
func (o *outbox) pump() {
	p, w := o.p, o.p.s.w
	done := 0
	for done < len(o.waiting) && !o.scheduled {
		m, arrives := o.waiting[done], w.now
		switch {
		case !p.s.up[p.from] || !w.machines.on:
			o.sent = m.size
		case w.now < o.route.Free:
			o.scheduled = true
			w.queue.add(o.route.Free, o.event)
			continue
		default:
			o.sent, arrives = o.route.Send(w.now, m.size, o.sent)
			if len(m.bulk) > 0 {
				o.movedUntil = o.route.Free
			}
		}
		if o.sent < m.size {
			continue
		}
		done, o.sent = done+1, 0
		if p.s.up[p.from] {
			p.put(m.message, arrives, 0)
		}
		o.count(-m.size)
	}
	clear(o.waiting[:done])
	if done == len(o.waiting) {
		o.waiting = o.waiting[:0]
	} else {
		o.waiting = o.waiting[done:]
	}
}

// isOutboxFull reports whether the session for a message has as many bytes queued as the real messenger allows.
func (proc *process) isOutboxFull(e *core.Send) bool {
	if !proc.n.w.isModeled() || len(e.Bulk) == 0 {
		return false
	}
	l, limit := proc.index.links[linkKey{e.To.Entity, e.Class}], outboxBytes
	if e.Reserved {
		limit *= 2
	}
	return l != nil && l.session != nil && l.session.pipe[dialler].outbox != nil && l.session.pipe[dialler].outbox.bytes >= limit
}

// hasMovedData reports whether the hardware or a slow link has carried a payload for the session since the given time.
func (s *session) hasMovedData(since time.Duration) bool {
	if max(s.pipe[dialler].crossingUntil, s.pipe[listener].crossingUntil) > since {
		return true
	}
	out, in := s.pipe[dialler].outbox, s.pipe[listener].outbox
	return (out != nil && out.movedUntil > since) || (in != nil && in.movedUntil > since)
}

// extend postpones the timeout of a call whose peer is slow but still working, as the real messenger does, and reports
// whether it did. Without hardware, that takes World.reportsProgress.
func (c *call) extend() bool {
	w, s := c.link.from.n.w, c.session
	if w.now < c.heldUntil {
		w.queue.timeout(c.heldUntil, c)
		return true
	}
	isReported := w.reportsProgress && c.inProgress
	if (w.machines == nil && !isReported) || w.now >= c.patience || s == nil {
		return false
	}
	if peer := s.process[listener]; !peer.alive() || peer.n.paused || s.pipe[dialler].stopped || s.pipe[listener].stopped {
		return false
	}
	w.queue.timeout(min(c.patience, w.now+time.Second), c)
	return true
}
