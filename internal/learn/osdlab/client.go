package osdlab

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/sim/history"
)

// resendAfter is how long a client waits for a reply before it sends its request again.
const resendAfter = 200 * ms

// client has one request open at a time.
type client struct {
	run      *run
	id       int     // its number as a node
	requests []*call // all so far; the id of a request is its index plus one
	open     *call
	known    interval // the epoch whose primary gets the requests
}

// call is a request of a client.
type call struct {
	id int
	op int // index in run.history
}

// server is the OSD that replied to a request.
type server struct {
	name   string
	epoch  int // the OSD's epoch at that moment
	newest int // the monitors' epoch at that moment
}

func (c *client) isIdle() bool { return c.open == nil }

// begin starts a request, and gives up the open one.
func (c *client) begin(op history.Operation) {
	r := c.run
	if c.open != nil {
		r.note(clientTraffic, fmt.Sprintf("gives up on #%d", c.open.id), nodeNames[c.id])
	}
	op.Client, op.Begin, op.Outcome = nodeNames[c.id], r.now, history.Unknown
	c.open = &call{id: len(c.requests) + 1, op: len(r.history)}
	c.requests = append(c.requests, c.open)
	r.history, r.servers = append(r.history, op), append(r.servers, server{})
	r.written[op.Value] = true
	c.attempt(c.open, &op, fmt.Sprintf("#%d %s", c.open.id, describe(&op)))
}

// attempt sends a request to the primary that the client knows, and keeps resending it.
func (c *client) attempt(k *call, op *history.Operation, text string) {
	r := c.run
	if c.open != k {
		return
	}
	r.after(resendAfter, func() { c.attempt(k, op, text) })
	if !r.stale.has(c.id) {
		c.known = r.current()
	}
	if len(c.known.Acting) == 0 {
		return
	}
	h := r.hosts[c.known.Acting[0]]
	r.send(&packet{from: c.id, to: h.id, text: text, isResend: r.now > op.Begin, arrive: func() {
		h.handle(&event{kind: "request", id: int64(k.id), op: op})
	}})
}

// describe returns a request in a few words.
func describe(op *history.Operation) string {
	if op.Kind == history.Read {
		return "read " + op.Object
	}
	return fmt.Sprintf("%v %s to %s", op.Kind, op.Value, op.Object)
}

// replied sends an OSD's reply to the client. An error means that the reply is malformed.
func (c *client) replied(h *host, k *call, value *string) error {
	r := c.run
	op, by := r.history[k.op], server{h.name, h.epoch, r.current().Epoch}
	text, result := fmt.Sprintf("#%d ok", k.id), ""
	if op.Kind == history.Read && value != nil {
		result = *value
		text = fmt.Sprintf("#%d %s is %s", k.id, op.Object, quote(result))
	} else if op.Kind == history.Read && c.open == k {
		return errors.New(`the reply to a read needs a value; use "" if the object does not exist`)
	}
	r.send(&packet{from: h.id, to: c.id, text: text, arrive: func() { c.complete(k, by, result) }})
	if op.Kind != history.Read && c.open == k && r.peeks {
		r.checkBackups(h, &op)
	}
	return nil
}

// complete ends a request when its first reply arrives, and checks the result of a read.
func (c *client) complete(k *call, by server, result string) {
	r := c.run
	if c.open != k {
		return
	}
	c.open, r.servers[k.op] = nil, by
	op := &r.history[k.op]
	op.Outcome, op.End = history.Done, r.now
	if op.Kind != history.Read {
		return
	}
	op.Value = result
	if result == "" {
		op.Outcome = history.Missing
	}
	// Only a read can make a history wrong, so checking after each one stops the run at the culprit.
	same := slices.DeleteFunc(slices.Clone(r.history), func(o history.Operation) bool { return o.Object != op.Object })
	if v := history.Check(same, 0); !v.OK() {
		r.fail(r.explainRead(k.op))
	}
}

// checkBackups verifies that every acting OSD has applied a write that h is acknowledging, after the same writes.
func (r *run) checkBackups(h *host, write *history.Operation) {
	primary := r.hosts[r.current().Acting[0]]
	for _, id := range r.current().Acting {
		other := r.hosts[id]
		other.handle(&event{kind: "peek", op: write})
		if r.isOver() {
			return
		}
		var why string
		if !r.includes(other.shown, write) {
			why = fmt.Sprintf("so the write would be lost if %s took over", other.name)
		} else if diverge(primary.shown, other.shown, write.Value) {
			why = fmt.Sprintf("but %s's was %s, so they have not applied the same writes in the same order", primary.name, quote(primary.shown))
		} else if value := r.invented(other.shown); value != "" {
			why = fmt.Sprintf("although no client has written %s yet", quote(value))
		} else {
			continue
		}
		r.noteInFlight()
		r.note(essential, fmt.Sprintf("shows the checker that its %s is %s", write.Object, quote(other.shown)), other.name)
		r.fail(&Failure{
			Kind: Unreplicated, object: write.Object, value: write.Value,
			Why: fmt.Sprintf("%s acknowledged %s's %s while %s's %s was %s, %s.",
				h.name, write.Client, nameOf(write), other.name, write.Object, quote(other.shown), why),
			Try: "Reply only when every backup has confirmed the write, also if the request is a resend. A backup must apply each write once, in the primary's order.",
		})
	}
}

// invented returns a value in a peek that no client has written, or "". Otherwise a backup could pass without receiving
// anything, by showing every value that might be written.
func (r *run) invented(shown string) string {
	for part := range strings.SplitAfterSeq(shown, ")") {
		if i := strings.LastIndexByte(part, '('); i >= 0 && !r.written[part[i:]] {
			return part[i:]
		}
	}
	return ""
}

// diverge reports whether two values of an object both show a write, but disagree on what came before it.
func diverge(a, b, write string) bool {
	i, j := strings.Index(a, write), strings.Index(b, write)
	return i >= 0 && j >= 0 && a[:i] != b[:j]
}

// includes reports whether an object's value shows the effect of a write, or of an overwrite that may have followed it.
func (r *run) includes(value string, write *history.Operation) bool {
	return strings.Contains(value, write.Value) || slices.ContainsFunc(r.history, func(o history.Operation) bool {
		return o.Kind == history.Write && strings.HasPrefix(value, o.Value) && !precedes(&o, write)
	})
}

// precedes reports whether a had completed before b started.
func precedes(a, b *history.Operation) bool { return a.Outcome != history.Unknown && a.End < b.Begin }
