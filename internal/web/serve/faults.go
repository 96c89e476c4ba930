package serve

import (
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/fault"
	"zeph/internal/text/shell"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// PresumedDaemons is like LabDaemons, for a cluster that is not a lab. It returns the daemons that the faults name, and
// the given monitors, such as "a". It returns nil if there are no faults.
func PresumedDaemons(faults []fault.Fault, mons []string) []view.Daemon {
	return presume(faults, roster{mons: mons})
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

// presume returns the daemons with the state in which the faults have left them, or nil if there are no faults.
// Processes cannot be observed outside a lab, so a daemon that is missing counts only if a fault explains its absence.
func presume(faults []fault.Fault, r roster) []view.Daemon {
	if faults = fault.Visible(faults); len(faults) == 0 {
		return nil
	}
	names := slices.Clone(r.osds)
	for _, name := range r.mons {
		names = append(names, "mon."+name)
	}
	var affected []string
	for _, f := range faults {
		names, affected = slices.Concat(names, f.Side, fault.Without(f.From, fault.Others)), append(affected, f.Side...)
	}
	slices.Sort(names)
	var daemons []view.Daemon
	for _, name := range slices.Compact(names) {
		isExplained := slices.Contains(affected, name) && !slices.Contains(r.stopped, name)
		state := presumedState(name, faults)
		if name != fault.Clients && (isExplained || state != view.Runs || !slices.Contains(r.missing, name)) {
			daemons = append(daemons, view.Daemon{Name: name, State: state, Presumed: true})
		}
	}
	applyFaults(daemons, faults)
	return daemons
}

func presumedState(daemon string, faults []fault.Fault) view.State {
	for _, f := range faults {
		switch {
		case !slices.Contains(f.Side, daemon):
		case f.EndsProcess():
			return view.Dead
		case f.Verb == fault.Pause:
			return view.Paused
		}
	}
	return view.Runs
}

// applyFaults adds the effects of partitions and delays to the daemons.
func applyFaults(daemons []view.Daemon, faults []fault.Fault) {
	for _, f := range fault.Visible(faults) {
		separates := func(a, b string) bool { return f.Affects(a, b) || f.Affects(b, a) }
		for i := range daemons {
			d := &daemons[i]
			if !f.IsPartition() {
				d.Delayed = d.Delayed || (f.Verb == fault.Delay && slices.Contains(f.Side, d.Name))
				continue
			}
			d.CutFromClients = d.CutFromClients || separates(d.Name, fault.Clients)
			for _, other := range daemons {
				if separates(d.Name, other.Name) && !slices.Contains(d.CutFrom, other.Name) {
					d.CutFrom = append(d.CutFrom, other.Name)
				}
			}
		}
	}
	view.MarkSides(daemons, sidesOf(faults))
}

// sidesOf returns the daemons that each visible partition names.
func sidesOf(faults []fault.Fault) (sides [][]string) {
	for _, f := range fault.Visible(faults) {
		if f.IsPartition() {
			sides = append(sides, f.Side)
		}
	}
	return sides
}

// ViewOf returns the faults that observers show.
func ViewOf(faults []fault.Fault) (shown []view.Fault) {
	for _, f := range fault.Visible(faults) {
		one := view.Fault{
			Verb: f.Verb, Side: f.Side, From: f.From, Effect: f.Effect(), Ending: f.Ending(time.Now()),
			DelayUS: f.Delay.Microseconds(), OfRun: f.OfRun,
		}
		if !f.Until.IsZero() {
			one.UntilMS = f.Until.UnixMilli()
		}
		shown = append(shown, one)
	}
	return shown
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
