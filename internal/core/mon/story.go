package mon

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// story tells in the cluster log how an election, a failure, a recovery and a rebalancing end. Its lines are ordinary
// log lines, which monitors of any release can apply. It does no work while nothing is happening.
type story struct {
	// The line about the election, until it is logged. It waits for the first tick, because an entry needs the date, and
	// by then the followers have reported their clocks.
	election string

	failover              failover
	recovery, rebalancing copying
}

// succession is what a monitor has seen of the change of leader that is in progress, or was the last.
type succession struct {
	former wire.Entity   // the last leader that it knew; zero if there was none since it started
	lostAt time.Duration // when it last heard from that leader; 0 if that is unknown
}

// tellStory logs what there is to tell. Call it once a second.
func (l *leader) tellStory(v *softstate.View) {
	s := &l.story
	var lines []wire.LogLine
	for _, text := range []string{s.election, s.failover.look(v), s.recovery.look(v, &recoveryKind), s.rebalancing.look(v, &rebalancingKind)} {
		if text != "" {
			lines = append(lines, wire.LogLine{Level: "info", Who: l.c.entity.String(), Channel: "cluster", Text: text})
		}
	}
	if s.election != "" {
		l.tellFaults() // the ones that the last leader has missed, which have probably caused the election
	}
	s.election = ""
	if len(lines) > 0 {
		l.enqueue(&storyLines{lines}, urgent)
	}
}

// storyLines is an intent (a queued state change) that adds lines to the cluster log, even if the map changes in the
// same entry, without attributing them to its epoch. The status would otherwise quote them as the cause of a move.
type storyLines struct{ lines []wire.LogLine }

func (*storyLines) absorb(*leader, intent) bool { return false }
func (*storyLines) cancel(*leader, *wire.Error) {}

func (s *storyLines) plan(_ *leader, d *draft) verdict {
	d.story = slices.Concat(d.story, s.lines)
	return planned
}

// electionText describes the election that this leader has won.
func (l *leader) electionText() string {
	s := l.c.succession
	text := fmt.Sprintf("%v leads the monitors", l.c.entity)
	switch s.former {
	case wire.Entity{}:
	case l.c.entity:
		text += " again"
	default:
		text += fmt.Sprintf(" in place of %v", s.former)
	}
	text += fmt.Sprintf(": it won the election for term %d", l.term)
	if s.lostAt != 0 {
		text += ", after " + shortDuration(l.c.now.Mono-s.lostAt) + " without a leader"
	}
	return text
}

// shortDuration formats a duration with tenths of a second, unless it is long.
func shortDuration(d time.Duration) string {
	switch {
	case d < 100*time.Millisecond:
		return "less than 0.1 s"
	case d < time.Minute:
		return units.TenthsText(d)
	}
	return units.SecondsText(int64(d / time.Second))
}

// failover follows the PGs of failed OSDs until they serve clients again.
type failover struct {
	osds  []osdmap.OSDID // empty if no failover is in progress
	epoch osdmap.Epoch   // in which the first of them was marked down
	since time.Duration  // when that happened
}

// failoverPatience is how long the story waits for PGs that are still peering. After that, the health checks take over.
const failoverPatience = 30 * time.Second

// noteDown records that a failed OSD has been marked down.
func (f *failover) noteDown(id osdmap.OSDID, e osdmap.Epoch, now time.Duration) {
	if len(f.osds) == 0 {
		f.epoch, f.since = e, now
	}
	if !slices.Contains(f.osds, id) {
		f.osds = append(f.osds, id)
	}
}

// look returns the outcome of the failover once there is one, and otherwise "".
func (f *failover) look(v *softstate.View) string {
	if len(f.osds) == 0 {
		return ""
	}
	affected, serving, unsettled, last := 0, 0, 0, f.since
	for pg, p := range v.PGs {
		if v.Mappings.IntervalStart(pg) < f.epoch {
			continue
		}
		affected++
		switch state := v.PGState(pg); {
		case hasAnyState(state, "peering", "activating", "wait", "laggy"):
			unsettled++
		case status.HasState(state, "active"):
			serving++
			last = max(last, p.Since)
		}
	}
	if unsettled > 0 && v.Now.Mono-f.since < failoverPatience {
		return ""
	}
	slices.Sort(f.osds)
	text := fmt.Sprintf("the failure of %s affected %s", status.OSDNames(f.osds), units.CountText(affected, "PG"))
	f.osds = nil
	switch {
	case affected == 0:
		return ""
	case serving < affected:
		return fmt.Sprintf("%s, of which %d cannot serve clients; zeph health detail says why", text, affected-serving)
	}
	return fmt.Sprintf("%s; failover is complete, and took %s", text, shortDuration(last-f.since))
}

func hasAnyState(state string, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return status.HasState(state, word) })
}
