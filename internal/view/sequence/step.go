// Package sequence reduces the trace of a simulation to a sequence diagram that a person can read.
//
//	trace ─▶ Filter ─▶ steps ─▶ Abridge ─▶ at most 25 messages, and gaps ─▶ Text, SVG or the web UI
//
// Filter selects the events of one PG or object and labels them. Abridge keeps the messages around faults and at the
// end, and puts a gap wherever it omits others. Heartbeats, lease renewals and the distribution of maps never stop, so
// the diagram of a PG leaves them out without a gap.
package sequence

import (
	"cmp"
	"slices"
	"strings"
)

// Readable is the number of messages that fit on one screen or slide, together with the events between them.
const Readable = 25

// Kind says how a step is drawn.
type Kind string

// The kinds of message.
const (
	Call    Kind = "call"
	Send    Kind = "send" // a message that has no reply
	Reply   Kind = "reply"
	Fail    Kind = "fail"    // a reply with an error
	Blocked Kind = "blocked" // a message sent into a partition or to a dead process
)

// The other kinds of step.
const (
	Note      Kind = "note"
	Fault     Kind = "fault" // the start or end of a fault, or an operator's command
	Violation Kind = "violation"
	Gap       Kind = "gap" // stands for omitted steps
)

// Step is one row of a diagram.
type Step struct {
	Kind    Kind   `json:"kind"`
	From    string `json:"from,omitempty"` // the sender of a message
	Node    string `json:"node,omitempty"` // the receiver, or where an event happens; empty for the whole cluster
	Text    string `json:"text"`
	Caption string `json:"caption,omitempty"` // explains the step, and protects it from Condense
	Mark    string `json:"mark,omitempty"`    // highlights the step, such as "write lost"

	AtUS   int64 `json:"-"` // virtual time, in microseconds
	SentUS int64 `json:"-"`

	op      string // identifies the client operation that a message belongs to, if any
	topic   string // what a gap calls the message, if it is a detail that Condense omits
	state   string // if the step reports a PG's state: the node and the PG
	acks    bool   // the message acknowledges a client's write
	trouble bool   // the message shows that its operation did not go smoothly
}

// IsMessage reports whether the step is drawn as an arrow.
func (s *Step) IsMessage() bool { return s.From != "" }

// Messages counts the messages among the steps.
func Messages(steps []Step) (n int) {
	for i := range steps {
		if steps[i].IsMessage() {
			n++
		}
	}
	return n
}

// Lanes returns the nodes that take part in the steps: clients, then monitors, then OSDs.
func Lanes(steps []Step) []string {
	var all []string
	for i := range steps {
		for _, name := range []string{steps[i].From, steps[i].Node} {
			if name != "" && !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	slices.SortFunc(all, func(a, b string) int {
		const digits = "0123456789" // osd.2 comes before osd.10
		return cmp.Or(cmp.Compare(rank(a), rank(b)), strings.Compare(strings.TrimRight(a, digits), strings.TrimRight(b, digits)),
			cmp.Compare(len(a), len(b)), strings.Compare(a, b))
	})
	return all
}

// rank returns the sort key for a node's lane, based on its kind, or -1 if the node has no lane.
func rank(name string) int {
	return slices.IndexFunc([]string{"client.", "mon.", "osd."}, func(kind string) bool { return strings.HasPrefix(name, kind) })
}

// Shorten truncates s to n runes.
func Shorten(s string, n int) string {
	if r := []rune(s); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return s
}
