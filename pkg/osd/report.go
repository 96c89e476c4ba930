package osd

import (
	"time"

	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// judge reports an unwell peer to the leader, each second until the osdmap has it down, and withdraws the report when the peer is well again
// (protocol 15.2). There is at most one valid report for each run of a peer.
func (c *Core) judge(p *peer) {
	if c.phase != up {
		return
	}
	now := c.faultOf(p)
	isNew := p.reported == 0 || now.reason != p.fault.reason || now.class != p.fault.class
	switch {
	case now.reason == 0 && p.reported != 0:
		if p.fault.reason != 0 {
			c.log(core.Info, "peer is well again", "peer", p.id, "epoch", c.epoch())
		}
		p.reported, p.fault = 0, fault{}
		c.failure(p, true)
	case now.reason != 0 && (isNew || c.now.Mono-p.reported >= time.Second):
		if isNew {
			c.log(core.Warn, "peer is unwell", "peer", p.id, "reason", now, "for", c.now.Mono-now.since, "epoch", c.epoch())
		}
		p.reported, p.fault = max(c.now.Mono, 1), now
		c.failure(p, false)
	}
}

// String describes the fault for the log.
func (f fault) String() string {
	if f.reason == wire.Blocked {
		return "class " + f.class.String() + " is blocked"
	}
	return f.reason.String()
}

// isReported reports whether the peer is reported as unwell.
func (p *peer) isReported() bool { return p.reported != 0 && p.fault.reason != 0 }

// failure sends a failure report, or withdraws it.
func (c *Core) failure(p *peer, withdraw bool) {
	f := &wire.Failure{OSD: c.cfg.ID, GID: c.gid, Target: p.id, TargetGID: p.gid, Withdraw: withdraw}
	if !withdraw {
		f.Reason, f.Class, f.For = p.fault.reason, p.fault.class, millis(c.now.Mono-p.fault.since)
	}
	c.mons.askFully(wire.TypeFailure, f, time.Second, func(a core.Answered) {
		if withdraw && a.Err != nil && !refusal(a.Err) && p.reported == 0 && c.peer(p.id) == p {
			p.reported = 1 // withdraw it again at the next check
		}
		c.fetch.noteDone(a)
	})
}

func millis(d time.Duration) wire.Millis {
	return wire.Millis(min(d/time.Millisecond, 1<<32-1))
}

func micros(d time.Duration) uint32 { return uint32(min(d/time.Microsecond, 1<<32-1)) }
