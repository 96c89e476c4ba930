package sim

import (
	"slices"

	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// keptMessages is how many recent messages are kept per PG.
const keptMessages = 80

// messageLog keeps each PG's recent messages, so that the web UI can show the last write as soon as a PG is selected.
type messageLog map[osdmap.PGID]*messageRing

// messageRing holds the recent messages of one PG.
type messageRing struct {
	kept []keptMessage // a ring buffer of up to keptMessages entries
	next int           // number of messages so far

	degradedRead *view.DegradedRead // latest degraded read; may predate all messages still in the ring
}

// keptMessage is an entry of a messageRing.
type keptMessage struct {
	view.Message
	step   int    // in a read request: the index of the step that reads data, or -1
	offset uint64 // where that step starts in the object
}

// inOrder returns the kept messages, oldest first.
func (r *messageRing) inOrder() []keptMessage {
	oldest := r.next % len(r.kept)
	return slices.Concat(r.kept[oldest:], r.kept[:oldest])
}

func (r *messageRing) add(m keptMessage) {
	if len(r.kept) < keptMessages {
		r.kept = append(r.kept, m)
	} else {
		r.kept[r.next%keptMessages] = m
	}
	r.next++
}

// noteMessage records a delivered message if it belongs to a PG. It skips lease renewals, which are so frequent that
// they would evict all other messages from the ring buffer.
func (v *viewer) noteMessage(from, to *Node, m *message, about subject) {
	if about.pg == (osdmap.PGID{}) || m.typ == wire.TypePGLeases {
		return
	}
	v.timeWrite(from, m, about)
	ring := v.messages[about.pg]
	if ring == nil {
		ring = new(messageRing)
		v.messages[about.pg] = ring
	}
	began := v.c.began
	one := keptMessage{Message: view.Message{
		From: shortName(from.name), To: shortName(to.name), Type: m.typ.String(), Reply: m.kind == replied || m.kind == failed, Object: about.object,
		SentUS: (m.sent - began).Microseconds(), AtUS: (v.c.w.now - began).Microseconds(),
	}}
	if m.call != nil {
		one.Request = m.call.id & (1<<53 - 1) // must fit in a JavaScript number
	}
	switch body := m.body.(type) {
	case *wire.Read:
		one.step = slices.IndexFunc(body.Steps, func(s wire.Step) bool { return s.Op == wire.StepRead })
		if one.step >= 0 {
			one.offset = body.Steps[one.step].Offset
		}
	case *wire.SubReadReply:
		one.Shard = int(body.Shard)
	}
	ring.add(one)
	if reply, ok := m.body.(*wire.ReadReply); ok && !m.call.forShard {
		v.noteRead(ring, about.pg, from, reply.Results)
	}
}

// ringOf returns the ring of the named PG, or nil if it has no messages.
func (g messageLog) ringOf(pg string) *messageRing {
	id, err := osdmap.ParsePGID(pg)
	if err != nil {
		return nil
	}
	return g[id]
}

// of returns a PG's recent messages, oldest first.
func (g messageLog) of(pg string) []view.Message {
	var list []view.Message
	if ring := g.ringOf(pg); ring != nil {
		for _, m := range ring.inOrder() {
			list = append(list, m.Message)
		}
	}
	return list
}
