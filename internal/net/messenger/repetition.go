package messenger

import (
	"hash/maphash"
	"maps"
)

// minDigested is the size in bytes from which a repeated one-way message is worth recognizing on an open session. While
// the session is being opened, which can take seconds on a busy machine, every message waits and so is worth it.
const minDigested = 4 * kib

var digestSeed = maphash.MakeSeed()

// digestOf identifies a one-way message whose repetitions may be dropped; see Message.Elastic. It is 0 for others.
func (s *Session) digestOf(m *Message) uint64 {
	if !m.Elastic || (m.size() < minDigested && s.isOpen()) {
		return 0
	}
	body := maphash.Bytes(digestSeed, m.Body)
	return maphash.Comparable(digestSeed, [...]uint64{uint64(m.Type), body, uint64(m.size())})
}

// undelivered maps the digests of messages that may not have arrived yet to the positions of their ends in the stream.
type undelivered map[uint64]uint64

func (u *undelivered) put(digest, end uint64) {
	if digest == 0 {
		return
	}
	if *u == nil {
		*u = undelivered{}
	}
	(*u)[digest] = end
}

// prune forgets the messages within the first n bytes of the stream.
func (u undelivered) prune(n uint64) {
	maps.DeleteFunc(u, func(_, end uint64) bool { return end <= n })
}

// isRepetition reports whether a copy of the message is still queued or in transit. The caller must hold mu.
func (o *outbox) isRepetition(w *outgoing) bool {
	end, found := o.undelivered[w.digest]
	return found && (o.state == connecting || (o.state == open && end > o.writer.delivered()))
}
