package mon

import (
	"slices"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// Dests returns the message destinations of all monitors. There are none before the cluster is created.
func (s *State) Dests() []core.Dest {
	var all []core.Dest
	for i := range s.mons {
		all = append(all, destOf(&s.mons[i]))
	}
	return all
}

// Monmap returns the list of monitors. It is empty before the cluster is created.
func (s *State) Monmap() wire.Monmap { return s.monmap(0) }

// Members returns the monitors' member ids in the replicated log; see MemberID.
func (s *State) Members() []string {
	var all []string
	for _, m := range s.mons {
		all = append(all, MemberID(m.Name, m.Store))
	}
	return all
}

// monmap returns the monitor list to send to a peer. The has argument is the version of the list that the peer already
// holds. The result is empty if the peer is up to date, or if the replicated list may be stale.
func (c *Core) monmap(has uint64) wire.Monmap {
	if c.enrolment.monmapMayBeOld() {
		return wire.Monmap{}
	}
	return c.st.monmap(has)
}

// monmap returns the monitor list, or an empty list if has (the peer's version) is already current.
func (s *State) monmap(has uint64) wire.Monmap {
	if has >= s.monsVersion || len(s.mons) == 0 {
		return wire.Monmap{}
	}
	return wire.Monmap{Version: s.monsVersion, Mons: slices.Clone(s.mons)}
}
