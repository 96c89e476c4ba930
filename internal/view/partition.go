package view

import (
	"slices"
	"strings"
)

// A partition separates two sides, and the broken links alone do not show which of them is "cut off". This file takes
// that from the side that the fault names.

// Cut is how partitions affect a daemon. It is empty if the daemon has lost no peers, or only peers that are CutOff.
type Cut string

// The effects of partitions.
const (
	// CutOff means that a fault has separated the daemon's side from the rest of the cluster.
	CutOff Cut = "off"
	// CutPartly means that a fault names the daemon, but has left it some links to the rest, or a working cluster.
	CutPartly Cut = "partly"
	// CutOpposite means that no fault names the daemon, but it has lost most monitors, or a peer that is not CutOff.
	// If the monitors then miss it, it is shown as partitioned. For a monitor only other monitors count as peers, because
	// losing an OSD cannot take it out of the quorum.
	CutOpposite Cut = "opposite"
)

// MarkSides sets the Cut of daemons whose CutFrom is complete. The sides are the daemons that each partition names.
func MarkSides(daemons []Daemon, sides [][]string) {
	for _, side := range sides {
		markSide(daemons, side)
	}
	isCutOff := make(map[string]bool)
	for _, d := range daemons {
		isCutOff[d.Name] = d.Cut == CutOff
	}
	for i := range daemons {
		d := &daemons[i]
		hasLostMore := slices.ContainsFunc(d.CutFrom, func(peer string) bool {
			return !isCutOff[peer] && (isMon(peer) || !isMon(d.Name))
		})
		if d.Cut == "" && (hasLostMore || hasMostMons(d.CutFrom, daemons)) {
			d.Cut = CutOpposite
		}
	}
}

// markSide marks the daemons on the named side of one partition.
func markSide(daemons []Daemon, side []string) {
	isInside := make(map[string]bool)
	for _, name := range side {
		isInside[name] = true
	}
	outside := 0
	for _, d := range daemons {
		if !isInside[d.Name] {
			outside++
		}
	}
	carriesOn := hasMostMons(side, daemons) && slices.ContainsFunc(side, isOSD)
	for i := range daemons {
		d := &daemons[i]
		if !isInside[d.Name] || d.Cut == CutOff {
			continue
		}
		switch lost := countFunc(d.CutFrom, func(peer string) bool { return !isInside[peer] }); {
		case lost == 0:
		case lost == outside && !carriesOn:
			d.Cut = CutOff
		default:
			d.Cut = CutPartly
		}
	}
}

// hasMostMons reports whether some daemons include enough monitors for a quorum.
func hasMostMons(names []string, all []Daemon) bool {
	return 2*countFunc(names, isMon) > countFunc(all, func(d Daemon) bool { return isMon(d.Name) })
}

// isPartitioned reports whether a partition explains why the monitors miss a daemon.
func isPartitioned(daemons []Daemon, name string) bool {
	d := daemonNamed(daemons, name)
	return d != nil && d.State == Runs && d.Disk != "stuck" && d.Cut != ""
}

func isMon(name string) bool { return strings.HasPrefix(name, "mon.") }

func isOSD(name string) bool { return strings.HasPrefix(name, "osd.") }

func countFunc[T any](all []T, counts func(T) bool) (n int) {
	for _, one := range all {
		if counts(one) {
			n++
		}
	}
	return n
}
