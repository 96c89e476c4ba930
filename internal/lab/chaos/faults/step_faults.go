package faults

import (
	"slices"

	"zeph/internal/fault"
	"zeph/internal/sim/scenario"
)

// These functions turn a step into the faults that a deployment injects.

// selectedBy returns the daemons that selectors select, and fault.Clients if they select the clients.
func selectedBy(selectors scenario.Selectors, l *scenario.Layout) []string {
	names := fault.SortedSet(l.Select(selectors...))
	if selectors.Has(scenario.Clients) {
		names = append(names, fault.Clients)
	}
	return names
}

func daemonsIn(l *scenario.Layout) []string {
	return selectedBy(scenario.Selectors{{Kind: scenario.AllMons}, {Kind: scenario.AllOSDs}}, l)
}

// faultOf returns a step's fault. Its side may include fault.Clients.
func faultOf(s *scenario.Step, l *scenario.Layout) (fault.Fault, error) {
	f := fault.Fault{
		Verb: s.Do, Side: selectedBy(s.Selectors(), l), Delay: s.By, Power: s.Power, Share: int(s.Share() + s.LostShare()),
	}
	if !f.IsNetwork() {
		return f, nil
	}
	if s.Way != "both" {
		f.Way = s.Way
	}
	from := selectedBy(s.From, l)
	if s.IsFromOthers() {
		from = append(from, fault.Others)
	}
	err := f.SetFrom(from)
	return f, err
}

// daemonFaultsOf returns the faults of a step that acts on processes or disks, one for each daemon.
func daemonFaultsOf(s *scenario.Step, l *scenario.Layout) []fault.Fault {
	f, _ := faultOf(s, l) // only a network fault can be invalid
	f.Side = fault.Without(f.Side, fault.Clients)
	return f.Split(nil)
}

// linkFaultsOf returns a network fault as one for each daemon. Faults can be injected only into daemons, so if the side
// includes the clients, each daemon on the other side gets the equivalent fault, with the direction reversed.
func linkFaultsOf(f fault.Fault, l *scenario.Layout) []fault.Fault {
	ofDaemons := f
	ofDaemons.Side = fault.Without(f.Side, fault.Clients)
	all := ofDaemons.Split(daemonsIn(l))
	if slices.Contains(f.Side, fault.Clients) {
		reversed := f
		reversed.Side, reversed.From = fault.Without(f.OtherSide(daemonsIn(l)), fault.Clients), []string{fault.Clients}
		reversed.Way = map[string]string{fault.In: fault.Out, fault.Out: fault.In}[f.Way]
		all = append(all, reversed.Split(nil)...)
	}
	return all
}
