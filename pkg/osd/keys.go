package osd

import (
	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// keys is what the monitors have told about keys and tickets. Each answer to a beacon brings it up to date. While no monitor
// leads nothing changes, so clients continue to be served (protocol 19.2).
type keys struct {
	inUse   bool        // the cluster has an auth database, or this OSD has a key and does not know that yet
	awaited bool        // this OSD has a key, and no monitor has told anything yet
	demand  core.Demand // which senders must prove who they are
	time    uint32      // ticket time
	version uint64      // of the auth database
	changed map[string]keyChange
}

// keyChange is the last change of an entity's key or caps.
type keyChange struct {
	version uint64 // tickets with a lower version are not valid any more
	told    uint32 // ticket time at which this OSD was told
}

// newKeys returns the state at the start. An OSD with a key serves nobody without one until a monitor tells which are demanded.
func newKeys(hasKey bool) keys {
	return keys{inUse: hasKey, awaited: hasKey, demand: core.Demand{Mons: hasKey, OSDs: hasKey, Clients: hasKey}}
}

// demands reports whether senders of a kind must prove who they are.
func (k *keys) demands(kind wire.Kind) bool {
	switch kind {
	case wire.Mon:
		return k.demand.Mons
	case wire.OSD:
		return k.demand.OSDs
	}
	return k.demand.Clients
}

// check returns an error if a ticket is not valid any more. The monitors have signed it: the messenger has checked that.
func (k *keys) check(who *core.Who) *wire.Error {
	t := &who.Claims
	switch {
	case t.Version == 0: // made with the cluster key
		return nil
	case t.Until != 0 && t.Until <= k.time:
		return wire.LogInAgain.Errorf("the ticket of %s has ended", t.Entity)
	case t.Version < k.changed[t.Entity].version:
		return wire.LogInAgain.Errorf("the key or the caps of %s have changed", t.Entity)
	}
	return nil
}

// learnKeys handles the news about keys in the answer to a beacon.
func (g *gate) learnKeys(n *wire.AuthNews) {
	k := &g.keys
	demand := core.Demand{Mons: n.Daemons, OSDs: n.Daemons, Clients: n.Clients}
	if k.awaited || demand != k.demand {
		g.emit(demand)
	}
	k.awaited, k.inUse, k.demand = false, n.Version != 0, demand
	if n.Version < k.version { // the monitors were recovered from an older state: the next beacon requests all changes
		k.version, k.time, k.changed = 0, n.Time, nil
		return
	}
	k.version = n.Version
	if n.Time != k.time {
		k.time = n.Time
		for entity, ch := range k.changed {
			if n.Time > ch.told+wire.TicketLife { // all tickets from before the change have ended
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
