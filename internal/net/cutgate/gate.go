package cutgate

import (
	"context"
	"time"

	"zeph/internal/fault"
)

// gate applies the faults to the connections of one daemon.
type gate struct{ fault.Reader }

func newGate(dir fault.Dir, daemon string) *gate {
	return &gate{fault.Reader{Dir: dir, Daemon: daemon}}
}

// peer is the other end of a connection.
type peer struct {
	name string // a daemon's name or fault.Clients; empty if it is unknown, or if the peer's gate is in charge
}

// effect is what the rules do to the traffic in one direction. The zero value lets it pass.
type effect struct {
	isBlocked bool
	delay     time.Duration
}

func (g *gate) outbound(to *peer) effect  { return effectOf(g.Gated(), g.Daemon, to.name) }
func (g *gate) inbound(from *peer) effect { return effectOf(g.Gated(), from.name, g.Daemon) }

func (g *gate) roundTrip(p *peer) effect {
	out, in := g.outbound(p), g.inbound(p)
	return effect{out.isBlocked || in.isBlocked, out.delay + in.delay}
}

// effectOf combines the faults between a sender and a receiver. Delays do not add up, because a step that delays a
// group from itself names each link twice.
func effectOf(faults []fault.Fault, sender, receiver string) effect {
	var e effect
	if sender == "" || receiver == "" {
		return e
	}
	for i := range faults {
		if f := &faults[i]; f.Affects(sender, receiver) {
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
		e, pause := current(), fault.MaxAge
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
