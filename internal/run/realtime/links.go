package realtime

import (
	"sync"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// links holds the links to peers, one for each entity and class.
type links struct {
	mu sync.Mutex
	by map[linkKey]*link
}

type linkKey struct {
	entity wire.Entity
	gid    wire.GID // incarnation of the peer that opened a session; 0 for links
	class  wire.Class
}

type link struct {
	*messenger.Link
	gid      wire.GID
	endpoint string
	lastUse  time.Duration // when the link was last used, by the world's clock
}

const (
	idleTime       = 5 * time.Minute // a link that is unused for this long is closed
	closeIdleEvery = 10 * time.Second
)

// linkTo returns the link to a destination, and opens it if necessary. It returns nil if the
// endpoint is not known.
func (r *run) linkTo(d core.Dest, c wire.Class) *messenger.Link {
	endpoint := findAddr(d.Addrs, r.peerNetwork(d.Entity), c)
	if endpoint == "" {
		return nil
	}
	key := linkKey{entity: d.Entity, class: c}
	now := time.Duration(r.w.lastTurn.Load())
	r.links.mu.Lock()
	defer r.links.mu.Unlock()
	l := r.links.by[key]
	if l != nil && l.endpoint == endpoint && (d.GID == 0 || d.GID == l.gid) && !l.Closed() {
		l.lastUse = now
		return l.Link
	}
	if l != nil {
		r.links.closeRun(d.Entity, l.gid, c)
	}
	peer := messenger.Peer{Entity: d.Entity, GID: d.GID, Addrs: map[string]string{c.String(): endpoint}}
	l = &link{r.messengerFor(d.Entity).Link(peer, c), d.GID, endpoint, now}
	r.links.by[key] = l
	return l.Link
}

// probe returns a temporary link to entity e at addr, and a function that releases it. Later messages to the entity do
// not use this link, and any existing link to the entity at a different endpoint is unaffected.
func (r *run) probe(e wire.Entity, addr string, c wire.Class) (link *messenger.Link, end func()) {
	r.links.mu.Lock()
	defer r.links.mu.Unlock()
	if l := r.links.by[linkKey{entity: e, class: c}]; l != nil && l.endpoint == addr && !l.Closed() {
		return l.Link, func() {}
	}
	link = r.messengerFor(e).Link(messenger.Peer{Entity: e, Addrs: map[string]string{c.String(): addr}}, c)
	return link, link.Close
}

// closeRun closes the link of class c to a peer incarnation that has exited or moved to another endpoint. If the
// incarnation's gid is known, closeRun closes its links of all other classes too, because they are equally stale.
func (ls *links) closeRun(e wire.Entity, gid wire.GID, c wire.Class) {
	for class := range wire.NumClasses {
		key := linkKey{entity: e, class: class}
		if l := ls.by[key]; l != nil && l.gid == gid && (class == c || gid != 0) {
			l.Close()
			delete(ls.by, key)
		}
	}
}

func controlAddr(endpoint string) []osdmap.Addr {
	return []osdmap.Addr{{Name: wire.Control.String(), Addr: endpoint}}
}

// findAddr returns the endpoint for the given network and class, such as public.control, or "" if there is none.
func findAddr(addrs []osdmap.Addr, network string, c wire.Class) string {
	name := c.String()
	for _, a := range addrs {
		if n, inner := split(a.Name); inner == name && n == network {
			return a.Addr
		}
	}
	return ""
}

// forget closes a link whose peer no longer exists, and removes it.
func (ls *links) forget(old *messenger.Link) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	for key, l := range ls.by {
		if l.Link == old {
			l.Close()
			delete(ls.by, key)
		}
	}
}

// closeIdleLinks closes the links that have not been used for a while.
func (w *World) closeIdleLinks(now time.Duration) {
	r := w.currentRun()
	r.links.mu.Lock()
	defer r.links.mu.Unlock()
	for key, l := range r.links.by {
		if now-l.lastUse > idleTime && l.Session().Stats().Calls == 0 {
			l.Close()
			delete(r.links.by, key)
		}
	}
}

func (ls *links) count() int {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	return len(ls.by)
}

// inboundSession returns the newest session that an incarnation of a peer has opened, or nil.
func (r *run) inboundSession(to core.Peer, c wire.Class) *messenger.Session {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.inbound[linkKey{to.Entity, to.GID, c}]
}
