package realtime

import (
	"crypto/rand"
	"sync/atomic"

	"zeph/internal/core"
	"zeph/internal/core/caps"
	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// Auth holds the keys with which a world's core authenticates itself and verifies its peers.
type Auth struct {
	Key     auth.Key             // the key of the core's entity
	Cluster []auth.ClusterPublic // the cluster's public keys

	// Signer is the cluster's signing key, held by the monitors. A process that has this key signs its own ticket
	// instead of requesting one.
	Signer auth.ClusterKey

	// Login returns the ticket obtained by logging in, which may be renewed between calls. If Login is nil, tickets
	// come from the monitors.
	Login func() ([]byte, error)

	// Demand is the authentication policy that applies until the core emits its first core.Demand.
	Demand core.Demand
}

// NewAuth returns the Auth for keyring section e, or nil if the section has no key. If the section holds a login
// ticket, Auth.Login calls find to reload the section and pick up a renewed ticket.
func NewAuth(e *auth.Entry, find func() (*auth.Entry, error)) *Auth {
	if e == nil || e.Key.IsZero() {
		return nil
	}
	a := &Auth{Key: e.Key, Cluster: e.Cluster}
	if len(e.Ticket) > 0 {
		a.Login = func() ([]byte, error) {
			e, err := find()
			if err != nil {
				return nil, err
			}
			return e.Ticket, nil
		}
	}
	return a
}

// identity authenticates a world's core to its peers, and passes the peers' authenticated identities to the core.
type identity struct {
	*Auth
	w       *World
	salt    []byte
	demand  atomic.Pointer[core.Demand]
	told    atomic.Bool // the core has emitted a core.Demand
	daemons atomic.Bool // daemons must authenticate, according to the monitors' last ticket reply
	own     []byte      // ticket that this process signed for itself, if any
	tickets tickets
	mons    atomic.Pointer[[]core.Dest]
}

func newIdentity(w *World, a *Auth) *identity {
	id := &identity{Auth: a, w: w, salt: make([]byte, 8)}
	rand.Read(id.salt) // never fails
	id.demand.Store(&a.Demand)
	if !a.Signer.IsZero() {
		id.own = a.Signer.Sign(&wire.Claims{Entity: w.cfg.Entity.String(), Key: a.Key.Public(), OSD: caps.Admin().String()})
	}
	id.tickets.id = id
	id.mons.Store(&w.cfg.Monitors)
	return id
}

// gid returns the global id (GID) for the core's first incarnation.
func (id *identity) gid() wire.GID {
	if id.w.cfg.Entity.Kind() == wire.Client {
		return auth.GID(id.Key.Public(), id.salt)
	}
	return id.w.cfg.GID
}

// party returns the identity as a messenger.Party.
func (id *identity) party() *messenger.Party {
	return &messenger.Party{
		Key: id.Key, Salt: id.salt, Cluster: id.Cluster,
		Ticket: id.tickets.forPeer, Insist: id.insists, Demand: id.demands, Starting: id.isStarting,
	}
}

// insists reports whether this process requires a peer that it dials to authenticate. Until the cluster has an auth
// database, a monitor does not require other monitors to authenticate, because they may not have their keys yet.
func (id *identity) insists(peer wire.Entity) bool {
	switch {
	case id.w.cfg.Entity.Kind() == wire.Mon:
		return id.demand.Load().Mons && peer.Kind() == wire.Mon
	case peer.Kind() == wire.Mon:
		return true
	}
	return id.daemons.Load()
}

// demands reports whether peers of kind k must authenticate to open a session of class c with this process.
func (id *identity) demands(k wire.Kind, c wire.Class) bool {
	d := id.demand.Load()
	switch k {
	case wire.Mon:
		return d.Mons
	case wire.OSD:
		return d.OSDs
	}
	return d.Clients && c != wire.Control
}

// isStarting reports whether the cluster's authentication policy is still unknown.
func (id *identity) isStarting() bool { return !id.told.Load() }

// setDemand applies a core.Demand, and closes the sessions that do not satisfy it.
func (w *World) setDemand(d core.Demand) {
	if w.identity == nil {
		return
	}
	w.identity.demand.Store(&d)
	w.identity.told.Store(true)
	for _, m := range w.currentRun().nets {
		m.Recheck()
	}
	w.warnIfOpen()
}

// checkLogCaller rejects calls to the replicated log unless the sender is authenticated as a monitor, because such
// calls can overwrite the monitors' replicated state. If the cluster has no auth database, every caller is accepted.
func (w *World) checkLogCaller(m *messenger.Message) error {
	if w.identity == nil || !w.identity.demand.Load().Mons {
		return nil
	}
	if who, _ := m.Session().Tag.(*core.Who); m.Entity.Kind() != wire.Mon || !who.HasTicket() {
		return wire.NoAccess.Errorf("%v has not authenticated as a monitor of this cluster", m.Entity)
	}
	return nil
}

// whoOf returns the authenticated identity of a new session's peer, in the form that cores use.
func whoOf(s *messenger.Session) *core.Who {
	proven := s.Who()
	if proven == nil {
		return nil
	}
	who := &core.Who{Who: *proven}
	if proven.Claims != (wire.Claims{}) {
		var err error
		if who.OSD, err = caps.Parse(caps.OSD, proven.Claims.OSD); err != nil {
			who.OSD = new(caps.Caps) // unparsable caps, such as those from a newer release, grant nothing
		}
	}
	return who
}
