package cutgate

import (
	"context"
	"slices"
	"sync/atomic"
	"time"
)

// MaxAge is how long daemons cache the faults, and therefore the longest time until a change takes effect.
const MaxAge = 50 * time.Millisecond

// gate caches the faults for one daemon.
type gate struct {
	daemon string
	dir    Dir
	cached atomic.Pointer[snapshot]
}

type snapshot struct {
	faults []Fault
	read   time.Time
}

// rules returns the current faults. A missing or unreadable file blocks nothing.
func (g *gate) rules() *snapshot {
	s := g.cached.Load()
	if s != nil && time.Since(s.read) < MaxAge {
		return s
	}
	s = &snapshot{read: time.Now()}
	all, _ := g.dir.readGated()
	s.faults = slices.DeleteFunc(all, func(f Fault) bool { return f.hasExpired(s.read) })
	g.cached.Store(s)
	return s
}

// peer is the other end of a connection.
type peer struct {
	name string // a daemon's name or Clients; empty if it is unknown, or if the peer's gate is in charge
}

// effect is what the rules do to the traffic in one direction. The zero value lets it pass.
type effect struct {
	isBlocked bool
	delay     time.Duration
}

func (g *gate) outbound(to *peer) effect  { return g.rules().effect(g.daemon, to.name) }
func (g *gate) inbound(from *peer) effect { return g.rules().effect(from.name, g.daemon) }

func (g *gate) roundTrip(p *peer) effect {
	out, in := g.outbound(p), g.inbound(p)
	return effect{out.isBlocked || in.isBlocked, out.delay + in.delay}
}

// effect combines the faults between a sender and a receiver. Delays do not add up, because a step that delays a group
// from itself names each link twice.
func (s *snapshot) effect(sender, receiver string) effect {
	var e effect
	if sender == "" || receiver == "" {
		return e
	}
	for i := range s.faults {
		if f := &s.faults[i]; f.Affects(sender, receiver) {
			e.isBlocked = e.isBlocked || f.Delay == 0
			e.delay = max(e.delay, f.Delay)
		}
	}
	return e
}

// await waits until traffic that arrived at the gate at the given time may pass. It keeps asking for the effect, so the
// end of a fault releases what it held. It returns false if ctx is done first.
func await(ctx context.Context, arrived time.Time, current func() effect) bool {
	for {
		e, pause := current(), MaxAge
		if !e.isBlocked {
			pause = min(pause, e.delay-time.Since(arrived))
		}
		if pause <= 0 {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(pause):
		}
	}
}
