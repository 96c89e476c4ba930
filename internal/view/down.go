package view

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/text/units"
	"zeph/pkg/status"
)

// This file covers OSDs that are down: the headline about them, and how to bring them back.

// failureHeadline returns the headline for when at least one down OSD is not in maintenance. It mentions the failure
// before any maintenance, because the operator already knows about the maintenance.
func failureHeadline(s *status.Status, down []status.Going, daemons []Daemon) Verdict {
	failed := unplanned(down)
	hosts := hostsDown(s, failed)
	who, since := hostsAndOSDs(hosts, failed), sinceText(failed, len(hosts) == 0)
	if first, last := failed[0], failed[len(failed)-1]; first.Seconds > last.Seconds+1 { // more than rounding
		since = first.OSD.String() + " " + since
	}
	v := Verdict{Level: Warn, Headline: who + " down", Detail: since}
	if allPartitioned(failed, daemons) {
		v.Headline, v.Detail = who+" partitioned", "marked down "+sinceText(failed, false)
		if isObserved(daemons) {
			v.Detail = "still running, but " + v.Detail
		}
	}
	v.Headline += duringMaintenance(down)
	return v
}

// hostsDown returns the hosts of some OSDs on which all OSDs are down, none of them for maintenance.
func hostsDown(s *status.Status, some []status.Going) []string {
	return slices.DeleteFunc(slices.Clone(s.OSDs.HostsDown), func(host string) bool {
		isMeant := slices.ContainsFunc(some, func(g status.Going) bool { return g.Host == host })
		isPlanned := slices.ContainsFunc(missing(s), func(g status.Going) bool { return g.Host == host && g.Maintenance != "" })
		return !isMeant || isPlanned
	})
}

// elsewhere returns the OSDs that are on none of the hosts.
func elsewhere(down []status.Going, hosts []string) []status.Going {
	return slices.DeleteFunc(slices.Clone(down), func(g status.Going) bool { return slices.Contains(hosts, g.Host) })
}

// hostsAndOSDs is like subject, but names an OSD only if it does not name its host, as in "Host h1 and osd.4 are".
func hostsAndOSDs(hosts []string, down []status.Going) string {
	others := namesOf(elsewhere(down, hosts))
	switch {
	case len(hosts) == 0:
		return subject("", "", others)
	case len(others) == 0:
		return subject("Host", "Hosts", hosts)
	}
	named := units.CountText(len(hosts), "host")
	if len(hosts) == 1 {
		named = "Host " + hosts[0]
	}
	return named + " and " + listOf(others, "more OSDs") + " are"
}

// stillDown returns the OSDs that are down and have been marked out. As in Ceph, no health check reports these OSDs,
// because no data is mapped to them. stillDown returns nil if the operator has muted OSD_DOWN.
func stillDown(s *status.Status) []status.Going {
	if mutesDown(s) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.OSDs.Down), func(g status.Going) bool { return g.In || g.NeverUp })
}

// mutesDown reports whether the operator has muted OSD_DOWN, even if that check is not raised.
func mutesDown(s *status.Status) bool {
	return slices.ContainsFunc(s.Health.Mutes, func(m status.Mute) bool { return m.Code == "OSD_DOWN" })
}

// addStillDown amends the headline to mention OSDs that are down and out. Without this, the headline would report good
// health, or name only the down OSDs that are still in.
func (v *Verdict) addStillDown(s *status.Status, daemons []Daemon) {
	failed := unplanned(missing(s))
	out := elsewhere(stillDown(s), hostsDown(s, failed)) // the headline names those hosts already
	if len(out) == 0 {
		return
	}
	still := hostsAndOSDs(hostsDown(s, out), out) + " still down"
	if allPartitioned(out, daemons) {
		still = hostsAndOSDs(hostsDown(s, out), out) + " still partitioned"
	}
	detail := fmt.Sprintf("%v is marked out, and has been down %s", out[0].OSD, sinceText(out, false))
	switch {
	case len(failed) > 0:
		v.Headline += " and " + uncapitalized(still)
		v.Detail = fmt.Sprintf("%v has been down %s", failed[0].OSD, sinceText(failed, false))
	case v.isMaintenance:
		v.Headline, v.Detail = still+duringMaintenance(missing(s)), detail
	case v.Level == Good:
		v.Level, v.Headline, v.Detail = Warn, still, detail
		advice := fmt.Sprintf("%s; if permanently lost: zeph osd purge %s", revive(out, daemons), idsOf(out))
		v.Next = orWaiting(out, daemons, Answer{Level: Warn, Text: needsAction, Detail: advice})
	default:
		return
	}
	// Claim that the data is safe only if clients are being served, because an inactive PG may not know which objects
	// it is missing.
	if v.Data.assures == dataIsSafe && v.Clients.Level != Bad {
		v.Headline += ", but the data is safe"
	}
}

