package serve

import (
	"slices"

	"zeph/internal/lab"
	"zeph/internal/net/cutgate"
	"zeph/internal/view"
)

// LabDaemons returns the actual state of a lab's processes, with the effects of its faults, regardless of what the
// monitors know. It leaves out the daemons that have a hidden fault, and returns nil if the lab cannot be read.
func LabDaemons(l *lab.Lab, faults []cutgate.Fault) (daemons []view.Daemon) {
	list, _ := l.List()
	for i := range list {
		d := &list[i]
		if slices.ContainsFunc(faults, func(f cutgate.Fault) bool { return f.Hidden && slices.Contains(f.Side, d.Name) }) {
			continue
		}
		one := view.Daemon{Name: d.Name, State: stateOf(d.State)}
		switch {
		case slices.Contains(d.Faults, lab.DiskHangs):
			one.Disk = "stuck"
		case slices.Contains(d.Faults, lab.DiskSlow):
			one.Disk = "slow"
		}
		daemons = append(daemons, one)
	}
	applyFaults(daemons, faults)
	return daemons
}

func stateOf(s lab.State) view.State {
	switch s {
	case lab.Running:
		return view.Runs
	case lab.Paused:
		return view.Paused
	}
	return view.Dead
}
