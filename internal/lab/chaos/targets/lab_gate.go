package targets

import (
	"sync"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/deployment"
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

	lease   deployment.Lease
	ungated error // set by Up if a daemon has no gate
}

// UsesGate implements Gated.
func (t *labTarget) UsesGate(verb string) bool {
	if !fault.GatesMake(verb) || t.netns {
		return false
	}
	g := &t.gates
	g.probe.Do(func() { g.canCut, g.canDelay = lab.CanCut("127.0.0.1") == nil, lab.CanDelay() == nil })
	if verb == "cut" {
		return !g.canCut
	}
	return !g.canDelay
}

// prepare marks a fault as the run's, and chooses between the gates and the packet filter.
func (t *labTarget) prepare(f *fault.Fault) {
	f.OfRun, f.InFilter = true, f.IsNetwork() && !t.UsesGate(f.Verb)
}
