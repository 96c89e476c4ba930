package sequence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Condense omits the details of peering, recovery and scrub, and the states that a PG only passes through. It keeps
// every step that has a caption. Its gaps have no counts, which small changes to the protocol would alter.
func Condense(steps []Step) []Step {
	keep := make([]bool, len(steps))
	for i, s := range steps {
		keep[i] = s.topic == "" || s.Caption != ""
	}
	return omit(steps, keep, gap.topicsOnly)
}

// Abridge reduces a diagram to at most the given number of messages, and as many other events. It assumes that the
// steps end with what needs explaining, so it prefers the newest, in this order:
//
//  1. the last operations, and the last acknowledged write
//  2. the operations around faults and changes of state
//  3. the messages of peering and recovery
//
// An operation is kept or omitted as a whole.
func Abridge(steps []Step, most int) []Step {
	if Messages(steps) <= most && len(steps) <= 2*most {
		return steps
	}
	keep := make([]bool, len(steps))
	start := keepEvents(steps, keep, most)
	room := most
	take := func(messages ...int) {
		if len(messages) <= room && !keep[messages[0]] {
			room -= len(messages)
			for _, i := range messages {
				keep[i] = true
			}
		}
	}
	ops := operationsIn(steps, keep)
	const lastOps = 2
	acked := slices.IndexFunc(ops, func(o *operation) bool { return o.acked })
	for i, o := range ops {
		if i < lastOps || i == acked {
			take(o.messages...)
		}
	}
	const forDetails = 4 // leave room for the end of the last peering
	for _, o := range ops {
		if o.notable && o.end() >= start && len(o.messages) <= room-forDetails {
			take(o.messages...)
		}
	}
	for i := len(steps) - 1; i >= start; i-- {
		if steps[i].IsMessage() && steps[i].op == "" && !isBookkeeping(steps[i].Text) {
			take(i)
		}
	}
	return omit(steps, keep, gap.withCounts)
}

// isBookkeeping reports whether a message says too little to be worth a place in a short diagram.
func isBookkeeping(text string) bool {
	return strings.HasPrefix(text, "pg history") || text == "pg reserve"
}

// keepEvents keeps the newest n steps that are not messages, and returns the index from which all of them are kept.
func keepEvents(steps []Step, keep []bool, n int) (start int) {
	for i := len(steps) - 1; i >= 0; i-- {
		if steps[i].IsMessage() {
			continue
		}
		if n == 0 {
			return i + 1
		}
		keep[i], n = true, n-1
	}
	return 0
}

// operation is a client's request, with its sub-writes, resends and replies.
type operation struct {
	messages []int // indexes of its steps
	acked    bool
	notable  bool
}

func (o *operation) end() int { return o.messages[len(o.messages)-1] }

// operationsIn returns the operations, starting with the one that ends last. An operation is notable if it ran into
// trouble, or if it is the last acknowledged write before one of the events or the first operation to end after it.
func operationsIn(steps []Step, isEvent []bool) []*operation {
	byName := map[string]*operation{}
	var ops []*operation
	var lastAcked *operation
	afterEvent := false
	for i, s := range steps {
		if isEvent[i] {
			afterEvent = true
			if lastAcked != nil {
				lastAcked.notable = true
			}
		}
		if s.op == "" {
			continue
		}
		o := byName[s.op]
		if o == nil {
			o = new(operation)
			byName[s.op], ops = o, append(ops, o)
		}
		o.messages, o.notable = append(o.messages, i), o.notable || s.trouble
		if s.acks {
			o.acked, lastAcked = true, o
		}
		if afterEvent && s.Kind == Reply && rank(s.Node) == 0 {
			o.notable, afterEvent = true, false
		}
	}
	slices.SortFunc(ops, func(a, b *operation) int { return b.end() - a.end() })
	return ops
}

// omit returns the steps to keep, with gaps in place of the others. Notes do not split a gap, and of the states that a
// PG goes through between two other steps, only the last is shown.
func omit(steps []Step, keep []bool, describe func(gap) string) []Step {
	var kept []Step
	var g gap
	notes := 0 // index in kept at which the current run of notes starts
	endGap := func() {
		if i := slices.IndexFunc(kept[notes:], func(s Step) bool { return s.Kind == Gap }); i >= 0 && !g.isEmpty() {
			slices.Sort(g.topics)
			kept[notes+i].Text, g = "omitted: "+describe(g), gap{}
		}
	}
	for i, s := range steps {
		if !keep[i] && s.Kind != Gap {
			if g.isEmpty() {
				kept = append(kept, Step{Kind: Gap, AtUS: s.AtUS})
			}
			g = g.with(&s)
			continue
		}
		if s.Kind != Note {
			endGap()
			notes = len(kept) + 1
		} else if s.state != "" {
			rest := slices.DeleteFunc(kept[notes:], func(o Step) bool { return o.state == s.state && o.Caption == "" })
			kept = kept[:notes+len(rest)]
		}
		kept = append(kept, s)
	}
	endGap()
	return kept
}

// gap counts omitted steps.
type gap struct {
	messages, events int
	topics           []string
}

func (g gap) isEmpty() bool { return g.messages+g.events == 0 }

func (g gap) with(s *Step) gap {
	if !s.IsMessage() {
		g.events++
		return g
	}
	g.messages++
	if topic := cmp.Or(s.topic, "client I/O"); !slices.Contains(g.topics, topic) {
		g.topics = append(g.topics, topic)
	}
	return g
}

func (g gap) topicsOnly() string { return strings.Join(g.topics, ", ") }

func (g gap) withCounts() string {
	var counts []string
	if g.messages > 0 {
		counts = append(counts, plural(g.messages, "message")+" ("+g.topicsOnly()+")")
	}
	if g.events > 0 {
		counts = append(counts, plural(g.events, "event"))
	}
	return strings.Join(counts, ", ")
}

func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}
