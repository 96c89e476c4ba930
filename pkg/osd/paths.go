package osd

import (
	"errors"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// path is the state of one class of connections to a peer. Pings by class heartbeat show that the peer runs. They do not show that data arrives,
// because each class has its own port, which a firewall may block. So this OSD also sends pings by each class that it uses (protocol 15.9).
type path struct {
	used  time.Duration // when this OSD last used the class; 0: never
	next  time.Duration // when to send the next ping
	busy  bool          // the last ping has no result yet
	since time.Duration // when the first ping that failed since the last answer was sent; 0: the path works
	lost  bool          // while since is set: the last ping was lost; false: the peer does not read
}

const (
	pathUsed  = 10 * time.Second // a class counts as in use for this time after the last message
	pathEvery = 4                // heartbeat intervals between two pings by a class, while the path works
	pathRest  = 8                // the same for class control, if no other class is in use
	maxUnread = 10 * time.Second // a peer may stop reading for this time, because it is short of memory, or its disk is slow
)

// watched lists the classes that are pinged if they are in use. Class control always is, because peers inform each other how full their stores are.
var watched = []wire.Class{wire.Control, wire.Data, wire.Bulk}

// usePath records that this OSD sends a message by a class of connections.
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

// tryPaths sends pings to a peer by the classes that are in use, if they are due.
func (h *heartbeats) tryPaths(p *peer) {
	for _, class := range watched {
		w := &p.paths[class]
		if h.inUse(w, class) && !w.busy && h.now.After(w.next) {
			h.tryPath(p, class)
		}
	}
}

// inUse reports whether pings are sent by a class.
func (h *heartbeats) inUse(w *path, class wire.Class) bool {
	return class == wire.Control || w.used != 0 && h.now.Mono-w.used < pathUsed || w.since != 0 || h.listens() && class == wire.Data
}

func (h *heartbeats) tryPath(p *peer, class wire.Class) {
	to, ok := h.dest(p.id)
	if !ok {
		return
	}
	w, sent, every := &p.paths[class], h.now.Mono, h.set.HeartbeatInterval
	to.GID = p.gid
	w.busy, w.next = true, h.nextDue(every*h.pathPause(p))
	ping := &wire.Ping{Sent: uint64(sent / time.Microsecond)}
	h.call(core.Send{To: to, Class: class, Type: wire.TypePing, Body: ping, Reserved: true, Full: true}, 2*every, func(a core.Answered) {
		w.busy = false
		if h.peer(p.id) != p {
			return
		}
		if w.record(sent, a.Err); w.since != 0 {
			w.next = min(w.next, h.now.Mono+every/2)
		}
		h.judge(p)
	})
}

// pathPause returns the number of heartbeat intervals until the next ping by a class to a peer.
func (h *heartbeats) pathPause(p *peer) time.Duration {
	for _, class := range watched {
		if class != wire.Control && h.inUse(&p.paths[class], class) {
			return pathEvery
		}
	}
	return pathRest
}

// record records the result of a ping. Any answer shows that the path works, even an error: older releases refuse pings by class data.
func (w *path) record(sent time.Duration, err error) {
	var refusal *wire.Error
	switch {
	case err == nil, errors.As(err, &refusal), errors.Is(err, core.ErrBusy):
		w.since, w.lost = 0, false
		return
	case errors.Is(err, core.ErrQueueFull), errors.Is(err, core.ErrReset):
		return // this shows neither that the path works nor that it does not
	}
	w.lost = !errors.Is(err, core.ErrStill)
	if w.since == 0 {
		w.since = max(sent, 1)
	}
}

// restartPaths restarts the time limits of the paths that do not work. It is called when a peer answers again after a silence, because the classes
// recover one after the other.
func (p *peer) restartPaths(now time.Duration) {
	for i := range p.paths {
		if w := &p.paths[i]; w.since != 0 {
			w.since, w.next = now, now
		}
	}
}

// isCutOff reports whether pings by other classes than heartbeat get lost on the way to most peers. Then probably this OSD itself is cut off. So it
// waits longer before it reports its peers, and they report it first.
func (h *heartbeats) isCutOff() bool {
	n := 0
	for _, p := range h.peers {
		if slices.ContainsFunc(p.paths[:], func(w path) bool { return w.since != 0 && w.lost }) {
			n++
		}
	}
	return n > 1 && 2*n > len(h.peers)
}

// blocked returns a class by which no ping has reached a peer for too long, and since when. If there is no such class, the time is 0.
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
