package cutgate

import (
	"context"
	"encoding/json"
	"os"
	"sync/atomic"
	"time"
)

// MaxAge is how long daemons cache the rules, and therefore the longest time until a change takes effect.
const MaxAge = 50 * time.Millisecond

// gate caches the rules of one daemon.
type gate struct {
	daemon   string // empty if no Fault applies to this process
	dir      Dir
	portFile string // the file of Rules; empty outside a lab
	cached   atomic.Pointer[snapshot]
}

type snapshot struct {
	ports  Rules
	faults []Fault
	read   time.Time
}

// rules returns the current rules. A missing or unreadable file blocks nothing.
func (g *gate) rules() *snapshot {
	s := g.cached.Load()
	if s != nil && time.Since(s.read) < MaxAge {
		return s
	}
	s = &snapshot{read: time.Now()}
	if g.portFile != "" && !isMissing(g.portFile) {
		if text, err := os.ReadFile(g.portFile); err == nil {
			_ = json.Unmarshal(text, &s.ports) // Write replaces the file atomically, so it is never partial
		}
	}
	if g.daemon != "" && !isMissing(g.dir.file()) {
		s.faults, _ = g.dir.List()
	}
	g.cached.Store(s)
	return s
}

// peer is the other end of a connection.
type peer struct {
	name string // a daemon's name or Clients; empty if it is unknown, or if the peer's gate is in charge
	port int    // the peer's listening port; 0 if the peer dialled
}

// effect is what the rules do to the traffic in one direction. The zero value lets it pass.
type effect struct {
	isBlocked bool
	delay     time.Duration
}

func (g *gate) outbound(to *peer) effect {
	s := g.rules()
	return s.effect(g.daemon, to.name, s.ports.blocksOut(to.port))
}

func (g *gate) inbound(from *peer) effect {
	s := g.rules()
	return s.effect(from.name, g.daemon, s.ports.blocksIn(from.port))
}

func (g *gate) roundTrip(p *peer) effect {
	out, in := g.outbound(p), g.inbound(p)
	return effect{out.isBlocked || in.isBlocked, out.delay + in.delay}
}

// effect combines the faults between a sender and a receiver. Delays do not add up, because a step that delays a group
// from itself names each link twice.
func (s *snapshot) effect(sender, receiver string, isPortBlocked bool) effect {
	e := effect{isBlocked: isPortBlocked}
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
