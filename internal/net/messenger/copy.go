package messenger

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// A cluster can be cloned by copying its data. The clone has the same FSID as the original, and until its daemons have
// started, its maps still contain the original's addresses. Both clusters may run at the same time. Config.Copy is an
// id unique to the clone, which lets the daemons of the two clusters tell each other apart and reject each other's
// connections.

// cluster returns the cluster id to compare with a peer of the given kind. Clients know only the FSID.
func (c *Config) cluster(peer wire.Kind) osdmap.UUID {
	if c.Copy.IsZero() || peer == wire.Client || c.Entity.Kind() == wire.Client {
		return c.FSID
	}
	return c.Copy
}

// joinCopy reports whether this messenger may talk to a daemon whose Config.Copy is id. If a cluster has been cloned, a
// client must not mix daemons of the original and the clone. The client therefore adopts the Copy id of the first
// daemon that it reaches through its cluster file, and rejects daemons with any other id.
func (m *Messenger) joinCopy(id osdmap.UUID) bool {
	if m.cfg.Entity.Kind() != wire.Client {
		return true // daemons have already compared ids; see the cluster method
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.clusterCopy == nil {
		m.clusterCopy = &id
	}
	return *m.clusterCopy == id
}
