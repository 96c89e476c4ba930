package realtime

import (
	"errors"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// bodyArena encodes message bodies back to back, so that many of them share one allocation.
type bodyArena struct{ free []byte }

// An arena allocates a new buffer of arenaSize bytes whenever fewer than arenaLeast bytes are free.
const arenaSize, arenaLeast = 8 << 10, 512

func (a *bodyArena) encode(body any) []byte {
	if cap(a.free) < arenaLeast {
		a.free = make([]byte, 0, arenaSize)
	}
	b := wire.AppendBody(a.free, body)
	if len(b) <= cap(a.free) { // otherwise the body did not fit in the arena, and was allocated separately
		a.free = b[len(b):]
	}
	return slices.Clip(b)
}

// message converts an effect to a message for the messenger.
func (w *World) message(e *core.Send) messenger.Message {
	fill := 0
	if e.Full {
		fill = wire.FullPacket
	}
	return messenger.Message{
		Header:   wire.Header{Type: e.Type, Epoch: e.Epoch, Trace: e.Trace, Need: need(e.Type)},
		Body:     w.bodies.encode(e.Body),
		Bulk:     e.Bulk,
		Fill:     fill,
		Reserved: e.Reserved,
		Elastic:  e.Type != wire.TypePing,
	}
}

// need returns the authority required to send a message of the given type.
func need(t wire.Type) wire.Need {
	switch t {
	case wire.TypeRead, wire.TypeList, wire.TypeGetMaps, wire.TypeWatch, wire.TypeWatchers:
		return wire.NeedRead
	case wire.TypeWrite:
		return wire.NeedRead | wire.NeedWrite
	case wire.TypeNotify:
		return wire.NeedWrite
	case wire.TypeCommand:
		return wire.NeedAdmin
	}
	return 0
}

// send sends a one-way message, which may be lost. If free is not nil, it is called when the bulk data is no longer
// needed.
func (r *run) send(e core.Send, free func()) {
	m := r.w.message(&e)
	m.Free, m.Turn = free, &r.w.sending
	_, m.Elastic = e.Body.(interface{ Head() *wire.PGHead }) // PGs repeat their messages until they are answered
	if l := r.linkTo(r.w.locate(e.To), e.Class); l != nil {
		l.Send(&m)
	} else if s := r.inboundSession(e.To.Peer, e.Class); s != nil {
		s.Send(&m)
	} else if free != nil {
		free()
	}
}

// call sends a request, which results in exactly one core.Answered event.
func (r *run) call(e core.Call) {
	if e.To.Entity.Kind() == wire.Mon {
		r.searchIfDue()
	}
	// Once an OSD is up, its peers dial it until it has a ticket, which takes CPU time from monitors on the same machine.
	if e.Type == wire.TypeBoot && r.w.identity != nil {
		r.w.identity.tickets.prefetch()
	}
	to := r.w.locate(e.To)
	l := r.linkTo(to, e.Class)
	if l == nil {
		r.w.box.put(core.Answered{Token: e.Token, From: e.To.Peer, Err: core.ErrDown})
		return
	}
	if e.Type == wire.TypePing && l.IsOpening() {
		r.w.box.put(core.Answered{Token: e.Token, From: e.To.Peer, Err: core.ErrOpening})
		return
	}
	m := r.w.message(&e.Send)
	m.Request, m.Patience, m.Turn = e.ID, e.Patience, &r.w.sending
	m.Expect, m.Spare = e.Expect, e.Spare
	explain := func(err error) error { return err }
	if e.Type == wire.TypePing && e.Class != wire.Heartbeat {
		m.Expect = wire.FullPacket
		explain = timeoutExplainer(l)
	}
	session, began := l.Session(), time.Duration(r.w.lastTurn.Load())
	token, peer, class := e.Token, e.To.Peer, e.Class // capturing e would move it to the heap
	isOSDPing := e.Type == wire.TypePing && class == wire.Data
	l.Go(&m, e.Timeout, func(a *messenger.Message, err error) {
		r.w.noteResult(to, err)
		r.w.search.note(to, began, err)
		if r.w.identity != nil && errors.Is(err, wire.LogInAgain) {
			r.w.identity.tickets.renew(l, session, began)
		}
		ev := answered(token, peer, a, explain(err))
		if err != nil && isOSDPing && r.w.identity != nil && r.w.identity.tickets.isAwaitingFirst() {
			ev.Err = withNoTicket(ev.Err)
		}
		if ev.Took = r.w.measured.end(token, r.w.cfg.Clock); ev.Took > 0 && session != nil {
			// Exclude the time between the reply's arrival on this machine and its being read from the socket.
			ev.Took -= min(ev.Took-1, wire.MicrosOf(session.SinceArrival()))
		}
		r.w.box.add(ev)
		if a == nil || class != wire.Data { // for a reply on a data session, afterBurst runs or wakes the loop
			r.w.box.wakeIfIdle()
		}
	})
}

// answered returns the event that completes a call.
func answered(t core.Token, from core.Peer, m *messenger.Message, err error) core.Answered {
	// Use a type assertion rather than errors.As: a wrapped Refusal means that the session was closed, and is not a
	// reply to this call.
	if no, ok := err.(*messenger.Refusal); ok {
		return core.Answered{Token: t, From: from, Epoch: no.Epoch, Err: no.Why}
	}
	if refused, ok := errors.AsType[*ticketError](err); ok { // the monitors denied a ticket for this session
		return core.Answered{Token: t, From: from, Err: refused.why}
	}
	if err != nil {
		return core.Answered{Token: t, From: from, Err: coreError(err)}
	}
	defer m.Release()
	a := core.Answered{Token: t, From: core.Peer{Entity: m.Entity, GID: m.GID}, Epoch: m.Epoch}
	body := m.Type.NewBody(m.Flags)
	if body == nil {
		a.Err = wire.Malformed.Errorf("unexpected reply of type %v", m.Type)
	} else if err := parseBounded(m, body); err != nil {
		a.Err = err
	} else {
		a.Body, a.Bulk = body, m.TakeBulk()
	}
	return a
}

// publish sends a hint to all subscribers.
func (r *run) publish(e core.Publish) {
	for _, m := range r.nets {
		m.Publish(&messenger.Message{Header: wire.Header{Type: e.Type, Epoch: e.Epoch}, Body: wire.AppendBody(nil, e.Body)})
	}
}

// endRequest releases what is reserved for a request, and returns its message, or nil if it has already ended. The
// message leaves the mailbox first, so that a read that is still running cannot reserve memory afterward.
func (l *loop) endRequest(r core.Request) *messenger.Message {
	m := l.box.takeMessage(r)
	if l.readers != nil {
		l.readers.cancelReservation(r)
	}
	return m
}

// reply responds to a request, if its session still exists. If free is not nil, it is called once the reply's bulk data
// is no longer needed, and releases the metered bytes of a read budget.
func (l *loop) reply(e core.Reply, free func(), metered int) {
	if m := l.endRequest(e.To); m != nil {
		m.Reply(&messenger.Message{
			Header: wire.Header{Epoch: e.Epoch}, Body: l.bodies.encode(e.Body), Bulk: e.Bulk, Sections: e.Sections,
			Free: free, FreeLate: true, Refusable: l.isRefusable(m.Type, &e, metered), Turn: &l.sending,
		})
		m.Release()
	} else if free != nil {
		free()
	}
}

// refuse responds to a request with an error.
func (l *loop) refuse(e core.Fail) {
	if m := l.endRequest(e.To); m != nil {
		m.Reply(&messenger.Message{Header: wire.Header{Epoch: e.Epoch, Flags: wire.Failed}, Body: wire.AppendBody(nil, e.Err), Turn: &l.sending})
		m.Release()
	}
}

// drop completes a request without a reply.
func (l *loop) drop(e core.Drop) {
	if m := l.endRequest(e.To); m != nil {
		m.Release()
	}
}
