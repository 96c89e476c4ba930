package view

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"zeph/internal/shortpool"
	"zeph/pkg/status"
)

// To the monitors, a daemon behind a partition looks like one that has stopped. This file tells the two apart where the
// actual state of the daemons is known.

// daemonNamed returns the actual state of a daemon, or nil if it is unknown.
func daemonNamed(daemons []Daemon, name string) *Daemon {
	if i := slices.IndexFunc(daemons, func(d Daemon) bool { return d.Name == name }); i >= 0 {
		return &daemons[i]
	}
	return nil
}

// isPartitioned reports whether a daemon works, but is on the losing side of a partition: it is cut off from most
// monitors, or from a daemon that has lost no more peers than it has.
func isPartitioned(daemons []Daemon, name string) bool {
	d := daemonNamed(daemons, name)
	if d == nil || d.State != Runs || d.Disk == "stuck" {
		return false
	}
	mons, lost := 0, 0
	for _, other := range daemons {
		isCut := slices.Contains(d.CutFrom, other.Name)
		if isCut && len(other.CutFrom) <= len(d.CutFrom) {
			return true
		}
		if strings.HasPrefix(other.Name, "mon.") {
			mons++
			if isCut {
				lost++
			}
		}
	}
	return 2*lost > mons
}

// allPartitioned reports whether a partition is the only reason why the OSDs are down.
func allPartitioned(down []status.Going, daemons []Daemon) bool {
	return !slices.ContainsFunc(down, func(g status.Going) bool { return !isPartitioned(daemons, g.OSD.String()) })
}

var (
	// startAdvice matches the monitors' advice to start daemons that are down.
	startAdvice = regexp.MustCompile(`^((resume or |re)?start |if osd\.\d+ is paused|if its process is running)`)
	daemonName  = regexp.MustCompile(`\b(osd\.\d+|mon\.\w+)`)
	// notForLab matches the part of some advice that applies only to installed daemons.
	notForLab = regexp.MustCompile(`(:| with) [^:;]*, or in a lab:`)
)

// Advise returns the health checks with advice that allows for partitions. It replaces advice to start a daemon that
// daemons shows to be partitioned. If daemons is empty, as it is outside labs and the simulator, the advice names both
// possibilities; otherwise it names only a lab's commands. A pool with too few failure domains comes first, because it
// causes other checks.
func Advise(checks []status.Check, daemons []Daemon) []status.Check {
	checks = reviseAdvice(checks, daemons)
	for _, c := range checks {
		if c.Code != "OSD_DOWN" && c.Code != "MON_DOWN" {
			continue
		}
		for i, text := range c.Next {
			if startAdvice.MatchString(text) && !strings.HasSuffix(text, "empty data directory") {
				c.Next[i] = cmp.Or(labCommand(daemonName.FindString(text), daemons), text)
			}
		}
	}
	return checks
}

// reviseAdvice is the part of Advise that also suits the simulator, because it adds no lab commands.
func reviseAdvice(checks []status.Check, daemons []Daemon) []status.Check {
	checks = slices.Clone(checks)
	if short, at := shortPool(checks); at >= 0 {
		cause := checks[at]
		_, others, _ := strings.Cut(cause.Summary, " (and ")
		cause.Summary = short.String()
		if others != "" {
			cause.Summary += " (and " + others
		}
		checks = slices.Insert(slices.Delete(checks, at, at+1), 0, cause)
	}
	for i := range checks {
		next := slices.Clone(checks[i].Next)
		for j, text := range next {
			if len(daemons) > 0 {
				next[j] = notForLab.ReplaceAllString(text, ":")
			}
			if !startAdvice.MatchString(text) {
				continue
			}
			names := daemonName.FindAllString(text, -1)
			if checks[i].Code == "MON_DOWN" {
				names = names[:min(1, len(names))] // the other one is the leader
			}
			slices.Sort(names)
			switch {
			case slices.ContainsFunc(names, func(name string) bool { return isPartitioned(daemons, name) }):
				steps := make(remedies)
				for _, name := range slices.Compact(names) {
					steps.add(name, remedyFor(name, daemons))
				}
				next[j] = steps.String()
			case len(daemons) == 0 && strings.HasPrefix(text, "resume or start"):
				next[j] += "; if they are running, look for a network partition: zeph heartbeat matrix"
			}
		}
		checks[i].Next = next
	}
	return checks
}

// shortPool returns a pool that has too few failure domains, and the index of the check that reports it. The index is -1
// if there is no such pool, or if there is an error that it does not explain.
func shortPool(checks []status.Check) (short shortpool.Shortage, at int) {
	at = -1
	for i, c := range checks {
		switch {
		case c.Muted:
		case c.Severity == status.Err && c.Code != "PG_AVAILABILITY":
			return short, -1
		case c.Code == "POOL_TOO_FEW_PLACES":
			if found, ok := shortpool.Parse(c.Summary); ok {
				found.Spread = c.Spread
				short, at = found, i
			}
		}
	}
	return short, at
}

// The ways to bring daemons back, in the order in which advice lists them. NAMES stands for the daemons.
const (
	heal       = "heal the partition that cuts off NAMES"
	resume     = "resume NAMES"
	unstick    = "fix the hung disk of NAMES"
	await      = "wait for NAMES to rejoin"
	resumeOr   = "resume NAMES if paused, otherwise check the network or restart"
	startOr    = "start NAMES (if running, check the network)"
	start      = "start NAMES"
	startEmpty = "start NAMES with an empty data directory"
)

// remedyFor returns the way to bring back a daemon that is down, or "" if its state is unknown.
func remedyFor(name string, daemons []Daemon) string {
	switch d := daemonNamed(daemons, name); {
	case d == nil:
		return ""
	case d.State == Dead:
		return start
	case d.State != Runs:
		return resume
	case d.Disk == "stuck":
		return unstick
	case isPartitioned(daemons, name):
		return heal
	}
	return await
}

// labCommand returns advice with the command that brings back a lab's daemon, or "" if it is neither dead nor paused.
func labCommand(name string, daemons []Daemon) string {
	d := daemonNamed(daemons, name)
	if d == nil || (d.State != Dead && d.State != Paused) {
		return ""
	}
	verb := map[State]string{Dead: "start", Paused: "resume"}[d.State]
	kind, id, _ := strings.Cut(name, ".")
	return verb + " " + name + ": zeph lab " + kind + " " + verb + " " + id
}

// remedies lists the daemons that need each remedy.
type remedies map[string][]string

func (r remedies) add(name, remedy string) { r[remedy] = append(r[remedy], name) }

func (r remedies) String() string {
	var steps []string
	for _, remedy := range []string{heal, resume, unstick, await, resumeOr, startOr, start, startEmpty} {
		if names := r[remedy]; names != nil {
			steps = append(steps, strings.Replace(remedy, "NAMES", listOf(names, "OSDs"), 1))
		}
	}
	return strings.Join(steps, "; ")
}
