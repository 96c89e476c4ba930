package sim

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/view"
	"zeph/pkg/wire"
)

// keptMessages is how many recent messages are kept per PG.
const keptMessages = 80

// messageLog keeps each PG's recent messages, so that the web UI can show the last write as soon as a PG is selected.
type messageLog map[osdmap.PGID]*messageRing

// messageRing holds the recent messages of one PG.
type messageRing struct {
	kept []view.Message // a ring buffer of up to keptMessages entries
	next int            // number of messages so far
}

func (r *messageRing) add(m view.Message) {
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
	one := view.Message{
		From: shortName(from.name), To: shortName(to.name), Type: m.typ.String(), Reply: m.kind == replied || m.kind == failed, Object: about.object,
		SentUS: (m.sent - began).Microseconds(), AtUS: (v.c.w.now - began).Microseconds(),
	}
	if m.call != nil {
		one.Request = m.call.id & (1<<53 - 1) // must fit in a JavaScript number
	}
	ring.add(one)
}

// of returns a PG's recent messages, oldest first.
func (g messageLog) of(pg string) []view.Message {
	id, err := osdmap.ParsePGID(pg)
	ring := g[id]
	if err != nil || ring == nil {
		return nil
	}
	var list []view.Message
	for i := max(0, ring.next-keptMessages); i < ring.next; i++ {
		list = append(list, ring.kept[i%keptMessages])
	}
	return list
}
