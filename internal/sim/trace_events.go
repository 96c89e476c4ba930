package sim

import (
	"fmt"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// subject is the placement group or object that an event concerns. It is the zero value if the event concerns neither.
type subject struct {
	pg     osdmap.PGID
	object string
}

// subjectOf returns the subject of a message.
func subjectOf(body any) subject {
	switch b := body.(type) {
	case *wire.Write:
		return subject{osdmap.PGID(b.PG), b.Object}
	case *wire.Read:
		return subject{osdmap.PGID(b.PG), b.Object}
	case *wire.SubWrite:
		return subject{osdmap.PGID(b.PG), b.Object}
	case *wire.SubRead:
		return subject{osdmap.PGID(b.PG), b.Object.Name}
	case interface{ Head() *wire.PGHead }:
		return subject{pg: osdmap.PGID(b.Head().PG)}
	}
	if on := wire.WatchTarget(body); on != nil {
		return subject{osdmap.PGID(on.PG), on.Object}
	}
	return subject{}
}

// subject appends the subject of an event.
func (t *trace) subject(a subject) *trace {
	if a.pg != (osdmap.PGID{}) {
		t.pg(a.pg)
	}
	if a.object != "" {
		t.str("object", a.object)
	}
	return t
}

// pg appends a placement group.
func (t *trace) pg(id osdmap.PGID) *trace {
	if t == nil {
		return nil
	}
	t.name("pg")
	t.line = append(id.Append(append(t.line, '"')), '"')
	return t
}

// token appends an effect's token, which links a completion event to the effect that started the operation.
func (t *trace) token(token core.Token) *trace {
	if token.PG != (osdmap.PGID{}) {
		t.pg(token.PG)
	}
	return t.num("token", token.N)
}

// traceEvent writes a trace line for an event when the node's core handles it. A message is also traced separately when
// it arrives; see traceMessage.
func (n *Node) traceEvent(ev core.Event) {
	if n.w.trace == nil {
		return
	}
	t := n.w.trace.begin(n.w.now, n.name, "step")
	switch ev := ev.(type) {
	case core.Received:
		t.word("on", "received").word("type", ev.Type.String()).hex("request", ev.ID)
	case core.SessionReset:
		t.word("on", "reset").num("session", ev.Session)
	case core.Answered:
		t.word("on", "answered").token(ev.Token)
		if ev.Err != nil {
			t.text("error", ev.Err.Error())
		}
	case core.Durable:
		t.word("on", "durable").token(ev.Token)
	case core.ReadDone:
		t.word("on", "read").token(ev.Token)
	case core.Fired:
		t.word("on", "fired")
		if key, ok := ev.Key.(pg.TimerKey); ok {
			t.pg(key.PG)
		} else {
			t.text("key", fmt.Sprint(ev.Key))
		}
	case core.Continue:
		t.word("on", "continue").token(ev.Token)
	case core.Applied:
		t.word("on", "applied").num("from", ev.From).num("to", ev.To)
	case core.Proposed:
		t.word("on", "proposed").token(ev.Token).str("outcome", ev.Outcome.String())
	default:
		t.text("on", fmt.Sprintf("%T", ev))
	}
	t.end(nil)
}

// traceMessage writes a line for the arrival of a message. A reply inherits the subject of its request.
func (w *World) traceMessage(s *session, side int, m *message) {
	if w.trace == nil {
		return
	}
	to, from := s.process[side].n, s.process[1-side].n
	t := w.trace.begin(w.now, to.name, kindNames[m.kind]).word("peer", from.name).word("type", m.typ.String()).num("sent", uint64(m.sent.Microseconds()))
	concerns := subjectOf(m.body)
	if m.epoch != 0 {
		t.num("epoch", uint64(m.epoch))
	}
	if len(m.bulk) > 0 {
		t.num("bytes", uint64(len(m.bulk)))
	}
	if m.call != nil {
		t.hex("request", m.call.id)
		if m.kind == requested {
			m.call.subject = concerns
		} else {
			concerns = m.call.subject
		}
	}
	t.subject(concerns)
	if t.asides != nil {
		t.summary(m)
	}
	if w.onMessage != nil {
		w.onMessage(from, to, m, concerns)
	}
	if err, ok := m.body.(*wire.Error); ok {
		t.num("code", uint64(err.Code)).text("error", err.Error())
	}
	if !w.cfg.Detail {
		t.end(nil)
		return
	}
	t.end(func() string { return fmt.Sprintf("%+v", m.body) })
}

// errorText returns the text of an error, or "" for nil.
func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
