package osd

import "time"

// drift estimates how much faster a peer's clock runs than the local one by comparing two ping replies (pongs). Each
// pong carries the peer's clock, read at some unknown moment during the round trip, so the estimate improves as the
// time between the two pongs grows.
type drift struct {
	mine, theirs time.Duration // local clock (estimated) and peer's clock when the peer sent the first pong
	doubt        time.Duration // maximum error of the estimated local reading
	parts        int32         // lower bound on the drift in ppm; 0 if within measurement error
}

const (
	driftAfter  = 10 * time.Second // minimum time between the two pongs
	driftWindow = 5 * time.Minute  // the measurement restarts after this long
	driftLeast  = 1000             // drift below this many ppm is treated as 0
)

// sample adds a pong. sent is when the ping was sent, and clock is the peer's clock in microseconds, or 0 if the peer
// runs a release that does not report its clock.
func (d *drift) sample(sent, rtt time.Duration, clock uint64) {
	if clock == 0 {
		return
	}
	mine, theirs := sent+rtt/2, time.Duration(clock)*time.Microsecond
	over := mine - d.mine
	if d.theirs == 0 || over > driftWindow || theirs < d.theirs {
		d.mine, d.theirs, d.doubt = mine, theirs, rtt/2
		return
	}
	if over < driftAfter {
		return
	}
	parts := perMillion(theirs-d.theirs-over, over)
	doubt := perMillion(d.doubt+rtt/2, over)
	switch {
	case parts > 0:
		parts = max(0, parts-doubt)
	default:
		parts = min(0, parts+doubt)
	}
	d.parts = 0
	if parts >= driftLeast || parts <= -driftLeast {
		d.parts = int32(max(-1<<30, min(1<<30, parts)))
	}
}

// perMillion returns part/whole in parts per million. It computes in microseconds to avoid overflow.
func perMillion(part, whole time.Duration) int64 {
	us := min(int64(part/time.Microsecond), 1<<42)
	return us * 1_000_000 / int64(whole/time.Microsecond)
}
