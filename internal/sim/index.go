package sim

import (
	"zeph/internal/core"
	"zeph/pkg/wire"
)

// index speeds up the lookup of a process's links and sessions, which are numerous in a large cluster. Its maps are
// never iterated, which keeps runs deterministic. Each key has at most one value, since a new session replaces the
// previous one.
type index struct {
	links    map[linkKey]*link
	diallers map[diallerKey]*session  // accepted sessions, by dialing process
	accepted map[acceptedKey]*session // accepted sessions, by the dialer's entity and gid at connect time
}

type linkKey struct {
	to    wire.Entity
	class wire.Class
}

type diallerKey struct {
	run   *process
	class wire.Class
}

type acceptedKey struct {
	from  core.Peer
	class wire.Class
}

func newIndex() index {
	return index{make(map[linkKey]*link), make(map[diallerKey]*session), make(map[acceptedKey]*session)}
}

// add adds a link.
func (x *index) add(l *link) { x.links[linkKey{l.to.Entity, l.class}] = l }

// drop removes a link, unless another one has taken its place.
func (x *index) drop(l *link) {
	if k := (linkKey{l.to.Entity, l.class}); x.links[k] == l {
		delete(x.links, k)
	}
}

// accept adds a session that the process has accepted.
func (x *index) accept(s *session) {
	x.diallers[diallerKey{s.process[dialler], s.class}] = s
	x.accepted[acceptedKey{s.peer(listener), s.class}] = s
}

// end removes an accepted session.
func (x *index) end(s *session) {
	if k := (diallerKey{s.process[dialler], s.class}); x.diallers[k] == s {
		delete(x.diallers, k)
	}
	if k := (acceptedKey{s.peer(listener), s.class}); x.accepted[k] == s {
		delete(x.accepted, k)
	}
}
