package osdlab

const (
	burstWrites = 1024    // enough to push a request id out of a table of 1,000 or of 1,024
	burstWork   = 250_000 // in units of Result.work; enough for a program that sends and stores its whole log each time
)

// burst lets a client send many writes, one after the other. They are one step, so that shrinking keeps or removes all.
//
// The tasks allow a program to send its whole log with every write, and a burst must not push such a program over the
// limits. It therefore pauses when the OSDs have used a quarter of what a floodPeriod allows. It stops early if they
// reach half of it even so, or when it has caused burstWork.
func (r *run) burst(s *step) {
	c, op, start := r.clients[s.who.ids()[0]-c1], s.op, r.work
	hasUsed := func(part int) bool { return r.flood.events > mostEvents/part || r.flood.bytes > mostTraffic/part }
	for i := 1; i <= burstWrites && r.work-start < burstWork; i++ {
		op.Value = valueOf(s.skip + i)
		c.begin(op)
		if !r.runUntil(Patience, c.isIdle) {
			return // the next probe reports a program that is stuck
		}
		r.runFor(ms) // so that the history orders the next request after this one
		if hasUsed(4) {
			r.runFor(r.flood.since + floodPeriod - r.now)
		}
		if hasUsed(2) {
			return
		}
	}
}
