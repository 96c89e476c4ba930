package app

import (
	"fmt"

	"zeph/internal/cli/render"
	"zeph/internal/view"
)

// Observe returns what is known about the cluster without its monitors: the injected faults, and the state of the
// daemons as far as a lab or those faults show it. It inspects a lab's processes only if there is trouble or a fault.
func (a *App) Observe(hasTrouble bool) ([]view.Daemon, []view.Fault) {
	if a.Observer == nil {
		return nil, nil
	}
	return a.Observer(hasTrouble)
}

// NameFaults names injected faults on stderr, as the likely reason for a wait or a failure, unless it has done so before.
func (a *App) NameFaults(faults []view.Fault) {
	if len(faults) > 0 && !a.namedFaults.Swap(true) {
		fmt.Fprintf(a.Stderr, "zeph: injected fault: %s\n", render.OneLine(view.FaultsText(faults)))
	}
}

// nameActiveFaults calls NameFaults with the cluster's faults.
func (a *App) nameActiveFaults() {
	if !a.namedFaults.Load() {
		_, faults := a.Observe(false)
		a.NameFaults(faults)
	}
}
