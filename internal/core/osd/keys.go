package osd

import (
	"zeph/internal/core"
	"zeph/pkg/wire"
)

// keys holds the key and ticket state reported by the monitors, and is updated by every beacon reply. The state is
// retained while there is no leader, so clients continue to be served (protocol 19.2).
type keys struct {
	inUse   bool        // the cluster has an auth database; assumed at startup if this OSD has a key
	awaited bool        // this OSD has a key and has not heard from a monitor yet
	demand  core.Demand // which senders must authenticate
	time    uint32      // the monitors' logical clock for ticket expiry; see wire.TicketLife
	version uint64      // version of the auth database
	changed map[string]keyChange
	// Tickets below this version are older than a change that has been forgotten. They have expired, even if they come
	// from lost monitors whose ticket time was ahead.
	oldest uint64
}

// keyChange records the most recent change to an entity's key or caps.
type keyChange struct {
	version uint64 // tickets with a lower version are no longer valid
	told    uint32 // value of keys.time when this OSD learned of the change
}

// newKeys returns the initial state. An OSD that has a key requires every sender to authenticate until it receives the
// cluster's auth settings from a monitor.
func newKeys(hasKey bool) keys {
	return keys{inUse: hasKey, awaited: hasKey, demand: core.Demand{Mons: hasKey, OSDs: hasKey, Clients: hasKey}}
}

// demands reports whether senders of a kind must authenticate.
func (k *keys) demands(kind wire.Kind) bool {
	switch kind {
	case wire.Mon:
		return k.demand.Mons
	case wire.OSD:
		return k.demand.OSDs
	}
	return k.demand.Clients
}

// check returns an error if a ticket is no longer valid. The messenger has already verified the monitors' signature.
func (k *keys) check(who *core.Who) *wire.Error {
	t := &who.Claims
	switch {
	case t.Version == 0: // tickets issued with the cluster key never expire and cannot be revoked
		return nil
	case t.Until != 0 && t.Until <= k.time, t.Version < k.oldest:
		return wire.LogInAgain.Errorf("the ticket of %s has expired", t.Entity)
	case t.Version < k.changed[t.Entity].version:
		return wire.LogInAgain.Errorf("the key or the caps of %s have changed", t.Entity)
	}
	return nil
}

// learnKeys applies the authentication updates from a beacon reply.
func (g *gate) learnKeys(n *wire.AuthNews) {
	k := &g.keys
	demand := core.Demand{Mons: n.Daemons, OSDs: n.Daemons, Clients: n.Clients}
	if k.awaited || demand != k.demand {
		g.emit(demand)
	}
	k.awaited, k.inUse, k.demand = false, n.Version != 0, demand
	// A lower version means that the monitors were restored from an older state. Reset the local version, so that the
	// next beacon requests all key changes.
	if n.Version < k.version {
		k.version, k.time, k.changed, k.oldest = 0, n.Time, nil, 0
		return
	}
	k.version = n.Version
	if n.Time != k.time {
		k.time = n.Time
		for entity, ch := range k.changed {
			if n.Time > ch.told+wire.TicketLife { // all tickets issued before the change have expired
				k.oldest = max(k.oldest, ch.version)
				delete(k.changed, entity)
			}
		}
	}
	for _, ch := range n.Changed {
		if k.changed == nil {
			k.changed = map[string]keyChange{}
		}
		k.changed[ch.Entity] = keyChange{max(ch.Version, k.changed[ch.Entity].version), n.Time}
	}
}
