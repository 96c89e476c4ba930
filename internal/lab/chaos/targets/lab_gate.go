package targets

import (
	"sync"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/gate"
)

// Gated is a target whose daemons can make network faults themselves. Other targets use a packet filter.
type Gated interface {
	// UsesGate reports whether the daemons make the faults of a verb.
	UsesGate(verb string) bool
}

// labGates makes the partitions and delays of a run's own lab, on a machine where the packet filter cannot.
type labGates struct {
	probe            sync.Once
	canCut, canDelay bool // with the packet filter

	lease   gate.Lease
	ungated error // set by Up if a daemon has no gate
}

// UsesGate implements Gated.
func (t *labTarget) UsesGate(verb string) bool {
	isAttached := t.directory != "" // its faults last until they are undone, so a lease does not suit them
	if !gate.Makes(verb) || t.netns || isAttached {
		return false
	}
	g := &t.gates
	g.probe.Do(func() { g.canCut, g.canDelay = lab.CanCut("127.0.0.1") == nil, lab.CanDelay() == nil })
	if verb == "cut" {
		return !g.canCut
	}
	return !g.canDelay
}

// check notes whether all daemons of a lab that has just started have a gate.
func (g *labGates) check(l *lab.Lab) error {
	daemons, err := l.List()
	var names []string
	for i := range daemons {
		names = append(names, daemons[i].Name)
	}
	g.ungated = gate.CheckObeyed(l.FaultList(), names, "build zeph-mon and zeph-osd again")
	return err
}

func (g *labGates) do(l *lab.Lab, f Fault) error {
	if g.ungated != nil {
		return g.ungated
	}
	return g.lease.Add(l.FaultList(), f.String(), gate.FaultOf(f.Daemon, f.From, f.Way, f.By))
}
