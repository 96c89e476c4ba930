package osd

import (
	"errors"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// path is the state of one of the connections to a peer; there is one connection per traffic class. Pings on the
// heartbeat class show that the peer is running, but not that data gets through, because each class has its own port,
// which a firewall may block. The OSD therefore also pings on every class that it uses (protocol 15.9).
type path struct {
	used  time.Duration // when this OSD last used the class; 0 if never
	next  time.Duration // when to send the next ping
	busy  bool          // a ping is in flight
	since time.Duration // send time of the first ping in the current run of failures; 0 if the path works
	lost  bool          // the last failed ping was lost in transit, rather than left unread by the peer
}

const (
	pathUsed  = 10 * time.Second // a class counts as in use for this long after the last message
	pathEvery = 4                // probe intervals between pings on a working path
	pathRest  = 8                // probe intervals between control-class pings when no other class is in use
	maxUnread = 10 * time.Second // how long a peer may leave messages unread because of low memory or a slow disk
)

// watched lists the connection classes that are pinged while in use. The control class is always in use, because peers
// exchange their store usage over it.
var watched = []wire.Class{wire.Control, wire.Data, wire.Bulk}

// usePath records that this OSD is sending a message on a connection class.
func (h *heartbeats) usePath(to *core.Send) {
	if to.Class == wire.Control {
		return
	}
	if id, ok := osdOf(to.To.Entity); ok {
		if p := h.peer(id); p != nil {
			p.paths[to.Class].used = h.now.Mono
		}
	}
}

// tryPaths pings a peer on each connection class that is in use and whose next ping is due.
func (h *heartbeats) tryPaths(p *peer) {
	for _, class := range watched {
		w := &p.paths[class]
		if h.inUse(w, class) && !w.busy && h.now.After(w.next) {
			h.tryPath(p, class)
		}
	}
}

// inUse reports whether a class should be pinged.
func (h *heartbeats) inUse(w *path, class wire.Class) bool {
	usedRecently := w.used != 0 && h.now.Mono-w.used < pathUsed
	return class == wire.Control || usedRecently || w.since != 0 || (h.listens() && class == wire.Data)
}

func (h *heartbeats) tryPath(p *peer, class wire.Class) {
	to, ok := h.dest(p.id)
	if !ok {
		return
	}
	w, sent, every := &p.paths[class], h.now.Mono, h.probeInterval()
	to.GID = p.gid
	w.busy, w.next = true, h.nextDue(every*h.pathPause(p))
	ping := &wire.Ping{Sent: uint64(sent / time.Microsecond)}
	h.call(core.Send{To: to, Class: class, Type: wire.TypePing, Body: ping, Reserved: true, Full: true}, 2*every, func(a core.Answered) {
		w.busy = false
		if h.peer(p.id) != p {
			return
		}
		w.record(sent, a.Err)
		if w.since != 0 {
			w.next = min(w.next, h.now.Mono+every/2)
		}
		h.checkPeer(p)
	})
}

// pathPause returns the number of probe intervals until the next ping on one of a peer's paths.
func (h *heartbeats) pathPause(p *peer) time.Duration {
	for _, class := range watched {
		if class != wire.Control && h.inUse(&p.paths[class], class) {
			return pathEvery
		}
	}
	return pathRest
}

// record updates the path with the result of a ping. Any reply shows that the path works, even an error.
func (w *path) record(sent time.Duration, err error) {
	var refusal *wire.Error
	switch {
	case err == nil, errors.As(err, &refusal), errors.Is(err, core.ErrBusy), errors.Is(err, core.ErrOpening):
		w.since, w.lost = 0, false
		return
	case errors.Is(err, core.ErrQueueFull), errors.Is(err, core.ErrReset):
		return // inconclusive
	}
	w.lost = !errors.Is(err, core.ErrStill)
	if w.since == 0 {
		w.since = max(sent, 1)
	}
}

// restartPaths restarts the failure timeouts of the peer's failing connection classes. It is called when a peer starts
// to reply again after being unresponsive, because each class needs time to reconnect.
func (p *peer) restartPaths(now time.Duration) {
	for i := range p.paths {
		if w := &p.paths[i]; w.since != 0 {
			w.since, w.next = now, now
		}
	}
}

// isCutOff reports whether pings on the non-heartbeat classes are being lost to most peers. In that case this OSD is
// probably the one that is partitioned, so it delays its own failure reports to let the peers report it first.
func (h *heartbeats) isCutOff() bool {
	n := 0
	for _, p := range h.peers {
		if slices.ContainsFunc(p.paths[:], func(w path) bool { return w.since != 0 && w.lost }) {
			n++
		}
	}
	return n > 1 && 2*n > len(h.peers)
}

// blocked returns a connection class whose pings to a peer have been failing for too long, and when the failures
// started. The time is 0 if no class is blocked.
func (h *heartbeats) blocked(p *peer, grace time.Duration) (wire.Class, time.Duration) {
	if h.cutOff {
		grace *= 2
	}
	for _, class := range watched {
		w := &p.paths[class]
		patience := grace
		if !w.lost {
			patience = max(grace, maxUnread)
		}
		if w.since != 0 && h.now.Mono-w.since > patience {
			return class, w.since
		}
	}
	return 0, 0
}
