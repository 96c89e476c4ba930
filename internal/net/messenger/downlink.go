package messenger

import (
	"strings"
	"time"
)

// Downlink is what can be guessed about the path to a peer before a large message has been sent on it.
type Downlink struct {
	Host string // identifies the peer's machine, or the proxy in front of it

	IsLocal      bool // that is this machine
	IsNear       bool // a round trip has been as short as on a wired LAN, which also happens on an idle slow link
	IsBacklogged bool // a large message is still waiting to be written
}

// Downlink describes the path to the peer. The session must have been open.
func (s *Session) Downlink() Downlink {
	c, ok := s.conn.(interface{ IsNear() bool })
	d := Downlink{Host: withoutPort(s.conn.Remote())}
	d.IsLocal = d.Host == withoutPort(s.conn.Local())
	d.IsNear = d.IsLocal || (ok && c.IsNear())
	d.IsBacklogged = s.writer.queuedBytes() >= leastTimed
	return d
}

func withoutPort(endpoint string) string { return endpoint[:max(0, strings.LastIndex(endpoint, ":"))] }

// SendsFast reports whether the peer has taken large messages quickly. isKnown is false until one has shown its speed.
func (s *Session) SendsFast() (isFast, isKnown bool) {
	is := speed(s.writer.speed.Load())
	return is == fastSpeed, is != unknownSpeed
}

const (
	leastTimed    = 64 * kib  // bytes of the smallest batch that is timed
	leastProof    = 512 * kib // bytes that a peer must acknowledge to count as fast; fewer may fit its socket's buffer
	leastFastRate = 16 * mib  // bytes per second
)

// timedBatch is the size of the batch that is being written, and when that started. It is zero for a small batch.
type timedBatch struct {
	bytes     int
	began     time.Time
	delivered uint64 // an upper bound on the session's acknowledged bytes at that time
}

// startTiming starts to time a batch, unless it is small. The caller must hold mu.
func (w *writer) startTiming(bytes int) {
	if bytes >= leastTimed {
		w.timed = timedBatch{bytes: bytes, began: time.Now(), delivered: w.written}
	}
	if bytes >= leastProof && speed(w.speed.Load()) != fastSpeed { // a fast peer is spared the system call
		w.timed.delivered = w.delivered()
	}
}

// noteSpeed records what the current batch shows about the peer's speed. The caller must hold mu.
func (w *writer) noteSpeed(isWritten bool) {
	if w.timed.bytes == 0 {
		return
	}
	took, arrived := time.Since(w.timed.began), 0
	isLate := took >= 2*w.m.minBlocked()
	staysFast := !isLate && speed(w.speed.Load()) == fastSpeed // so the system call in delivered would change nothing
	if isWritten && w.timed.bytes >= leastProof && !staysFast {
		// Bytes of earlier batches count too, because on a long link all of this one may still be in flight.
		arrived = int(max(w.delivered(), w.timed.delivered) - w.timed.delivered)
	}
	switch {
	case arrived >= leastProof && float64(arrived) >= leastFastRate*took.Seconds():
		w.speed.Store(uint32(fastSpeed))
	case isLate:
		w.speed.Store(uint32(slowSpeed))
	}
	if isWritten {
		w.timed = timedBatch{}
	}
}
