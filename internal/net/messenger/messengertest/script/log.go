package script

import (
	"fmt"
	"strings"
	"sync"
)

// Event is something that a node has observed.
type Event struct {
	Node     string
	Peer     string // an incarnation, such as b@1
	Endpoint string // name of an endpoint: a class, hints or reports
	Dialled  bool   // true if Node dialled, false if Peer did
	Session  uint64 // number of the session, unique within the node; 0 outside a session
	Kind     Kind
	What     string // the event in script notation (see the package comment); empty for Up, Reset and Unreachable
}

// Kind classifies events for the log's consistency checks.
type Kind uint8

// The kinds.
const (
	Up          Kind = iota + 1 // a session opened
	Reset                       // a session closed
	Unreachable                 // dialling failed
	Delivery                    // a message was received
	Ending                      // a call failed locally, or the node's own messenger refused to send a message
)

// stream identifies an ordered sequence of events: one node's events for one peer and one endpoint.
type stream struct {
	node, peer, endpoint string
	dialled              bool
}

// Log holds the events, from all nodes, that no statement has consumed yet. It is safe for concurrent use.
type Log struct {
	mu       sync.Mutex
	streams  map[stream]*seen
	order    []stream // in creation order, so that every run of a script examines them in the same order
	wrong    []string
	happened map[string]bool // set of once-only events that have already occurred, keyed by node and event
	ending   bool
	changed  chan struct{}
}

// seen is the state of one stream: its currently open session, and the events that no statement has consumed yet.
type seen struct {
	up     uint64
	events []Event
}

// NewLog returns an empty log.
func NewLog() *Log {
	return &Log{streams: make(map[stream]*seen), happened: make(map[string]bool), changed: make(chan struct{}, 1)}
}

// Changed returns a channel that is signaled when there may be new events.
func (l *Log) Changed() <-chan struct{} { return l.changed }

// Add logs an event and checks it against the rules that apply to every script.
func (l *Log) Add(e Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	key := stream{e.Node, e.Peer, e.Endpoint, e.Dialled}
	s := l.streams[key]
	if s == nil {
		s = new(seen)
		l.streams[key] = s
		l.order = append(l.order, key)
	}
	l.check(s, e)
	if !l.ending {
		s.events = append(s.events, e)
	}
	select {
	case l.changed <- struct{}{}:
	default:
	}
}

// Errorf records a violation of the messenger's contract that is not tied to an event.
func (l *Log) Errorf(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wrong = append(l.wrong, fmt.Sprintf(format, args...))
}

// check verifies that an event obeys the rules that apply to every script.
func (l *Log) check(s *seen, e Event) {
	wrong := func(why string) { l.wrong = append(l.wrong, fmt.Sprintf("%s saw %s: %s", e.Node, e, why)) }
	switch e.Kind {
	case Up:
		if s.up != 0 && e.Session != 0 {
			wrong("the session before it was not reset")
		}
		s.up = e.Session
	case Reset:
		if s.up != e.Session {
			wrong("that session was not up")
		}
		s.up = 0
	case Delivery:
		if s.up != e.Session && e.Session != 0 {
			wrong("that session was not up")
		}
		if l.ending {
			wrong("after the end of the script")
		}
	}
	if e.What == "" {
		return
	}
	name := e.Node + " " + subject(e.What)
	if l.happened[name] {
		wrong("for the second time")
	}
	l.happened[name] = true
}

// subject returns the first two words of an event, such as "call 1". A node may see only one event with a given
// subject.
func subject(what string) string {
	f := strings.Fields(what)
	return strings.Join(f[:min(2, len(f))], " ")
}

// String returns the event as scripts write it.
func (e Event) String() string {
	word := ""
	switch e.Kind {
	case Up:
		word = "up"
	case Reset:
		word = "reset"
	case Unreachable:
		word = "unreachable"
	default:
		return e.What
	}
	if e.Endpoint == "data" {
		return word + " " + e.Peer
	}
	return word + " " + e.Peer + " " + e.Endpoint
}

// optional reports whether a script may omit the event from its expectations.
func (e Event) optional() bool { return e.Kind == Up || e.Kind == Unreachable }

// take removes the next event from one of the node's streams, provided that accept returns true for that event.
func (l *Log) take(node string, accept func(event string) bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, key := range l.order {
		if key.node != node {
			continue
		}
		s := l.streams[key]
		for i, e := range s.events {
			if accept(e.String()) {
				s.events = s.events[i+1:]
				return true
			}
			if !e.optional() {
				break
			}
		}
	}
	return false
}

// Err returns an error that lists the first few contract violations, or nil if there were none.
func (l *Log) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.wrong) == 0 {
		return nil
	}
	return fmt.Errorf("%s", strings.Join(l.wrong[:min(3, len(l.wrong))], "; "))
}

// end verifies that no events remain that the script did not expect. Any message received afterwards is an error.
func (l *Log) end() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ending = true
	for _, s := range l.streams {
		for _, e := range s.events {
			if !e.optional() {
				return fmt.Errorf("the script does not expect these events:\n%s", l.pending())
			}
		}
	}
	return nil
}

// maxShown is the maximum number of events per stream listed in an error.
const maxShown = 8

// pending lists the events that no statement has consumed yet. mu is held.
func (l *Log) pending() string {
	var b strings.Builder
	for _, key := range l.order {
		events := l.streams[key].events
		if len(events) == 0 {
			continue
		}
		fmt.Fprintf(&b, "  %s from %s %s:", key.node, key.peer, key.endpoint)
		for _, e := range events[:min(maxShown, len(events))] {
			fmt.Fprintf(&b, " %s,", e)
		}
		if more := len(events) - maxShown; more > 0 {
			fmt.Fprintf(&b, " and %d more", more)
		}
		b.WriteString("\n")
	}
	return b.String()
}

func (l *Log) describe() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.pending()
}
