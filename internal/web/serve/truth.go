package serve

import (
	"slices"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/view"
)

// LabDaemons returns the actual state of a lab's processes, with the effects of its faults, regardless of what the
// monitors know. It leaves out the daemons that have a hidden fault, and returns nil if the lab cannot be read.
func LabDaemons(l *lab.Lab, faults []fault.Fault) (daemons []view.Daemon) {
	list, _ := l.List()
	for i := range list {
		d := &list[i]
		if slices.ContainsFunc(faults, func(f fault.Fault) bool { return f.Hidden && slices.Contains(f.Side, d.Name) }) {
			continue
		}
		one := view.Daemon{Name: d.Name, State: stateOf(d)}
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

func stateOf(d *lab.Daemon) view.State {
	switch {
	case d.State == lab.Running:
		return view.Runs
	case d.State == lab.Paused:
		return view.Paused
	case d.IsBeingAdded():
		return view.Starting
	}
	return view.Dead
}