// addSilent amends a headline about failed OSDs if others are silent but stay marked up. Without this, the death of all
// OSDs would read as the failure of the first one.
func (v *Verdict) addSilent(s *status.Status) {
	silent := activeCheck(s, "OSD_SILENT")
	if silent == nil || isMuted(s, "OSD_DOWN") || len(unplanned(missing(s))) == 0 {
		return
	}
	v.Headline += ", and others may be too"
	v.Detail = silent.Summary
}

// orWaiting returns an answer that names the first OSD that is marked down although it is running and waiting to
// rejoin. If there is no such OSD, it returns the fallback answer a. An OSD that waits for a known partition to heal
// does not count.
func orWaiting(down []status.Going, daemons []Daemon, a Answer) Answer {
	for _, g := range down {
		if g.Waits != "" && !isPartitioned(daemons, g.OSD.String()) {
			return Answer{Level: Warn, Text: "Waiting for " + g.OSD.String(), Detail: "it is running but waiting: " + g.Waits}
		}
	}
	return a
}

// startOSDs returns an answer that asks the operator to restart the down OSDs. The argument why explains why the
// cluster is not rebuilding their replicas.
func startOSDs(down []status.Going, daemons []Daemon, why string) Answer {
	steps := revive(down, daemons)
	if len(steps[await]) == len(down) {
		return orWaiting(down, daemons, waitFor(steps.String(), why))
	}
	return orWaiting(down, daemons, Answer{Level: Warn, Text: needsAction, Detail: steps.String() + ": " + why})
}

// neededNext returns what to do about the down OSDs that may hold the only copy of some data, which no recovery can
// replace. It returns false if there are none.
func neededNext(s *status.Status, daemons []Daemon) (Answer, bool) {
	needed := slices.DeleteFunc(slices.Clone(s.OSDs.Down), func(g status.Going) bool { return g.IfFailed == "" })
	if len(needed) == 0 {
		return Answer{}, false
	}
	advice := needed[0].IfFailed
	if len(needed) > 1 {
		advice = "if a disk has failed, see zeph health detail"
	}
	if allPartitioned(needed, daemons) {
		advice = "the PGs need the data behind it"
	}
	return orWaiting(needed, daemons, Answer{Level: Warn, Text: needsAction, Detail: revive(needed, daemons).String() + "; " + advice}), true
}

// revive returns advice on how to bring back down OSDs, such as "resume osd.1; start osd.2". The monitors cannot tell a
// partition from a paused process or a dead host, so the advice covers all cases unless daemons has the process's state.
func revive(down []status.Going, daemons []Daemon) remedies {
	steps := make(remedies)
	for _, g := range down {
		name := g.OSD.String()
		switch known := remedyFor(name, daemons); {
		case g.Destroyed:
			steps.add(name, startEmpty)
		case known != "":
			steps.add(name, known)
		case g.Goodbye:
			steps.add(name, start)
		case g.Silent:
			steps.add(name, resumeOr)
		default:
			steps.add(name, startOr)
		}
	}
	return steps
}

func namesOf(down []status.Going) []string {
	var names []string
	for _, g := range down {
		names = append(names, g.OSD.String())
	}
	return names
}

// idsOf formats OSDs as command arguments. A long list is replaced by a placeholder.
func idsOf(down []status.Going) string {
	if len(down) > maxNamed {
		return "ID"
	}
	return strings.ReplaceAll(strings.Join(namesOf(down), " "), "osd.", "")
}
