package view

import (
	"cmp"
	"slices"
	"strings"

	"zeph/internal/core/shortpool"
	"zeph/internal/text/units"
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

// isObserved reports whether the daemons' processes were observed, as they are in a lab or the simulator.
func isObserved(daemons []Daemon) bool { return len(daemons) > 0 && !daemons[0].Presumed }

// delayed returns the daemons whose messages a fault delays.
func delayed(daemons []Daemon) (names []string) {
	for _, d := range daemons {
		if d.Delayed {
			names = append(names, d.Name)
		}
	}
	return names
}

// allPartitioned reports whether a partition is the only reason why the OSDs are down.
func allPartitioned(down []status.Going, daemons []Daemon) bool {
	return !slices.ContainsFunc(down, func(g status.Going) bool { return !isPartitioned(daemons, g.OSD.String()) })
}

// remedyAt returns the facts behind a step of a check's advice, or the zero Remedy.
func remedyAt(c *status.Check, step int) status.Remedy {
	if i := slices.IndexFunc(c.Remedies, func(r status.Remedy) bool { return r.Step == step }); i >= 0 {
		return c.Remedies[i]
	}
	return status.Remedy{}
}

// Advise returns the health checks with advice that allows for injected faults. It replaces advice to start a daemon that
// daemons shows to be partitioned. In labs and the simulator, the advice names only a lab's commands; elsewhere it
// names both possibilities. A pool with too few failure domains comes first, because it
// causes other checks.
func Advise(checks []status.Check, daemons []Daemon) []status.Check {
	checks = reviseAdvice(checks, daemons)
	for i := range checks {
		c := &checks[i]
		if c.Code != "OSD_DOWN" && c.Code != "MON_DOWN" {
			continue
		}
		for step := range c.Next {
			r := remedyAt(c, step)
			if r.Kind != status.Revive || len(r.Daemons) == 0 {
				continue
			}
			if text, command := labCommand(r.Daemons[0], daemons); command != "" {
				reword(c, step, text+": "+command, command)
			}
		}
	}
	return checks
}

// reword replaces the text of a step, in a check whose Next is not shared. The step keeps the commands that the new
// text still contains, and gains the given ones, which must follow those in the text.
func reword(c *status.Check, step int, text string, commands ...string) {
	c.Next[step] = text
	c.Commands = slices.DeleteFunc(slices.Clone(c.Commands), func(old status.Command) bool {
		return old.Step == step && (!strings.Contains(text, old.Text) || slices.Contains(commands, old.Text))
	})
	for _, command := range commands {
		c.Commands = append(c.Commands, status.Command{Step: step, Text: command})
	}
	slices.SortStableFunc(c.Commands, func(a, b status.Command) int { return cmp.Compare(a.Step, b.Step) })
}

// reviseAdvice is the part of Advise that also suits the simulator, because it adds no lab commands.
func reviseAdvice(checks []status.Check, daemons []Daemon) []status.Check {
	checks = slices.Clone(checks)
	if short, at := shortPool(checks); at >= 0 {
		cause := checks[at]
		cause.Summary = short.String()
		if cause.Count > 1 {
			cause.Summary += " (and " + units.CountText(cause.Count-1, "more pool") + ")"
		}
		checks = slices.Insert(slices.Delete(checks, at, at+1), 0, cause)
	}
	for i := range checks {
		c := &checks[i]
		c.Next = slices.Clone(c.Next)
		if c.Code == "OSD_TOO_MANY_REPAIRS" {
			allowForCorruption(c, daemons)
		}
		if names := delayed(daemons); len(names) > 0 && c.Code == slowPingsCode && len(c.Next) > 1 {
			reword(c, 1, "heal the links of "+listOf(names, "daemons")+", which an injected fault delays")
		}
		for j := range c.Next {
			r := remedyAt(c, j)
			if isObserved(daemons) && r.InLab != "" {
				reword(c, j, r.InLab)
			}
			switch {
			case r.Kind != status.Revive:
			case slices.ContainsFunc(r.Daemons, func(name string) bool { return isPartitioned(daemons, name) }):
				steps := make(remedies)
				for _, name := range r.Daemons {
					steps.add(name, cmp.Or(remedyFor(name, daemons), startOr))
				}
				reword(c, j, steps.String())
			case !isObserved(daemons) && r.MayBePaused:
				const matrix = "zeph heartbeat matrix"
				reword(c, j, c.Next[j]+"; if they are running, look for a network partition: "+matrix, matrix)
			}
		}
	}
	return checks
}

// allowForCorruption replaces the advice to examine the disks that have returned corrupt data, if a fault has corrupted
// each of them. Other checks say whether the data needs a repair.
func allowForCorruption(c *status.Check, daemons []Daemon) {
	var osds []string
	for _, r := range c.Remedies {
		osds = append(osds, r.Daemons...)
	}
	isUnexplained := func(name string) bool {
		d := daemonNamed(daemons, name)
		return d == nil || !d.Corrupted
	}
	if len(osds) == 0 || slices.ContainsFunc(osds, isUnexplained) {
		return
	}
	names := listOf(osds, "OSDs")
	r := status.Remedy{Kind: status.Await, Wait: "no disk needs replacing",
		Reason: "the corruption was injected; to clear the warning, kill and start " + names}
	c.Why = "an injected fault has corrupted data on " + names + ", and a checksum has caught it"
	c.Next, c.Remedies, c.Commands = []string{r.Wait + ": " + r.Reason}, []status.Remedy{r}, nil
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
			if found := c.Shortage; found != nil {
				short, at = shortpool.Shortage(*found), i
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
	case d.State == Starting:
		return ""
	case d.State != Runs:
		return resume
	case d.Disk == "stuck":
		return unstick
	case isPartitioned(daemons, name):
		return heal
	case d.Presumed:
		return ""
	}
	return await
}

// labCommand returns the advice and the command that bring back a lab's daemon, if it is dead or paused.
func labCommand(name string, daemons []Daemon) (text, command string) {
	d := daemonNamed(daemons, name)
	if d == nil || d.Presumed || (d.State != Dead && d.State != Paused) {
		return "", ""
	}
	verb := map[State]string{Dead: "start", Paused: "resume"}[d.State]
	kind, id, _ := strings.Cut(name, ".")
	return verb + " " + name, "zeph lab " + kind + " " + verb + " " + id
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
