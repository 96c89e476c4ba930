package script

import (
	"fmt"
	"strings"
)

// expectation is a condition that a script waits for.
type expectation struct {
	node   string
	groups []group // in the order in which they must happen
	state  string  // the node state to wait for: "holds", "subscribers", "dropped", "sent" or "idle"; empty if none
	count  int     // expected count when state is "holds", "subscribers" or "dropped"
}

// group is a set of event sequences (chains) that may interleave in any order.
type group []*chain

// chain is a sequence of events.
type chain struct {
	events  []string
	some    bool // some messages must be dropped: at least one event must be missing, but the last event must occur
	skipped int  // number of missing events so far
}

// advance removes from the log the expected events that have happened. It returns true once all of them have happened.
func (x *expectation) advance(w World, log *Log) bool {
	for len(x.groups) > 0 {
		for log.take(x.node, x.groups[0].accept) {
		}
		if !x.groups[0].done() {
			return false
		}
		x.groups = x.groups[1:]
	}
	return x.missing(w) == ""
}

// missing describes what has not happened yet. The result is empty if all expected events have happened.
func (x *expectation) missing(w World) string {
	if len(x.groups) > 0 {
		return "never seen: " + x.groups[0].String()
	}
	st := w.State(x.node)
	counts := map[string]int{"holds": st.Kept, "subscribers": st.Subscribers, "dropped": st.DroppedReports}
	if n, ok := counts[x.state]; ok && n != x.count {
		return fmt.Sprintf("%s %d", x.state, n)
	}
	busy := x.state == "idle" && (st.Held != 0 || st.Calls != 0)
	if busy || ((x.state == "idle" || x.state == "sent") && st.Queued != 0) {
		return fmt.Sprintf("has %d bytes to send, %d bytes not released and %d open calls", st.Queued, st.Held, st.Calls)
	}
	return ""
}

func (g group) done() bool {
	for _, c := range g {
		if len(c.events) > 0 {
			return false
		}
	}
	return true
}

func (g group) accept(event string) bool {
	for _, c := range g {
		if c.accept(event) {
			return true
		}
	}
	return false
}

func (c *chain) accept(event string) bool {
	for i, want := range c.events {
		if want == event {
			last := i == len(c.events)-1
			if c.skipped += i; c.some && last && c.skipped == 0 {
				return false // a "some" chain must skip at least one event
			}
			c.events = c.events[i+1:]
			return true
		}
		if !c.some {
			break
		}
	}
	return false
}

// String lists the events that have not happened yet.
func (g group) String() string {
	var parts []string
	for _, c := range g {
		if n := len(c.events); n > 1 {
			parts = append(parts, fmt.Sprintf("%s and %d more", c.events[0], n-1))
		} else if n == 1 {
			parts = append(parts, c.events[0])
		}
	}
	const most = 5
	if more := len(parts) - most; more > 0 {
		parts = append(parts[:most], fmt.Sprintf("… and %d more", more))
	}
	return strings.Join(parts, " and ")
}
