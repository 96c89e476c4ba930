package view

import (
	"slices"
	"strings"

	"zeph/pkg/status"
)

// This file has the facts that a verdict's reassuring answers depend on; see docs/internals/checkers.md.

// The most common answers to "what happens next?".
const (
	needsAction = "Needs your action"
	nothingToDo = "Nothing to do"
)

// peeringSymptoms lists the health checks that may clear when peering ends.
var peeringSymptoms = []string{"PG_AVAILABILITY", "PG_DEGRADED", "SLOW_OPS"}

// assurance is what an answer promises. The zero value promises nothing.
type assurance uint8

const (
	dataIsSafe assurance = iota + 1
	noActionNeeded
)

// safe returns the answer for data that has all of its copies.
func safe(detail string) Answer {
	return Answer{Level: Good, Text: "Safe", Detail: detail, assures: dataIsSafe}
}

// safeWithFewer returns the answer for data that is missing copies, but still has a spare one.
func safeWithFewer(detail string) Answer {
	return Answer{Level: Warn, Text: "Safe, with fewer copies", Detail: detail, assures: dataIsSafe}
}

// noAction returns the answer for an operator who need not do anything.
func noAction(level Level, detail string) Answer {
	return Answer{Level: level, Text: nothingToDo, Detail: detail, assures: noActionNeeded}
}

// waitFor returns the answer for an operator who only has to wait, which is not an action.
func waitFor(wait, reason string) Answer {
	return Answer{Level: Busy, Text: sentence(wait), Detail: reason}
}

// matchNext makes the answer to "what happens next?" agree with the other answers. The absence of advice does not
// mean that there is nothing to do, because checks can be muted or late.
func (v *Verdict) matchNext(s *status.Status) {
	switch {
	case v.Next.assures != noActionNeeded:
	case v.Data.Level == Bad:
		v.Next = Answer{Level: Warn, Text: needsAction, Detail: "see zeph health detail"}
	case v.Next.Level != Good: // it already says what the cluster is doing
	case !s.Known:
		v.Next = Answer{Level: Unknown, Text: "Not known yet"}
	case v.Clients.Level == Bad:
		v.Next = Answer{Level: Unknown, Text: "Not known yet", Detail: "if this lasts, see zeph health detail"}
	}
}

// unreadable returns the answer to "is the data safe?" if objects are unfound or corrupt.
func unreadable(s *status.Status) Answer {
	p := &s.PGs
	which := "no OSD"
	if mayReturn(s) {
		which = "no running OSD"
	}
	if p.Corrupt >= p.Unfound {
		return Answer{Level: Bad, Text: count(p.Corrupt, "object") + " corrupt",
			Detail: which + " is known to have an intact copy; see zeph health detail"}
	}
	return Answer{Level: Bad, Text: count(p.Unfound, "object") + " cannot be found",
		Detail: which + " is known to have the newest version"}
}

// unreplicated returns the answer to "is the data safe?" if a pool has size 1.
func unreplicated(s *status.Status) Answer {
	a := Answer{Level: Warn, Text: "Only one copy in " + pgsText(s.PGs.Unreplicated, &s.PGs),
		Detail: "a pool of size 1 loses data if a disk fails"}
	if c := check(s, "OSD_TOO_MANY_REPAIRS"); c != nil {
		a.Detail = c.Summary + ", which a pool of size 1 cannot repair"
	}
	return a
}

// mayReturn reports whether an OSD is down that may still have its data.
func mayReturn(s *status.Status) bool {
	return slices.ContainsFunc(s.OSDs.Down, func(g status.Going) bool { return !g.Destroyed })
}

// recoveryFlag returns a flag that keeps an OSD's data from being rebuilt elsewhere, or "".
func recoveryFlag(s *status.Status) string {
	for _, flag := range s.Flags {
		if flag == "norecover" || flag == "nobackfill" {
			return flag
		}
	}
	return ""
}

// isVoter reports whether a daemon is a monitor of the cluster. The process of a removed monitor may still be running.
func (t *truth) isVoter(d *Daemon) bool {
	name, isMon := strings.CutPrefix(d.Name, "mon.")
	return isMon && (len(t.Mons) == 0 || slices.Contains(t.Mons, name))
}

// canElect reports whether some working monitor can get the votes of a majority.
func (t *truth) canElect() bool {
	working := slices.DeleteFunc(slices.Clone(t.Daemons), func(d Daemon) bool { return !t.isVoter(&d) })
	voters := max(len(working), len(t.Mons))
	working = slices.DeleteFunc(working, func(d Daemon) bool { return d.trouble() != "" })
	return slices.ContainsFunc(working, func(candidate Daemon) bool {
		votes := 0
		for _, d := range working {
			if !slices.Contains(candidate.CutFrom, d.Name) {
				votes++
			}
		}
		return 2*votes > voters
	})
}
