package serve

import (
	"slices"
	"strings"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/sim/scenario"
	"zeph/internal/view"
)

// LabDaemons returns the actual state of a lab's processes, with the effects of its faults, regardless of what the
// monitors know. It leaves out the daemons that have a hidden fault, and returns nil if the lab cannot be read.
func LabDaemons(l *lab.Lab, faults []fault.Fault) (daemons []view.Daemon) {
	list, _ := l.List()
	var recorded recording
	_ = l.FaultList().ReadSteps(&recorded) // without them, corruption gets the advice for a failing disk
	for i := range list {
		d := &list[i]
		if slices.ContainsFunc(faults, func(f fault.Fault) bool { return f.Hidden && slices.Contains(f.Side, d.Name) }) {
			continue
		}
		one := view.Daemon{Name: d.Name, State: stateOf(d), Corrupted: isCorrupted(d, recorded.Steps)}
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

// isCorrupted reports whether one of the web UI's steps has corrupted a block of an OSD.
func isCorrupted(d *lab.Daemon, steps []takenStep) bool {
	names := []string{d.Name}
	for _, bucket := range strings.Fields(d.Location) {
		names = append(names, strings.Replace(bucket, "=", " ", 1)) // host=h1 is selected as "host h1"
	}
	selects := func(s scenario.Selector) bool { return slices.Contains(names, s.String()) }
	return slices.ContainsFunc(steps, func(taken takenStep) bool {
		return taken.Step.Do == "rot" && slices.ContainsFunc(taken.Step.Selectors(), selects)
	})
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
