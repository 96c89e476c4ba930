package core

import "zeph/pkg/wire"

// Lane is one of the priority queues that hold a core's incoming events. Urgent events have priority, but no lane
// starves. All messages of one session, and its SessionReset, are queued in the same lane.
type Lane uint8

// Lanes, in order of decreasing urgency.
const (
	Urgent      Lane = iota // maps, peering, leases, acks, commits, timers
	Replication             // writes to replicas
	Clients                 // client operations
	Background              // recovery, scrub, Continue
	lanes
)

// LaneOf returns the lane in which an event is queued.
func LaneOf(ev Event) Lane {
	switch ev := ev.(type) {
	case Received:
		return laneOf(ev.Class, ev.From)
	case SessionReset:
		return laneOf(ev.Class, ev.From)
	case Continue:
		return Background
	}
	return Urgent
}

func laneOf(c wire.Class, from Peer) Lane {
	switch {
	case c == wire.Bulk:
		return Background
	case c != wire.Data:
		return Urgent
	case from.Entity.Kind() == wire.OSD:
		return Replication
	}
	return Clients
}

// share is the maximum number of events that one turn (a call to Inbox.Take) takes from each lane.
var share = [lanes]int{Urgent: 64, Replication: 32, Clients: 32, Background: 8}

// MaxTurn is the maximum number of events that one call to Inbox.Take returns.
const MaxTurn = 64

// Inbox queues events for a core. It is not safe for concurrent use.
type Inbox struct {
	waiting [lanes]waiting
	n       int
}

// waiting is one lane's queue. Its buffer is normally reused, but a buffer that has grown large is freed once the queue
// drains.
type waiting struct {
	all  []Event
	next int
}

func (w *waiting) len() int { return len(w.all) - w.next }

// take appends the first n events to dst.
func (w *waiting) take(dst []Event, n int) []Event {
	first := w.all[w.next : w.next+n]
	dst = append(dst, first...)
	clear(first)
	w.next += n
	switch {
	case w.next == len(w.all) && cap(w.all) > 4*MaxTurn:
		*w = waiting{}
	case 2*w.next >= len(w.all):
		left := copy(w.all, w.all[w.next:])
		clear(w.all[left:])
		w.all, w.next = w.all[:left], 0
	}
	return dst
}

// Put adds an event to its lane.
func (in *Inbox) Put(ev Event) {
	l := LaneOf(ev)
	in.waiting[l].all = append(in.waiting[l].all, ev)
	in.n++
}

// Len returns the number of waiting events.
func (in *Inbox) Len() int { return in.n }

// Take appends the next batch of events (a "turn") to dst. Each batch reserves a few slots for the less urgent lanes,
// so that a flood of urgent events cannot starve them.
func (in *Inbox) Take(dst []Event) []Event {
	left := MaxTurn
	for l := Urgent; l < lanes; l++ {
		behind := 0 // slots reserved for the less urgent lanes
		for m := l + 1; m < lanes; m++ {
			behind += min(4, in.waiting[m].len())
		}
		n := min(in.waiting[l].len(), share[l], left-behind)
		dst = in.waiting[l].take(dst, n)
		in.n -= n
		left -= n
	}
	return dst
}
