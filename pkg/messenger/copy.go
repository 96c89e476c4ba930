package messenger

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// A cluster can be copied. The copy has the same FSID as the original, and until its daemons have started, its maps
// still contain the original's addresses. Both clusters may run at the same time. Config.Copy is an id that only the
// copy has, which lets the daemons of the two clusters recognize and reject each other.

// cluster returns the cluster id to compare with a peer of the given kind. Clients know only the FSID.
func (c *Config) cluster(peer wire.Kind) osdmap.UUID {
	if c.Copy.IsZero() || peer == wire.Client || c.Entity.Kind() == wire.Client {
		return c.FSID
	}
	return c.Copy
}

// joinCopy reports whether this messenger may use a daemon with the given Config.Copy. A client sticks to one copy of a
// cluster, determined by the first daemon that it reaches at an address from its cluster file.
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
