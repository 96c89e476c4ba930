package sim

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/view/pgview"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// flight is a message that a follower has recorded.
type flight struct {
	pgview.Envelope
	prominence prominence
	isListed   bool // it is in follower.unsent

	m        *message
	pipe     *pipe    // nil for a hint, which travels outside the sessions
	receiver *process // of a hint
}

// findFlights records the messages that were sent before the PG was followed, and are still in flight.
func (f *follower) findFlights() {
	for _, n := range f.c.w.nodes {
		if !n.Up() {
			continue
		}
		for _, s := range n.process.sessions {
			for side := range s.pipe {
				if s.process[1-side] != n.process {
					continue
				}
				for _, m := range s.pipe[side].queue {
					f.noteSent(&s.pipe[side], m)
				}
			}
		}
	}
}

// noteSent records a message that has entered a pipe.
func (f *follower) noteSent(p *pipe, m *message) {
	if m.kind == ended {
		return
	}
	if fl := f.addFlight(p.s.process[p.from], p.s.process[1-p.from].n, m); fl != nil {
		fl.pipe = p
	}
}

// noteHint records a hint that arrives after the given delay.
func (f *follower) noteHint(from, to *process, e *core.Publish, delay time.Duration) {
	now := f.c.w.now
	if fl := f.addFlight(from, to.n, &message{typ: e.Type, epoch: e.Epoch, body: e.Body, sent: now, arrives: now + delay}); fl != nil {
		fl.receiver = to
	}
}

// addFlight records a message. It returns nil if the message does not concern the PG.
func (f *follower) addFlight(from *process, to *Node, m *message) *flight {
	isReply := m.kind == replied || m.kind == failed
	var p prominence
	switch {
	case isReply && m.call.subject.pg == f.pg:
		p = notable
	case isReply:
		p = m.call.followed
	default:
		p = f.prominenceOf(from.n, to, m.body)
		if m.call != nil {
			m.call.followed = p
		}
	}
	if p == unrelated {
		return nil
	}
	f.lastID++
	fl := &flight{prominence: p, m: m, Envelope: pgview.Envelope{ID: f.lastID, From: from.n.name, To: to.name, Reply: isReply,
		Heartbeat: p == periodic, SentUS: f.micros(m.sent), DueUS: f.micros(m.arrives)}}
	if f.followsAll() && !isReply {
		fl.PG = subjectOf(m.body).pg.String()
	}
	content := pgview.Content{Type: m.typ, Epoch: m.epoch, Asker: wire.Asker{GID: from.gid, Request: m.id}, Body: m.body, Bulk: m.bulk}
	fl.Explain(&content, f.pg, f.pool().K > 0)
	if fl.Routine != "" {
		fl.prominence = min(p, routine)
	}
	f.flights = append(f.flights, fl)
	f.list(fl)
	return fl
}

// prominenceOf classifies a request or a one-way message. Besides the PG's own messages, the web UI shows how the
// PG's OSDs are watched, marked down and up, and told about new maps.
func (f *follower) prominenceOf(from, to *Node, body any) prominence {
	if f.followsAll() {
		return notable.onlyIf(carriesObjects(body))
	}
	if subjectOf(body).pg == f.pg {
		f.include(from)
		f.include(to)
		return notable
	}
	needsMap := func(n *Node) bool { return n == f.r.operator.n || slices.Contains(f.osds, n) }
	switch b := body.(type) {
	case *wire.Ping:
		return periodic.onlyIf(slices.Contains(f.osds, from) && slices.Contains(f.osds, to))
	case *wire.Beacon:
		return periodic.onlyIf(f.includes(b.OSD))
	case *wire.PGLeases:
		return f.prominenceOfLease(from, to, pgview.LeaseIn(b, f.pg))
	case *wire.Failure:
		return notable.onlyIf(f.includes(b.Target))
	case *wire.CutOff:
		return notable.onlyIf(f.includes(b.OSD))
	case *wire.Boot:
		return notable.onlyIf(f.includes(b.OSD))
	case *wire.Goodbye:
		return notable.onlyIf(f.includes(b.OSD))
	case *wire.UpThru:
		return notable.onlyIf(f.includes(b.OSD))
	case *wire.PGTemp:
		return notable.onlyIf(slices.ContainsFunc(b.Asks, func(ask wire.TempAsk) bool { return osdmap.PGID(ask.PG) == f.pg }))
	case *wire.Forward:
		if inner := b.Type.NewBody(0); inner != nil && wire.ParseBody(b.Body, inner, false) == nil {
			return f.prominenceOf(from, to, inner)
		}
	case *wire.Maps:
		return notable.onlyIf(needsMap(to))
	case *wire.GetMaps:
		if b.After >= f.c.state().Epoch() {
			return periodic.onlyIf(needsMap(from))
		}
		return notable.onlyIf(needsMap(from))
	case *wire.MapHint:
		if b.Epoch <= f.hinted[to] {
			return periodic.onlyIf(needsMap(to))
		}
		f.hinted[to] = b.Epoch
		return notable.onlyIf(needsMap(to))
	}
	return unrelated
}

// prominenceOfLease classifies a lease request or grant. Renewals are periodic, and so are the retries of a laggy PG,
// but the first request after an idle period is what a client's operation is waiting for.
func (f *follower) prominenceOfLease(from, to *Node, lease wire.PGLease) prominence {
	primary := from
	if lease.Ack {
		primary = to
	}
	if lease.Number == 0 {
		return unrelated
	}
	if p := f.replicaOn(primary); p != nil && p.Ready(primary.Time()) && !p.Serves(primary.Time()) {
		return notable
	}
	return periodic
}

func (p prominence) onlyIf(isRelated bool) prominence {
	if isRelated {
		return p
	}
	return unrelated
}

// list puts a message that is new, or has reached its end, on the next tape.
func (f *follower) list(fl *flight) {
	f.note(fl.prominence)
	if fl.isListed {
		return
	}
	if len(f.unsent) >= maxTape {
		for _, dropped := range f.unsent[:maxTape/2] {
			dropped.isListed = false
		}
		f.unsent = f.unsent[maxTape/2:]
	}
	fl.isListed = true
	f.unsent = append(f.unsent, fl)
}

// noteArrival records that a message has reached its receiver.
func (f *follower) noteArrival(m *message) {
	if i := slices.IndexFunc(f.flights, func(fl *flight) bool { return fl.m == m }); i >= 0 {
		f.endFlight(f.flights[i], false)
		f.flights = slices.Delete(f.flights, i, i+1)
	}
}

func (f *follower) endFlight(fl *flight, isLost bool) {
	fl.EndUS, fl.Lost = f.micros(f.c.w.now), isLost
	f.list(fl)
}

// updateFlights records the hints that have arrived, and the messages that never will.
func (f *follower) updateFlights() {
	f.flights = slices.DeleteFunc(f.flights, func(fl *flight) bool {
		isDue := fl.m.arrives <= f.c.w.now
		if fl.pipe == nil {
			if isDue {
				f.endFlight(fl, !fl.receiver.alive() || fl.receiver.n.paused)
			}
			return isDue
		}
		hasNoReceiver := isDue && !fl.pipe.s.up[1-fl.pipe.from]
		isLost := hasNoReceiver || !slices.Contains(fl.pipe.queue, fl.m)
		if isLost {
			f.endFlight(fl, true)
		}
		return isLost
	})
}
