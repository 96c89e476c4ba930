package faults

import (
	"slices"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
)

// These functions turn a step into the faults that a target injects.

// faultsOf returns a step's faults, one for each daemon.
func faultsOf(s *scenario.Step, daemons []string) []targets.Fault {
	var all []targets.Fault
	for _, name := range daemons {
		f := targets.Fault{Verb: s.Do, Daemon: name, By: s.By, Power: s.Power, To: s.Share(), Loss: s.LostShare()}
		all = append(all, f)
	}
	return all
}

// linkFaultsOf returns the network faults that a step applies to the given daemons, and to the clients if the step
// selects them.
func linkFaultsOf(s *scenario.Step, l *scenario.Layout, daemons []string) ([]targets.Fault, error) {
	var all []targets.Fault
	for _, f := range faultsOf(s, daemons) {
		if s.Way != "both" {
			f.Way = s.Way
		}
		if f.From = otherSide(s, l, daemons, f.Daemon); f.From != nil && len(f.From) == 0 {
			continue // the daemon is on both sides of the partition, and stays connected
		}
		all = append(all, f)
	}
	// Faults can be injected only into daemons. If the step selects the clients, inject the equivalent fault into each
	// daemon on the other side of the partition, with the direction reversed.
	if s.Selectors().Has(scenario.Clients) {
		way := map[string]string{"in": "out", "out": "in"}[s.Way]
		for _, f := range faultsOf(s, sortedSet(l.OtherSide(s, nil))) {
			f.From, f.Way = []string{lab.Clients}, way
			all = append(all, f)
		}
	}
	if len(all) == 0 {
		return nil, noEffect("no daemon is on the other side: %v", s.From)
	}
	return all, nil
}

// otherSide returns the names of the peers that a step partitions the named daemon from, which may include lab.Clients.
// A nil result means all daemons and clients.
func otherSide(s *scenario.Step, l *scenario.Layout, daemons []string, name string) []string {
	clients := s.From.Has(scenario.Clients)
	// Random loss names each peer, or the packets between two of the daemons would match the rules of both.
	if clients && s.IsFromOthers() && s.Loss == nil {
		return nil
	}
	from := []string{}
	for _, other := range sortedSet(l.OtherSide(s, daemons)) {
		if other != name {
			from = append(from, other)
		}
	}
	if clients {
		from = append(from, lab.Clients)
	}
	return from
}

// sortedSet sorts daemon names, monitors first, and removes duplicates.
func sortedSet(names []string) []string {
	slices.SortFunc(names, targets.CompareNames)
	return slices.Compact(names)
}
