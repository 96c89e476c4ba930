package realtime

import (
	"errors"
	"syscall"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// handle processes a received message on the goroutine that reads its session. The argument "first" is an offset that
// is added to the messenger's session numbers to make them unique within this World.
func (r *run) handle(m *messenger.Message, first uint64) {
	if r.replaced.Load() { // sent to an earlier incarnation, which has stopped
		m.Release()
		return
	}
	body := m.Type.NewBody(m.Flags)
	if body == nil {
		m.Fail(wire.NoHandler.Errorf("a message of type %v is not a request", m.Type))
		m.Release()
		return
	}
	size, err := r.admit(m, body)
	if err != nil {
		m.Fail(err) // has no effect for a one-way message
		m.Release()
		return
	}
	switch body := body.(type) {
	case *wire.Ping:
		m.Reply(&messenger.Message{Body: wire.AppendBody(nil, r.w.pong(body)), Fill: wire.HeaderSize + len(m.Body) + len(m.Bulk)})
		m.Release()
	case *wire.LogCall:
		if r.w.log == nil {
			m.Fail(wire.NoHandler.Errorf("%v has no replicated log", r.w.cfg.Entity))
			m.Release()
			return
		}
		r.w.log.serve(m, body)
	case *wire.Read:
		body.Verifies = body.Verifies && r.w.maySendSections(m.Session(), body)
		r.receive(m, body, size, first)
	default:
		r.receive(m, body, size, first)
	}
}

// maySendSections reports whether the reply to a read may consist of sections of the store's file.
//
// A section's blocks can be reused for another object before they are sent. That is harmless on an unencrypted session,
// whose client did not have to authenticate and may read every object anyway. An encrypted session must verify each
// slice before it sends it, which beats an ordinary read only if the client asks for several slices.
func (w *World) maySendSections(s *messenger.Session, read *wire.Read) bool {
	switch {
	case s == nil || w.readers == nil || len(read.Steps) == 0:
		return false
	case !s.Sealed():
		return true
	}
	_, verifies := w.readers.cached.(store.VerifyingLocator)
	return verifies && s.Sliced() && read.Steps[len(read.Steps)-1].Length > wire.SliceSize
}

func (r *run) receive(m *messenger.Message, body any, size int, first uint64) {
	ev := core.Received{
		From: core.Peer{Entity: m.Entity, GID: m.GID}, Type: m.Type, Epoch: m.Epoch,
		ID: m.Request, Body: body, BodySize: size, Bulk: m.TakeBulk(),
	}
	if s := m.Session(); s != nil {
		ev.Session, ev.Class = first+s.Number(), s.Class()
		ev.Who, _ = s.Tag.(*core.Who)
		ev.TooOld = s.TooOld()
		if lacks, software := s.Lacks(); lacks != 0 {
			ev.Lacks, ev.Software = lacks, software
		}
	}
	if m.Trace != 0 {
		ev.Trace = &core.Trace{ID: m.Trace, Arrived: r.w.cfg.Clock()}
		if s := m.Session(); s != nil {
			ev.Trace.Arrived -= s.SinceArrival()
		}
	}
	r.w.box.receive(ev, m)
	if ev.Class != wire.Data { // for data sessions, afterBurst runs or wakes the loop
		r.w.box.wakeIfIdle()
	}
}

// pong replies to a ping without involving the core. The reply reports how long the loop and the disk have been busy
// with their current work (protocol 15.1). The reply is as large as the ping, so that full-size packets are tested in
// both directions.
func (w *World) pong(p *wire.Ping) *wire.Pong {
	now := w.cfg.Clock()
	a := &wire.Pong{Sent: p.Sent, Clock: uint64(now.Microseconds())}
	if w.identity != nil && !w.identity.Signer.IsZero() {
		a.Key = w.identity.Signer.Public().ID()
	}
	if began := time.Duration(w.turnBegan.Load()); began != noTurn && now > began {
		a.Turn = uint64((now - began).Microseconds())
	}
	if w.store != nil {
		a.Commit = uint64(w.store.store.Stats().Stalled.Microseconds())
	} else if w.log != nil {
		a.Commit = uint64(w.log.stalled().Microseconds())
	}
	return a
}

// onPeerEvent tells the core about closed sessions and unreachable peers. It runs on the goroutine that reads or opens
// the session.
func (r *run) onPeerEvent(e messenger.PeerEvent, first uint64) {
	class, ok := classOf(e.Endpoint)
	if !ok {
		return
	}
	from := core.Peer{Entity: e.Peer.Entity, GID: e.Peer.GID}
	switch e.Kind {
	case messenger.Up:
		e.Session.Tag = whoOf(e.Session)
		r.addInbound(e, class)
	case messenger.Reset:
		r.removeInbound(e, class)
		if r.w.readers != nil {
			r.w.readers.cancelSession(e.Session)
		}
		if peer := e.Session.Peer(); peer.GID != 0 {
			from.GID = peer.GID // the link may not have named a specific incarnation
		}
		r.w.box.put(core.SessionReset{From: from, Session: first + e.Session.Number(), Class: class})
	case messenger.Unreachable:
		r.w.lookups.note(r.w.cfg.Logger, e)
		if !r.replaced.Load() {
			r.w.box.put(core.Unreachable{To: from, Class: class, Refused: errors.Is(e.Cause, syscall.ECONNREFUSED)})
		}
		// a new incarnation now listens on the endpoint, so the old one has exited
		if errors.Is(e.Cause, wire.WrongPeer) {
			r.links.forget(e.Link)
		}
	}
}

// addInbound records a session that a peer has opened, so that the peer can be reached even if it has no known
// endpoint.
func (r *run) addInbound(e messenger.PeerEvent, c wire.Class) {
	if e.Link == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.inbound[linkKey{e.Peer.Entity, e.Peer.GID, c}] = e.Session
	}
}

// removeInbound removes a session that has closed.
func (r *run) removeInbound(e messenger.PeerEvent, c wire.Class) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if key := (linkKey{e.Peer.Entity, e.Peer.GID, c}); r.inbound[key] == e.Session {
		delete(r.inbound, key)
	}
}

func classOf(endpoint string) (wire.Class, bool) {
	for c := range wire.NumClasses {
		if c.String() == endpoint {
			return c, true
		}
	}
	return 0, false
}
