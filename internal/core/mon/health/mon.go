package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/status"
)

func checkMonsDown(v *softstate.View) *check {
	m := v.MonCounts()
	m.Missing = slices.DeleteFunc(m.Missing, func(name string) bool { return slices.Contains(v.Self.Strays, name) })
	if len(m.Missing) == 0 {
		return nil
	}
	needed := m.Total/2 + 1
	c := &check{
		Code: "MON_DOWN", Severity: status.Warn,
		Summary: fmt.Sprintf("%d of %d monitors are not responding: mon.%s", len(m.Missing), m.Total, strings.Join(m.Missing, ", mon.")),
		Why:     fmt.Sprintf("a quorum needs %d of the monitors, and %d can be reached", needed, len(m.Quorum)),
		Next:    append([]advice{run("zeph mon ls")}, missingMonAdvice(v, m.Missing[0])...),
	}
	c.Next = append(c.Next, say("if it is permanently lost, remove it and then add a replacement").
		run("zeph mon rm %s", shellWord(m.Missing[0])))
	if len(m.Missing) == 1 {
		c.Summary = fmt.Sprintf("mon.%s is not responding", m.Missing[0])
	}
	if len(m.Quorum) <= needed {
		c.Why += ": if one more fails, failed OSDs can no longer be replaced and commands will block"
	}
	for _, name := range m.Missing {
		heard := "has not responded to this leader"
		if s := v.Mons[name]; s != nil {
			heard = "last responded " + durationText(v.Now.Mono-s.LastContact) + " ago"
		}
		for _, h := range v.MonHeartbeats() {
			if h.Peer == name && h.Heard && h.Mon != v.Self.Name {
				heard += fmt.Sprintf("; mon.%s can reach it", h.Mon)
			}
		}
		c.Detail = append(c.Detail, fmt.Sprintf("mon.%s %s", name, heard))
	}
	return c
}

