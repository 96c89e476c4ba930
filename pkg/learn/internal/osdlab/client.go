package osdlab

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/history"
)

// resendAfter is how long a client waits for a reply before it sends its request again.
const resendAfter = 200 * ms

// client has one request open at a time.
type client struct {
	run        *run
	name       string
	requests   []*call // all so far; the id of a request is its index plus one
	open       *call
	known      interval // the epoch whose primary gets the requests
	staleUntil time.Duration
}

// call is a request of a client.
type call struct {
	id       int
	op       int // index in run.history
	attempts int // the limit; 0 means none
	sent     int
}

// server is the OSD that replied to a request.
type server struct {
	name   string
	epoch  int // the OSD's epoch at that moment
	newest int // the monitors' epoch at that moment
}

func clientName(i int) string { return fmt.Sprint("c", i+1) }

func (r *run) clientNamed(name string) *client {
	if i := slices.IndexFunc(r.clients, func(c *client) bool { return c.name == name }); i >= 0 {
		return r.clients[i]
	}
	return nil
}

// begin starts a request, and reports whether the client was free to do so.
func (c *client) begin(op history.Operation, attempts int) bool {
	r := c.run
	if c.open != nil {
		return false
	}
	op.Client, op.Begin, op.Outcome = c.name, r.now(), history.Unknown
	c.open = &call{id: len(c.requests) + 1, op: len(r.history), attempts: attempts}
	c.requests = append(c.requests, c.open)
	r.history, r.servers = append(r.history, op), append(r.servers, server{})
	c.attempt(c.open)
	return true
}

// attempt sends a request to the primary that the client knows, and keeps resending it.
func (c *client) attempt(k *call) {
	r := c.run
	if c.open != k {
		return
	}
	op := r.history[k.op]
	if k.attempts > 0 && k.sent == k.attempts {
		c.open = nil
		r.note(clientTraffic, fmt.Sprintf("gives up on #%d", k.id), c.name)
		return
	}
	k.sent++
	r.w.After(resendAfter, func() { c.attempt(k) })
	if r.now() >= c.staleUntil {
		c.known = r.current()
	}
	if len(c.known.Acting) == 0 {
		return
	}
	h, text := r.hosts[c.known.Acting[0]], fmt.Sprintf("#%d %s", k.id, describe(&op))
	r.send(packet{from: c.name, to: h.name, text: text, weight: clientTraffic, arrive: func() {
		h.handle(c.name+"'s request "+text, event{
			"event": "request", "client": c.name, "id": k.id, "op": op.Kind.String(), "object": op.Object, "value": op.Value,
		})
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
	r.send(packet{from: h.name, to: c.name, text: text, weight: clientTraffic, arrive: func() { c.complete(k, by, result) }})
	if op.Kind != history.Read && c.open == k {
		if r.peeks {
			r.checkBackups(h, &op)
		}
		r.takeAwaiting()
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
	op.Outcome, op.End = history.Done, r.now()
	if op.Kind != history.Read {
		return
	}
	if op.Value = result; result == "" {
		op.Outcome = history.Missing
	}
	// Only a read can make a history wrong, so checking after each one stops the run at the culprit.
	same := slices.DeleteFunc(slices.Clone(r.history), func(o history.Operation) bool { return o.Object != op.Object })
	if v := history.Check(same, 0); !v.OK() {
		r.fail(r.explainRead(k.op))
	}
}

// checkBackups verifies that every acting OSD has applied a write that h is acknowledging.
func (r *run) checkBackups(h *host, write *history.Operation) {
	for _, id := range r.current().Acting {
		other := r.hosts[id]
		other.handle("a peek at "+write.Object, event{"event": "peek", "object": write.Object})
		if r.isOver() || r.includes(other.shown, write) {
			continue
		}
		r.noteInFlight()
		r.note(essential, fmt.Sprintf("shows the checker that its %s is %s", write.Object, quote(other.shown)), other.name)
		r.fail(&Failure{
			Kind: Unreplicated, object: write.Object, value: write.Value,
			Why: fmt.Sprintf("%s acknowledged %s's %s while %s's %s was %s, so the write would be lost if %s took over.",
				h.name, write.Client, nameOf(write), other.name, write.Object, quote(other.shown), other.name),
			Try: "Reply only when every backup has confirmed the write, also if the request is a resend. A backup must apply each write once, in the primary's order.",
		})
	}
}

// includes reports whether an object's value shows the effect of a write, or of an overwrite that may have followed it.
func (r *run) includes(value string, write *history.Operation) bool {
	return strings.Contains(value, write.Value) || slices.ContainsFunc(r.history, func(o history.Operation) bool {
		return o.Kind == history.Write && strings.HasPrefix(value, o.Value) && !precedes(&o, write)
	})
}

// precedes reports whether a had completed before b started.
func precedes(a, b *history.Operation) bool { return a.Outcome != history.Unknown && a.End < b.Begin }
