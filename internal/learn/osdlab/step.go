package osdlab

import (
	"fmt"
	"strings"
	"time"

	"zeph/internal/sim/history"
)

// The cast of a run. Nodes are numbered, first the OSDs and then the clients.
const (
	poolSize    = 3
	mostOSDs    = 5
	clientCount = 3

	c1, c2, c3 = mostOSDs, mostOSDs + 1, mostOSDs + 2
)

var nodeNames = [...]string{"osd.0", "osd.1", "osd.2", "osd.3", "osd.4", "c1", "c2", "c3"}

// nodes is a set of nodes, with one bit for each.
type nodes uint8

const (
	osds     nodes = 1<<mostOSDs - 1
	clients        = ^osds
	everyone       = osds | clients
)

func setOf(ids ...int) (set nodes) {
	for _, id := range ids {
		set |= 1 << id
	}
	return set
}

func (n nodes) has(id int) bool { return n&(1<<id) != 0 }

func (n nodes) ids() (ids []int) {
	for id := range nodeNames {
		if n.has(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

func (n nodes) String() string {
	var names []string
	for _, id := range n.ids() {
		names = append(names, nodeNames[id])
	}
	return strings.Join(names, ", ")
}

// kind is what a step does. Faults last until a heal or a probe ends them.
type kind uint8

const (
	request   kind = iota // a client gives up its open request and starts op; the run waits for the reply, at most for lasts
	probe                 // all faults end, and then every open request, and op, must get a reply
	burst                 // who writes op's object burstWrites times; skip is the number of the run's earlier writes
	drain                 // the run waits until no client has an open request, at most for lasts
	wait                  // time passes; see thorough for who
	remap                 // the monitors publish acting, whose members are started if necessary
	drop                  // messages from who to whom are lost
	partition             // in both directions
	delay                 // they arrive late, by lasts
	repeat                // they arrive on time, and again after lasts
	replay                // earlier messages from who to whom arrive now, whether or not they did before
	stale                 // who gets no new maps
	stall                 // who's syncs do not complete
	crash                 // who loses power now
	arm                   // who will lose power right after a number of effects
	heal                  // the faults of who end
)

// step is a request, a fault, or a change of the map.
type step struct {
	number int // position in the whole plan, from 1
	trial  int // which of the plan's trials it belongs to
	kind   kind

	who, whom nodes
	lasts     time.Duration
	op        history.Operation // Kind, Object and Value
	acting    []int

	skip    int    // the messages on each link, the syncs or the effects that come before the fault
	once    bool   // the fault hits only one message, and skip counts the messages of all links together
	value   string // the fault hits only messages that contain this
	resends bool   // the fault hits only requests that a client has sent before
	lossy   bool   // a crash loses all unsynced stores, instead of a random number
	gone    bool   // a crashed OSD stays down during probes
}

// take takes a step, if it has any effect at this moment.
func (r *run) take(s *step) {
	took := true
	if s.kind == probe || s.kind == remap || (s.kind == heal && s.who&osds != 0) {
		r.isBlocked = false
	}
	switch s.kind {
	case request:
		c := r.clients[s.who.ids()[0]-c1]
		c.begin(s.op)
		limit := s.lasts
		if r.isBlocked { // no need to be so patient again
			limit = min(limit, resendAfter)
		}
		r.isBlocked = !r.runUntil(limit, c.isIdle) && (r.isBlocked || limit >= Patience)
		r.runFor(ms) // so that the history orders the next request after this one
	case probe:
		r.probe(s.op)
	case burst:
		r.burst(s)
	case drain:
		r.runUntil(s.lasts, func() bool { return r.busyClient() == nil })
	case wait:
		r.wait(s)
	case remap:
		took = r.remap(s.acting)
	case drop, partition, delay, repeat:
		took = r.disturb(s)
	case replay:
		took = r.replay(s)
	case stale:
		took = r.withholdMaps(s.who)
	case stall, crash, arm:
		took = false
		for _, h := range r.hosts {
			took = (s.who.has(h.id) && h.suffer(s)) || took
		}
	case heal:
		took = r.heal(s.who)
	default:
		panic(fmt.Sprint("osdlab: step of kind ", s.kind))
	}
	if took {
		r.taken = append(r.taken, s)
	}
}
