package osdlab

import (
	"fmt"
	"slices"
	"time"

	"zeph/pkg/wire"
)

// ackWait is how long a fault waits for an acknowledged write before it is injected anyway.
const ackWait = 500 * ms

// take takes a step, if it is possible at this moment.
func (r *run) take(s step) {
	var ok bool
	switch s.kind {
	case request:
		ok = r.clientNamed(s.op.Client).begin(s.op, s.attempts)
	case drop, delay, repeat:
		r.windows = append(r.windows, window{s.kind, r.names(s.who), r.names(s.to), r.now() + s.lasts, s.by})
		if ok = true; s.kind != drop {
			s.lasts += s.by
		}
		r.endAfter(s.lasts, func() {})
	case crash, isolate:
		ok = r.strike(s)
	case powerCut:
		ok = r.cutPower(s.downFor)
	case stale:
		ok = r.withholdMaps(s)
	case slowDisk:
		for _, name := range r.names(s.who) {
			r.note(essential, "has a slow disk for "+seconds(s.lasts), name)
			r.hostNamed(name).slowUntil, ok = r.now()+s.lasts, true
		}
	case addOSD:
		if ok = len(r.hosts) < mostOSDs; ok {
			r.note(essential, "is added, with an empty disk", r.addHost().name)
			r.updateLinks()
		}
	}
	if ok {
		r.taken = append(r.taken, s)
	}
}

// awaitAck defers a fault until a write is acknowledged.
func (r *run) awaitAck(s step) {
	r.awaitingAck = append(r.awaitingAck, s)
	r.w.After(ackWait, func() {
		if slices.ContainsFunc(r.awaitingAck, func(w step) bool { return w.number == s.number }) {
			r.takeAwaiting()
		}
	})
}

func (r *run) takeAwaiting() {
	due := r.awaitingAck
	r.awaitingAck = nil
	for _, s := range due {
		r.take(s)
	}
}

// endAfter schedules the end of a fault.
func (r *run) endAfter(d time.Duration, end func()) {
	if d != forever {
		r.faultsEnd = max(r.faultsEnd, r.now()+d+ms)
		r.w.After(d, end)
	}
}

// names returns the nodes that have a role now.
func (r *run) names(who role) []string {
	var names []string
	switch acting := r.current().Acting; {
	case who == anyOSD:
		for id := range mostOSDs {
			names = append(names, osdName(id))
		}
	case who < 0:
		for i, c := range r.clients {
			if who == clients || who == writer && i == 0 || who == reader && i == clientCount-1 {
				names = append(names, c.name)
			}
		}
	case len(acting) > 0:
		names = append(names, osdName(acting[min(int(who), len(acting)-1)]))
	}
	return names
}

// strike crashes or isolates an OSD. If OSDs cannot rejoin, it spares the last one.
func (r *run) strike(s step) bool {
	names := r.names(s.who)
	if len(names) == 0 || !r.hostNamed(names[0]).node.Up() {
		return false
	}
	h := r.hostNamed(names[0])
	if !r.rejoins && !slices.ContainsFunc(r.hosts, func(other *host) bool { return other != h && !other.struck }) {
		return false
	}
	h.struck = true
	if s.kind == crash {
		h.crash("crashes", false, s.lasts)
		return true
	}
	r.note(essential, "is partitioned from the monitors and the other OSDs", h.name)
	h.isolations++
	r.updateLinks()
	r.endAfter(s.lasts, func() {
		r.note(essential, "is no longer partitioned", h.name)
		h.isolations--
		r.updateLinks()
	})
	return true
}

// updateLinks applies the partitions to the traffic of Zeph's own daemons.
func (r *run) updateLinks() {
	r.w.HealAll()
	for _, h := range r.hosts {
		for _, other := range r.w.Nodes() {
			if h.isolations > 0 && other != h.node {
				r.w.Cut(h.node, other, wire.AllClasses)
				r.w.Cut(other, h.node, wire.AllClasses)
			}
		}
	}
}

// cutPower crashes the running OSDs that have a downtime, and reports whether there were any.
func (r *run) cutPower(downFor []time.Duration) (found bool) {
	order := slices.Clone(r.current().Acting)
	for _, h := range r.hosts {
		if !slices.Contains(order, h.id) {
			order = append(order, h.id)
		}
	}
	for i, id := range order {
		if h := r.hosts[id]; h.node.Up() && downFor[i] > 0 {
			h.crash("loses power", true, downFor[i])
			found = true
		}
	}
	return found
}

// crash kills the OSD and restarts it later. Usually all unsynced transactions are lost, but the oldest may survive.
func (h *host) crash(text string, power bool, downFor time.Duration) {
	r := h.run
	if h.rand.IntN(3) == 0 {
		h.persist(h.rand.IntN(len(h.unsynced) + 1))
	}
	if downFor == forever {
		text += ", never to return"
	}
	if n := len(h.unsynced); n > 0 {
		text += fmt.Sprintf("; unsynced stores lost: %d", n)
	}
	r.note(essential, text, h.name)
	h.unsynced = nil
	h.stopProcess()
	h.node.Crash(power)
	r.endAfter(downFor, func() {
		r.note(essential, "restarts", h.name)
		h.node.Start()
	})
}

// withholdMaps keeps new maps from an OSD or a client for a while.
func (r *run) withholdMaps(s step) bool {
	names := r.names(s.who)
	if len(names) == 0 {
		return false
	}
	r.note(essential, "gets no new maps for "+seconds(s.lasts), names[0])
	if h := r.hostNamed(names[0]); h != nil {
		h.staleUntil = r.now() + s.lasts
		r.endAfter(s.lasts, h.followMap)
		return true
	}
	c := r.clientNamed(names[0])
	c.known, c.staleUntil = r.current(), r.now()+s.lasts
	r.endAfter(s.lasts, func() {})
	return true
}
