package mon

import (
	"zeph/internal/core/caps"
	"zeph/pkg/wire"
)

// Authentication methods.
const (
	proofNone    = "none"        // the sender has no key, so it can claim any name
	proofKey     = "key"         // the sender has the entity's key
	proofLogin   = "login"       // a user or role has logged in as the entity with an identity provider's token
	proofCluster = "cluster key" // the sender is a monitor, or a tool with a monitor's keyring
	proofUnknown = "unknown key" // the sender's key does not belong to the entity
)

// identity is the authenticated identity of a request's sender. Its caps come from the replicated auth database, not
// from a ticket.
type identity struct {
	proof string
	login string     // the person or role that logged in
	until uint32     // ticket time at which the login expires; 0 for never
	ended bool       // the login has expired
	mon   *caps.Caps // the sender's monitor and OSD caps; never nil
	osd   *caps.Caps
}

// identify authenticates a sender. Without an auth database, every sender is unauthenticated.
func (s *State) identify(entity wire.Entity, who *wire.Who) identity {
	nothing := new(caps.Caps)
	if s.auth == nil || who == nil || who.Key.IsZero() {
		return identity{proof: proofNone, mon: nothing, osd: nothing}
	}
	name, c := entity.String(), &who.Claims
	ticket := c.Entity == name && c.Key == who.Key
	if ticket && c.Version == 0 {
		return identity{proof: proofCluster, mon: caps.Admin(), osd: caps.Admin()}
	}
	e := s.auth.entity(name)
	if e != nil && e.Public == who.Key {
		return identity{proof: proofKey, mon: e.mon, osd: e.osd}
	}
	if e == nil || !ticket || c.Login == "" || c.Version < e.Logins {
		return identity{proof: proofUnknown, mon: nothing, osd: nothing}
	}
	if c.Until <= s.auth.Time {
		return identity{proof: proofLogin, login: c.Login, ended: true, mon: nothing, osd: nothing}
	}
	return identity{proof: proofLogin, login: c.Login, until: c.Until, mon: e.mon, osd: e.osd}
}

// isProven reports whether the sender has authenticated as the entity that it claims to be.
func (id *identity) isProven() bool {
	loggedIn := id.proof == proofLogin && !id.ended
	return id.proof == proofKey || id.proof == proofCluster || loggedIn
}

// demandsDaemons reports whether daemons must authenticate.
func (s *State) demandsDaemons() bool { return s.auth != nil && s.word(authCluster) == cephx }

// demandsClients reports whether clients must authenticate.
func (s *State) demandsClients() bool { return s.demandsDaemons() && s.word(authService) == cephx }

// The settings that require authentication, and the value that enables them.
const (
	authCluster = "auth_cluster_required"
	authService = "auth_service_required"
	cephx       = "cephx"
)
