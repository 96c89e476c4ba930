package messenger

import (
	"sync"

	"zeph/pkg/wire"
)

// inbound holds the sessions that peers dialled: at most one per traffic class and entity incarnation. A peer can
// authenticate with any key and claim to be any daemon, because only the daemon's core, not the messenger, checks that
// the key belongs to the claimed entity. Peers with different keys are therefore treated as different incarnations, so
// that an impostor cannot replace the real peer's session.
type inbound struct {
	mu sync.Mutex
	by map[inboundKey]*Session
	// number of authenticated sessions per peer and class; the proof field of the map key is always zero
	proven map[inboundKey]int
	byID   map[wire.SessionID]*Session // control-class sessions, used to identify the senders of reports
}

type inboundKey struct {
	entity wire.Entity
	gid    wire.GID
	class  wire.Class
	proof  wire.PublicKey // the peer's public key; zero if it is unauthenticated
}

// put makes s the current session for its peer and class, and returns the session it replaces, or nil. It rejects an
// unauthenticated session from a peer that has authenticated in another session.
func (in *inbound) put(s *Session, p Peer, who *wire.Who) (old *Session, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.by == nil {
		in.by, in.proven, in.byID = make(map[inboundKey]*Session), make(map[inboundKey]int), make(map[wire.SessionID]*Session)
	}
	unproven := inboundKey{entity: p.Entity, gid: p.GID, class: s.class}
	s.key = unproven
	if who != nil {
		s.key.proof = who.Key
		in.proven[unproven]++
	} else if in.proven[unproven] > 0 {
		return nil, wire.Denied.Errorf("%v has authenticated before, and must do so again", p)
	}
	if old = in.by[s.key]; old == nil {
		old = in.by[unproven]
	}
	in.by[s.key] = s
	if s.class == wire.Control {
		in.byID[s.sender.session] = s
	}
	return old, nil
}

func (in *inbound) remove(s *Session) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if s.key.proof != (wire.PublicKey{}) {
		unproven := s.key
		unproven.proof = wire.PublicKey{}
		if in.proven[unproven]--; in.proven[unproven] == 0 {
			delete(in.proven, unproven)
		}
	}
	if in.by[s.key] == s {
		delete(in.by, s.key)
	}
	if in.byID[s.sender.session] == s {
		delete(in.byID, s.sender.session)
	}
}

// reporting returns the open control session with the given id, or nil.
func (in *inbound) reporting(id wire.SessionID) *Session {
	in.mu.Lock()
	s := in.byID[id]
	in.mu.Unlock()
	if s == nil || !s.isOpen() {
		return nil
	}
	return s
}
