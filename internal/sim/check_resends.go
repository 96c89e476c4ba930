package sim

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"zeph/internal/sim/history"
	"zeph/pkg/wire"
)

const (
	overloadFor = 5 * time.Second  // how long the clients load the slow link
	resendGrace = 15 * time.Second // by then, their last operations have timed out
	drainFor    = 15 * time.Second // how long the link is watched after that
	// One payload takes longer than recovery's timers, and two take longer than a call's.
	overloadPerPayload = 3 * time.Second
	// A full send queue leaves a gap in the sub-writes, after which the ones in transit must be sent once more.
	mostCopies = 2
)

// checkResends overloads a slow link in front of an OSD while the cluster starts to heal, and then stops the clients.
// Resends must not keep up the overload (I7).
func (ck *finalChecker) checkResends(f *fault) {
	w := ck.c.w
	heal := w.inject(func() { w.throttle(f.pickOSD(), overloadPerPayload) })
	ck.writeBurst()
	w.Run(w.now + overloadFor)
	ck.clients.setIdle(true)
	stopped := w.now
	w.onCrossing = func(p *pipe) {
		if w.now < stopped+resendGrace {
			return
		}
		if m, copies := mostRepeated(p.queue); copies > mostCopies {
			w.onCrossing = nil
			ck.violation("payloads are resent without end (I7)", fmt.Sprintf(
				"%.0f s after the clients stopped, %s has %d copies of one %v queued for %s", (w.now-stopped).Seconds(),
				p.s.process[p.from].n.name, copies, m.typ, p.s.process[1-p.from].n.name))
		}
	}
	ck.c.runUntil(resendGrace+drainFor, func() bool { return w.now > w.crossingUntil+wire.StallTimeout })
	w.onCrossing = nil
	heal()
	w.Run(max(w.now, w.crossingUntil))
	ck.clients.setIdle(false)
}

// writeBurst writes many objects at once, because the workload keeps too few writes in flight to fill a queue.
func (ck *finalChecker) writeBurst() {
	const most = 16
	objects := slices.DeleteFunc(ck.servedObjects(), func(name string) bool { return strings.HasPrefix(name, "log.") })
	for i, object := range objects[:min(len(objects), most)] {
		writer := ck.clients.all[i%max(1, ck.c.cfg.Workload.Writers)]
		writer.valueNumber = firstFinalValue - most + i
		writer.begin(history.Write, object, false, 0)
	}
}

// mostRepeated returns the payload of which a queue has the most copies. It ignores replies, which may be equal by
// chance.
func mostRepeated(queue []*message) (worst *message, most int) {
	for i, m := range queue {
		if m.kind == replied || !m.hasPayload() {
			continue
		}
		copies := 0
		for _, other := range queue[i:] {
			if bytes.Equal(m.bulk, other.bulk) && reflect.DeepEqual(m.body, other.body) {
				copies++
			}
		}
		if copies > most {
			worst, most = m, copies
		}
	}
	return worst, most
}