// checkLearners finds monitors whose join is in progress or was abandoned.
func checkLearners(v *softstate.View) *check {
	var names []string
	for _, m := range v.Members {
		if !m.Voter {
			names = append(names, m.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	c := &check{
		Code: "MON_JOINING", Severity: status.Warn, Count: len(names),
		Summary: fmt.Sprintf("mon.%s has not finished joining", names[0]),
		Why:     "a new monitor gets its vote when it has copied the log; until then, the quorum does not depend on it",
		Next: []advice{
			run("zeph mon ls"),
			say("if mon.%s is running, wait; otherwise start it again, and it will continue", names[0]),
			say("to give up on it, stop it and run").run("zeph mon rm %s --yes", shellWord(names[0])),
		},
	}
	if len(names) > 1 {
		c.Summary = fmt.Sprintf("mon.%s have not finished joining", strings.Join(names, ", mon."))
	}
	return c
}

// checkElectionTimeouts finds monitors that were started with different election timeouts.
func checkElectionTimeouts(v *softstate.View) *check {
	var detail []string
	timeouts := make(map[time.Duration]bool)
	for _, m := range v.Members {
		if timeout := v.MonElectionTimeout(m.Name); timeout > 0 {
			timeouts[timeout] = true
			detail = append(detail, fmt.Sprintf("mon.%s has an election timeout of %v", m.Name, timeout))
		}
	}
	if len(timeouts) < 2 {
		return nil
	}
	return &check{
		Code: "MON_TIMEOUT_MISMATCH", Severity: status.Warn, Count: len(detail), Detail: detail,
		Summary: "the monitors have different election timeouts",
		Why: "a monitor with a shorter timeout may start needless elections, and one with a longer timeout delays " +
			"the necessary ones",
		Next: []advice{
			run("zeph mon ls"),
			say("restart the monitors one at a time, all with the same --election-timeout or ZEPH_ELECTION_TIMEOUT"),
		},
	}
}

// checkMonDisks finds monitors whose disks are slow or stuck (protocol 14.5).
func checkMonDisks(v *softstate.View) *check {
	var names, detail []string
	for _, m := range v.Members {
		if commit := v.MonSlowCommit(m.Name); commit > 0 {
			names = append(names, "mon."+m.Name)
			detail = append(detail, fmt.Sprintf("mon.%s takes %s ms or more for a commit", m.Name, millis(commit)))
		}
	}
	if len(names) == 0 {
		return nil
	}
	c := &check{
		Code: "MON_SLOW_COMMIT", Severity: status.Warn, Count: len(names), Detail: detail,
		Summary: names[0] + " has a slow disk",
		Why:     "commands, elections and marking an OSD down wait for the disks of a majority of the monitors",
		Next: []advice{
			run("zeph mon ls"),
			say("check the disk of %s: its health (smartctl -a DEVICE), and what else is using it", names[0]),
			say("to see whether elections keep failing").run("zeph mon raft"),
		},
	}
	if len(names) > 1 {
		c.Summary = strings.Join(names, ", ") + " have slow disks"
	}
	return c
}

// apartFor is how long one monitor's pings to another must go unanswered before the link counts as broken. It is longer
// than the leader needs to notice a stopped monitor, so that a stopped monitor is not reported as a broken link.
const apartFor = softstate.ContactLifetime + 2*time.Second

// checkMonNetsplit finds monitors that cannot reach each other, although the leader reaches both.
func checkMonNetsplit(v *softstate.View) *check {
	c := &check{
		Code: "MON_NETSPLIT", Severity: status.Warn,
		Why: "the leader can reach both; if it fails, they may be unable to elect a new one",
	}
	var names []string
	for _, h := range v.MonHeartbeats() {
		// Silence says something about the link only for the time that both monitors are known to have been running.
		silent := time.Duration(h.AgeMS) * time.Millisecond
		if min(silent, v.MonHeardFor(h.Mon), v.MonHeardFor(h.Peer)) >= apartFor {
			names = append(names, "mon."+h.Mon, "mon."+h.Peer)
			c.Detail = append(c.Detail, fmt.Sprintf("mon.%s cannot reach mon.%s: no reply for %s", h.Mon, h.Peer, durationText(silent)))
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	names = slices.Compact(names)
	c.Summary = fmt.Sprintf("%s cannot reach each other", strings.Join(names, " and "))
	if len(names) > 2 {
		c.Summary = "some monitors cannot reach each other: " + strings.Join(names, ", ")
	}
	c.Next = []advice{
		run("zeph heartbeat matrix"),
		say("check the network between the hosts of %s: %s", strings.Join(names, " and "), fullPackets),
	}
	return c
}

func checkOutdated(v *softstate.View) *check {
	if !v.HasLostEpochs() || isLeaderStray(v) { // the other monitors still have those epochs
		return nil
	}
	c := &check{
		Code: "MON_OLD_STATE", Severity: status.Err, Summary: v.OutdatedSummary(),
		Why: "a monitor may have started without its disk, or from a backup, or those with the newest state may be lost; " +
			"until the state is recovered, the map is frozen and OSDs cannot boot",
		Next: []advice{
			run("zeph log"), // the last log line shows when the state was last current
			say("first check that each monitor's disk was mounted when it started; if not, stop it, mount the " +
				"disk, and start it again"),
			say("otherwise stop all monitors; the OSDs can keep running, unless the cluster requires authentication"),
			say("recover the state of one monitor from the OSDs, as described in docs/operate/recover.md").
				run("zeph-mon recover --from-osds"),
		},
	}
	if id := v.Evidence().OSD; !v.IsOutdated() && !v.Map.IsUp(id) {
		c.Next = append(c.Next, say("if %v is permanently gone, give up the epochs that only it had", id).
			run("zeph osd lost %d --yes", id))
	}
	if v.MostOSDsFollow() {
		c.Detail = []string{fmt.Sprintf("most OSDs follow the monitors' maps. If clients have written since the monitors lost these "+
			"epochs, discard the epochs instead: stop %v, and replace its store", v.Evidence().OSD)}
	}
	return c
}

// checkUnconfirmed finds the OSDs for which recovered monitors are waiting (protocol 14.12).
func checkUnconfirmed(v *softstate.View) *check {
	if v.Unconfirmed == 0 || v.HasLostEpochs() {
		return nil
	}
	_, silent := v.Witnesses()
	_, absent := splitLockedOut(v, silent)
	locked := v.LockedOut() // includes OSDs that are newer than the map
	awaited := slices.Sorted(slices.Values(slices.Concat(absent, locked)))
	if len(awaited) == 0 {
		return nil
	}
	c := &check{
		Code: "MON_UNCONFIRMED", Severity: status.Err, Count: len(awaited),
		Summary: "the recovered monitors are waiting for " + status.OSDNames(awaited),
		Why: fmt.Sprintf("these OSDs may have maps after epoch %d, which only the lost monitors had. "+
			"No OSD gets a map or boots, and most changes wait, until most OSDs have shown that they have none",
			v.Unconfirmed),
		Next: append([]advice{run("zeph osd tree")}, lockedOutAdvice(v, locked)...),
	}
	if len(locked) > 0 {
		c.Why += "; " + lockedOutWhy(locked)
	}
	if len(absent) > 0 {
		ids := idList(absent[:min(len(absent), maxDetails)])
		c.Next = append(c.Next, reviveAdvice("start "+status.OSDNames(absent), absent...))
		c.Next = append(c.Next, findAdvice(v),
			say("if they are permanently gone").run("zeph osd lost %s --yes", ids))
	}
	return c
}

// findAdvice returns what to do about running OSDs that have not found a recovered monitor (protocol 14.21).
func findAdvice(v *softstate.View) advice {
	return say("if they are running, put the current address of mon.%s into their cluster files", v.Self.Name)
}
