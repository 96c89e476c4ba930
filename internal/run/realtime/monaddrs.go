package realtime

import (
	"slices"
	"sync"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// monAddrs tracks the addresses at which this monitor may reach the other monitors. They come from three sources, which
// may disagree: the cluster file, the committed monmap, and Raft's own configuration. The cluster file may be newer or
// older than the monmap. A monitor therefore tries each source's address in turn, and keeps using the first one that
// responds.
type monAddrs struct {
	mu sync.Mutex
	by map[wire.Entity]*knownAddrs
}

// knownAddrs holds the addresses of one monitor, by source. A zero Dest means that the source has no entry for the
// monitor.
type knownAddrs struct {
	file   core.Dest          // from the cluster file, as read at startup
	agreed core.Dest          // from the replicated state
	raft   core.Dest          // from Raft; has only a control address, unless join names the same one
	join   core.ChangeMembers // the most recent request to add the monitor
	inUse  string             // the control address in use; empty if none has been chosen yet
}

func newMonAddrs(file []core.Dest) *monAddrs {
	a := &monAddrs{by: make(map[wire.Entity]*knownAddrs)}
	for _, d := range file {
		a.entry(d.Entity).file = d
	}
	return a
}

// entry returns a monitor's entry, creating it if necessary.
func (a *monAddrs) entry(e wire.Entity) *knownAddrs {
	k := a.by[e]
	if k == nil {
		k = new(knownAddrs)
		a.by[e] = k
	}
	return k
}

// setAgreed updates the addresses from a newer replicated state.
func (a *monAddrs) setAgreed(dests []core.Dest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, d := range dests {
		a.entry(d.Entity).agreed = d
	}
}

// startChange remembers the bulk address of a joining monitor, so that heartbeats do not wait behind its transfer. The
// address outlives the change, because a slow transfer takes several attempts.
func (a *monAddrs) startChange(c core.ChangeMembers) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if e, err := wire.ParseEntity("mon." + c.Member.Name); err == nil && c.BulkAddr != "" {
		a.entry(e).join = c
	}
}

// ofMember returns the destination for Raft member e. addr is the member's address in the Raft configuration.
func (a *monAddrs) ofMember(e wire.Entity, addr string) core.Dest {
	a.mu.Lock()
	defer a.mu.Unlock()
	addrs := controlAddr(addr)
	if join := a.entry(e).join; join.BulkAddr != "" && join.Member.Addr == addr {
		addrs = append(addrs, osdmap.Addr{Name: wire.Bulk.String(), Addr: join.BulkAddr})
	}
	a.entry(e).raft = core.Dest{Peer: core.Peer{Entity: e}, Addrs: addrs}
	return a.entry(e).choose()
}

// current returns d with the addresses currently in use for that monitor. It returns d unchanged if no source lists the
// monitor.
func (a *monAddrs) current(d core.Dest) core.Dest {
	a.mu.Lock()
	defer a.mu.Unlock()
	if k := a.by[d.Entity]; k != nil {
		d.Addrs = k.choose().Addrs
	}
	return d
}

// switchFrom moves on to a monitor's next address after a call to d got no response. It does nothing if d's address is
// no longer the one in use.
func (a *monAddrs) switchFrom(d core.Dest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	k := a.by[d.Entity]
	if k == nil || k.inUse != findAddr(d.Addrs, "", wire.Control) {
		return
	}
	all := k.all()
	i := slices.IndexFunc(all, k.isInUse)
	k.inUse = findAddr(all[(i+1)%len(all)].Addrs, "", wire.Control)
}

// all returns the addresses from all sources, starting with the one most likely to work. Entries that repeat a control
// address are omitted.
func (k *knownAddrs) all() (all []core.Dest) {
	for _, d := range []core.Dest{k.file, k.agreed, k.raft} {
		control := findAddr(d.Addrs, "", wire.Control)
		if control != "" && !slices.ContainsFunc(all, func(o core.Dest) bool { return findAddr(o.Addrs, "", wire.Control) == control }) {
			all = append(all, d)
		}
	}
	return all
}

func (k *knownAddrs) isInUse(d core.Dest) bool { return findAddr(d.Addrs, "", wire.Control) == k.inUse }

// choose returns the addresses to use for the monitor. It remembers the choice, so that an update from one of the
// sources does not displace an address that works.
func (k *knownAddrs) choose() core.Dest {
	all := k.all()
	if len(all) == 0 {
		return core.Dest{}
	}
	i := max(0, slices.IndexFunc(all, k.isInUse))
	k.inUse = findAddr(all[i].Addrs, "", wire.Control)
	return all[i]
}

// locate returns where to send a message for d. A monitor tracks the addresses of the other monitors. Other processes
// use d, unless they have had to search for a monitor.
func (w *World) locate(d core.Dest) core.Dest {
	if d.Entity.Kind() != wire.Mon {
		return d
	}
	if w.log != nil {
		return w.log.mons.current(d)
	}
	if found := w.search.found.Load(); found != nil {
		return *found
	}
	return d
}

// noteResult switches to a monitor's next address if a call to that monitor got no reply.
func (w *World) noteResult(d core.Dest, err error) {
	if _, answered := err.(*messenger.Refusal); w.log != nil && err != nil && !answered {
		w.log.mons.switchFrom(d)
	}
}
