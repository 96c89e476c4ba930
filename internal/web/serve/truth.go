package serve

import (
	"slices"

	"zeph/internal/lab"
	"zeph/internal/net/cutgate"
	"zeph/internal/view"
)

// Daemons returns the actual state of a lab's processes, or nil if the lab cannot be read.
func Daemons(l *lab.Lab) []view.Daemon {
	daemons, _, _ := truthOf(l, faultsIn(l.FaultsDir()))
	return daemons
}

// truthOf returns the actual state of a lab's processes and partitions, regardless of what the monitors know. The
// daemons also show the faults of the lab's gate.
func truthOf(l *lab.Lab, faults []cutgate.Fault) (daemons []view.Daemon, sides [][]string, err error) {
	list, err := l.List()
	if err != nil {
		return nil, nil, err
	}
	cuts, err := l.Cuts()
	if err != nil {
		return nil, nil, err
	}
	var names []string
	for i := range list {
		names = append(names, list[i].Name)
	}
	for i := range list {
		d := &list[i]
		one := view.Daemon{Name: d.Name, State: stateOf(d.State), CutFrom: cutFrom(d.Name, names, cuts)}
		switch {
		case slices.Contains(d.Faults, lab.DiskHangs):
			one.Disk = "stuck"
		case slices.Contains(d.Faults, lab.DiskSlow):
			one.Disk = "slow"
		}
		daemons = append(daemons, one)
	}
	applyFaults(daemons, faults)
	for _, p := range lab.Partitions(cuts) {
		sides = append(sides, p.Side)
	}
	return daemons, sides, nil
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

// cutFrom returns the daemons that a daemon cannot reach, or that cannot reach it.
func cutFrom(name string, names []string, cuts []lab.Cut) []string {
	var from []string
	for _, other := range names {
		if other != name && slices.ContainsFunc(cuts, func(c lab.Cut) bool { return separates(&c, name, other) || separates(&c, other, name) }) {
			from = append(from, other)
		}
	}
	return from
}

// separates reports whether c partitions the daemon named one from the daemon named other. A rule that only delays
// traffic is not a partition.
func separates(c *lab.Cut, one, other string) bool {
	return c.Daemon == one && c.Queue == 0 && (len(c.From) == 0 || slices.Contains(c.From, other))
}
