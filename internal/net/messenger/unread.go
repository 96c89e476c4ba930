package messenger

import "time"

// ArrivalClock is a Conn that can report how long ago the peer's most recent bytes reached this machine, whether or not
// they have been read.
type ArrivalClock interface {
	SinceArrival() time.Duration // 0 if too short to measure
}

// SinceArrival returns how long ago the session's newest bytes arrived on this machine. If the process was too busy to
// read them promptly, this includes the time they spent waiting in the socket. It returns 0 if the time is too short to
// measure, or if the connection is not an ArrivalClock.
func (s *Session) SinceArrival() time.Duration {
	if c, ok := s.conn.(ArrivalClock); ok {
		return c.SinceArrival()
	}
	return 0
}
