package cutgate

import (
	"time"

	"zeph/internal/net/messenger"
)

// These methods pass on the optional interfaces that the messenger looks for. If the inner connection does not have
// one, they return what the messenger assumes in that case.

// Unacknowledged implements messenger.Gauge. Delayed bytes count as in flight.
func (c *conn) Unacknowledged() (bytes int, lost bool) {
	if g, ok := c.Conn.(messenger.Gauge); ok {
		bytes, lost = g.Unacknowledged()
	}
	if _, isMetered := c.Conn.(messenger.Meter); !isMetered { // a Meter has not counted them as written yet
		bytes += c.out.size()
	}
	return bytes, lost
}

// SinceArrival implements messenger.ArrivalClock. Bytes that were held back have only just arrived, or heartbeats would
// blame their own process for the delay.
func (c *conn) SinceArrival() time.Duration {
	if clock, ok := c.Conn.(messenger.ArrivalClock); ok && !c.wasHeld.Load() {
		return clock.SinceArrival()
	}
	return 0
}

func (c *conn) IsNear() bool {
	inner, ok := c.Conn.(interface{ IsNear() bool })
	return ok && c.roundTrip().delay == 0 && inner.IsNear()
}

func (c *conn) AllowPause(isAllowed bool) {
	if inner, ok := c.Conn.(interface{ AllowPause(bool) }); ok {
		inner.AllowPause(isAllowed)
	}
}

func (c *conn) AwaitPeer() error {
	if inner, ok := c.Conn.(interface{ AwaitPeer() error }); ok {
		return inner.AwaitPeer()
	}
	return nil
}

func (c *conn) Silent() bool {
	inner, ok := c.Conn.(interface{ Silent() bool })
	return ok && inner.Silent()
}
