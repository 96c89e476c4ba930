package sim

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// monSearch models how package realtime finds a monitor that is missing from a core's monmap (protocol 14.21). The
// cluster files of the simulated processes list every monitor. The model sends no probes, and takes as long as the real
// search.
type monSearch struct {
	known       []core.Dest   // the core's monmap; nil while it uses the cluster file
	silentSince time.Duration // the first of the latest calls that no known monitor could serve; 0 if one could
}

const searchTakes = 4 * time.Second

// locate returns the peer that gets a call which the core addresses to the given one.
func (proc *process) locate(to core.Peer) core.Peer {
	s, w := &proc.search, proc.n.w
	if to.Entity.Kind() != wire.Mon || s.known == nil {
		return to
	}
	var found *Node
	for _, n := range w.nodes {
		if n.member == nil || !n.member.hasMajority() {
			continue
		}
		if slices.ContainsFunc(s.known, func(d core.Dest) bool { return d.Entity == n.entity }) {
			s.silentSince = 0
			return to
		}
		found = n
	}
	if s.silentSince == 0 {
		s.silentSince = w.now
	}
	if found == nil || w.now < s.silentSince+searchTakes {
		return to
	}
	return core.Peer{Entity: found.entity}
}
