package sim

import (
	"fmt"
	"strings"
	"time"

	"zeph/pkg/history"
)

const firstFinalValue = 1_000_000_000

// judgeAnswerTimes writes and reads every object once more, after the faults have ended and all PGs are clean. It
// reports any operation that takes too long, along with the PG that it is waiting for.
func (c *Cluster) judgeAnswerTimes() {
	began, from := c.w.now, len(c.history)
	patience := c.answerTimeout()
	for i, object := range c.names { // Use only a few clients per object, which keeps the linearizability check fast.
		kind := history.Write
		if strings.HasPrefix(object, "log.") {
			if c.cfg.SetsZero("workload.append") {
				continue // the workload has not used this object
			}
			kind = history.Append
		}
		writer, reader := c.clients[i%max(1, c.cfg.Workload.Writers)], c.clients[len(c.clients)-1-i%len(c.clients)]
		writer.valueNumber = firstFinalValue + i // higher than any value number used so far
		writer.begin(kind, object, false, 2*patience)
		reader.begin(history.Read, object, false, 2*patience)
	}
	c.runUntil(patience, func() bool { return c.openOperations() == 0 })
	for _, cl := range c.clients {
		for token := uint64(1); token <= cl.next; token++ {
			if r := cl.open[token]; r != nil && r.done == nil {
				c.violation("an operation is stuck (I7)", fmt.Sprintf("%s %s of %s has no reply %v after the last fault; %s",
					cl.n.name, r.op.Kind, r.op.Object, c.w.now-max(began, r.op.Begin), c.describePG(r.op.Object)), c.objectSubject(r.op.Object))
				return
			}
		}
	}
	for i := range c.history[from:] {
		if op := &c.history[from+i]; op.Begin >= began && op.Outcome == history.Unknown {
			c.violation("an operation has no answer (I7)", fmt.Sprintf("%s %s of %s has an unknown outcome, although there was no fault; %s", op.Client, op.Kind, op.Object, c.describePG(op.Object)), c.objectSubject(op.Object))
			return
		}
	}
}

// answerTimeout returns how long an operation may take in the absence of faults: two lease durations plus time for a
// few retries.
func (c *Cluster) answerTimeout() time.Duration { return 3*time.Second + 2*c.longestLease() }

// openOperations returns the number of operations in flight.
func (c *Cluster) openOperations() int {
	n := 0
	for _, cl := range c.clients {
		for token := uint64(1); token <= cl.next; token++ {
			if r := cl.open[token]; r != nil && r.done == nil {
				n++
			}
		}
	}
	return n
}
