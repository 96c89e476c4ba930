package serve

import (
	"slices"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/net/cutgate"
	"zeph/internal/text/shell"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// faultsIn returns the active faults of a gate's directory, which may be "". Daemons apply no fault from a file that
// they cannot read, so an error means that there are none.
func faultsIn(dir string) []cutgate.Fault {
	if dir == "" {
		return nil
	}
	faults, _ := cutgate.Dir(dir).List()
	return faults
}

// GatedDaemons is like Daemons, for a cluster that is not a lab. It returns the daemons that the partitions and delays
// in a directory name, and the given monitors, such as "a". It returns nil if there is no such fault.
func GatedDaemons(dir string, mons []string) []view.Daemon {
	return presume(faultsIn(dir), roster{mons: mons})
}

// roster is what the monitors last said about the daemons.
type roster struct {
	mons    []string // such as "a"
	osds    []string // such as osd.3
	missing []string // the daemons that are down or silent
	stopped []string // the ones among them that have shut down gracefully
}

func rosterOf(s *status.Status, tree *status.OSDTree) roster {
	r := roster{mons: monNames(s)}
	for _, n := range tree.Nodes {
		if n.Type == "osd" {
			r.osds = append(r.osds, n.Name)
		}
	}
	for _, name := range s.Mons.Missing {
		r.missing = append(r.missing, "mon."+name)
	}
	for _, g := range s.OSDs.Down {
		r.missing = append(r.missing, g.OSD.String())
		if g.Goodbye {
			r.stopped = append(r.stopped, g.OSD.String())
		}
	}
	return r
}

// without returns the roster for a time without a leader, in which only the given monitors are known to be silent.
func (r roster) without(silentMons []string) roster {
	isMon := func(name string) bool { return strings.HasPrefix(name, "mon.") }
	r.missing = append(slices.DeleteFunc(slices.Clone(r.missing), isMon), silentMons...)
	return r
}

// presume returns the daemons that seem to be running, with the faults that affect them, or nil if there are no faults.
// Processes cannot be observed outside a lab, so a daemon that is missing counts only if a fault explains its absence.
func presume(faults []cutgate.Fault, r roster) []view.Daemon {
	if len(faults) == 0 {
		return nil
	}
	names := slices.Clone(r.osds)
	for _, name := range r.mons {
		names = append(names, "mon."+name)
	}
	var affected []string
	for _, f := range faults {
		names, affected = slices.Concat(names, f.Side, f.From), append(affected, f.Side...)
	}
	slices.Sort(names)
	var daemons []view.Daemon
	for _, name := range slices.Compact(names) {
		isExplained := slices.Contains(affected, name) && !slices.Contains(r.stopped, name)
		if name != cutgate.Clients && (isExplained || !slices.Contains(r.missing, name)) {
			daemons = append(daemons, view.Daemon{Name: name, State: view.Runs, Presumed: true})
		}
	}
	applyFaults(daemons, faults)
	return daemons
}

// applyFaults adds the effects of a gate's faults to the daemons.
func applyFaults(daemons []view.Daemon, faults []cutgate.Fault) {
	for _, f := range faults {
		for i := range daemons {
			d := &daemons[i]
			if f.Delay > 0 {
				d.Delayed = d.Delayed || slices.Contains(f.Side, d.Name)
				continue
			}
			for _, other := range daemons {
				isCut := f.Affects(d.Name, other.Name) || f.Affects(other.Name, d.Name)
				if isCut && !slices.Contains(d.CutFrom, other.Name) {
					d.CutFrom = append(d.CutFrom, other.Name)
				}
			}
		}
	}
}

// listFaults adds a gate's faults to those that a frame lists.
func listFaults(frame *view.Frame, faults []cutgate.Fault) {
	for _, f := range faults {
		frame.Faults = append(frame.Faults, view.NetworkFault{
			Side: f.Side, Effect: f.Effect(), DelayUS: f.Delay.Microseconds(), UntilMS: f.Until.UnixMilli(), OfRun: f.OfRun,
		})
		if f.Delay == 0 {
			frame.Partitions = append(frame.Partitions, f.Side)
		}
	}
}

// servicesOf returns the Compose service of each daemon that has one to itself.
func servicesOf(mons []string, tree *status.OSDTree) map[string]string {
	services := make(map[string]string)
	for _, name := range mons {
		services["mon."+name] = shell.Quote("mon-" + name)
	}
	for _, host := range tree.Nodes {
		for _, child := range host.Children {
			id := osdmap.OSDID(child)
			if service := softstate.ComposeService(id, host.Name); id >= 0 && service != softstate.ExtraOSDs {
				services[id.String()] = service
			}
		}
	}
	return services
}
