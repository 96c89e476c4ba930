package osdlab

import (
	"fmt"
	"slices"
)

// suffer injects a fault into one OSD, and reports whether that was possible.
func (h *host) suffer(s *step) bool {
	r := h.run
	switch {
	case s.kind == stall && h.stalled:
		return false
	case s.kind == stall:
		r.note(essential, "has a disk that is about to stall", h.name)
		h.stalled, h.syncsLeft = true, s.skip
	case s.kind == arm:
		h.armed, h.fuse = s, s.skip
	case h.process == nil || !h.mayCrash():
		return false
	default:
		survivors := 0
		if !s.lossy {
			survivors = int(r.luck(h.id, h.id) % uint64(len(h.unsynced)+1))
		}
		h.crash(survivors, s.gone)
	}
	return true
}

// mayCrash reports whether the lab allows the OSD to crash now. If OSDs cannot rejoin, one must survive.
func (h *host) mayCrash() bool {
	r := h.run
	return r.rejoins || setOf(r.current().Acting...)&r.running()&^setOf(h.id) != 0
}

// afterEffect crashes an armed OSD when its time has come. Only effects that can outlive the process count, and the crash
// is the worst that could follow each: after a store, the disk has all stores so far, so the process got halfway. After
// a message, it has only the synced ones, so the process may have promised too much.
func (h *host) afterEffect(e *effect) {
	if h.armed == nil || (e.Effect != "store" && e.Effect != "send" && e.Effect != "reply") {
		return
	}
	if h.fuse--; h.fuse >= 0 || !h.mayCrash() {
		return
	}
	survivors := 0
	if e.Effect == "store" {
		survivors = len(h.unsynced)
	}
	h.crash(survivors, false)
}

// crash kills the process. The given number of unsynced stores survive.
func (h *host) crash(survivors int, gone bool) {
	r, text := h.run, "crashes"
	h.persist(survivors)
	// The loss of any other OSD would not start an epoch, so a primary that is recovering from it would never find out.
	if gone = gone && slices.Contains(r.current().Acting, h.id); gone || !r.rejoins {
		r.gone, text = h, "crashes, and stays down"
	}
	if n := len(h.unsynced); n > 0 {
		text += fmt.Sprintf("; unsynced stores lost: %d", n)
	}
	r.note(essential, text, h.name)
	h.unsynced, h.stalledSyncs, h.stalled, h.armed = nil, nil, false, nil
	h.stopProcess()
}

// isCounting reports whether a fault waits for a certain message, sync or effect.
func (r *run) isCounting() bool {
	return r.where(func(h *host) bool { return h.armed != nil || h.stalled }) != 0 ||
		slices.ContainsFunc(r.linkFaults, func(f *linkFault) bool { return f.skip > 0 || f.value != "" })
}

// withholdMaps keeps new maps from OSDs and clients, and reports whether any of them still got them.
func (r *run) withholdMaps(who nodes) bool {
	who &= (r.running() | clients) &^ r.stale
	for _, id := range who.ids() {
		r.note(essential, "gets no new maps", nodeNames[id])
		if id >= c1 {
			r.clients[id-c1].known = r.current()
		}
	}
	r.stale |= who
	return who != 0
}

// heal ends the faults of some nodes, and of the messages that they send. It reports whether there were any.
func (r *run) heal(who nodes) bool {
	before := len(r.linkFaults)
	r.linkFaults = slices.DeleteFunc(r.linkFaults, func(f *linkFault) bool { return f.who&^who == 0 })
	found, armed := len(r.linkFaults) < before || r.stale&who != 0, false
	for _, h := range r.hosts {
		if !who.has(h.id) {
			continue
		}
		if r.stale.has(h.id) {
			h.sendMap()
		}
		found, armed = found || h.stalled, armed || h.armed != nil
		h.resumeDisk()
		h.armed = nil
	}
	r.stale &^= who
	if found {
		r.note(essential, map[nodes]string{osds: "the OSDs' faults end", clients: "the clients' faults end", everyone: "all faults end"}[who], "")
	}
	return found || armed
}
