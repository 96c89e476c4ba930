package raftview

import (
	"maps"
	"slices"

	"zeph/internal/core/raftrecord"
)

// eventsByMon holds the events of one story. Each monitor's events are in the order in which it recorded them.
type eventsByMon map[string][]event

// event is a recorded event, and when it happened.
type event struct {
	raftrecord.Event
	at span
}

// causes maps the kind of an event to the kind of the peer's event that it depends on.
var causes = map[raftrecord.Kind]raftrecord.Kind{
	raftrecord.TakesOver: raftrecord.HandsOver,
	raftrecord.Grants:    raftrecord.Asks,
	raftrecord.Refuses:   raftrecord.Asks,
	raftrecord.Granted:   raftrecord.Grants,
	raftrecord.Refused:   raftrecord.Refuses,
	raftrecord.Follows:   raftrecord.Wins,
	raftrecord.Discards:  raftrecord.Wins,
	raftrecord.Stores:    raftrecord.Sends,
	raftrecord.Acked:     raftrecord.Stores,
	raftrecord.Learns:    raftrecord.Commits,
}

// cause returns the position, among the peer's events, of the first one that can have caused mon's event e. It returns
// -1 if there is none, for example because the peer has sent no record.
func (all eventsByMon) cause(mon string, e *event) int {
	kind, ok := causes[e.Kind]
	if !ok {
		return -1
	}
	return slices.IndexFunc(all[e.Peer], func(c event) bool {
		concernsMon := c.Peer == mon || c.Peer == ""
		return c.Kind == kind && concernsMon && c.PreVote == e.PreVote && c.Index == e.Index
	})
}

// placed is an event in its place in a story.
type placed struct {
	event
	mon    string
	caused bool // the story also has the peer's side of the message
	// For a step down that comes after the win, although it is not known to have happened later: the winner.
	mayPrecede string
}

// ordered merges the events into one sequence in which every event follows its cause. It goes through the events of
// the leader first and takes from the other monitors only what those depend on, so that the story leads straight to its
// outcome. What had no part in the outcome, such as the events of a monitor that was paused, comes last. A step
// down is the exception, because it may decide whether two monitors have led at once: it comes before the events that
// are known to be later.
func (all eventsByMon) ordered(leader string) []placed {
	var story []placed
	next, mons := make(map[string]int), slices.Sorted(maps.Keys(all))
	var advance func(mon string, end int)
	advance = func(mon string, end int) {
		for next[mon] < end {
			e := all[mon][next[mon]]
			next[mon]++ // before the recursion, which therefore ends even if incomplete records form a cycle
			cause := all.cause(mon, &e)
			advance(e.Peer, cause+1)
			for _, other := range mons {
				advance(other, all.stepDownBefore(other, &e)+1)
			}
			story = append(story, placed{event: e, mon: mon, caused: cause >= 0})
			if next[mon] == end && end < len(all[mon]) && joins(e.Event, all[mon][end].Event) {
				end++ // a request to several peers stays in one piece
			}
		}
	}
	// What a voter did on its own, before any message reached it, comes first rather than just before its reply.
	for _, voter := range all.votersOf(leader) {
		advance(voter, slices.IndexFunc(all[voter], func(e event) bool { return all.cause(voter, &e) >= 0 }))
	}
	for _, mon := range append([]string{leader}, mons...) {
		advance(mon, len(all[mon]))
	}
	markUnordered(story)
	return story
}

// stepDownBefore returns the position of a monitor's step down, if that is known to have happened before e, or else -1.
func (all eventsByMon) stepDownBefore(mon string, e *event) int {
	return slices.IndexFunc(all[mon], func(s event) bool { return s.Kind == raftrecord.StepsDown && s.at.isBefore(e.at) })
}

// find returns the position of a monitor's first event of a kind, or -1.
func (all eventsByMon) find(mon string, kind raftrecord.Kind) int {
	return slices.IndexFunc(all[mon], func(e event) bool { return e.Kind == kind })
}

// markUnordered marks the step downs that follow the win only because evidence is missing.
func markUnordered(story []placed) {
	won := slices.IndexFunc(story, func(e placed) bool { return e.Kind == raftrecord.Wins })
	if won < 0 {
		return
	}
	win := &story[won]
	for i := won + 1; i < len(story); i++ {
		if e := &story[i]; e.Kind == raftrecord.StepsDown && e.mon != win.mon && !win.at.isBefore(e.at) {
			e.mayPrecede = win.mon
		}
	}
}

// votersOf returns the monitors whose votes or pre-votes the leader had received when it won.
func (all eventsByMon) votersOf(leader string) (voters []string) {
	for _, e := range all[leader] {
		switch e.Kind {
		case raftrecord.Granted:
			voters = append(voters, e.Peer)
		case raftrecord.Wins:
			return voters
		}
	}
	return nil
}

// leader returns the monitor that won the election or proposed the entry, or "" if no record tells.
func (all eventsByMon) leader() string {
	for _, mon := range slices.Sorted(maps.Keys(all)) {
		for _, e := range all[mon] {
			switch {
			case e.Kind == raftrecord.Wins, e.Kind == raftrecord.Proposes:
				return mon
			case e.Kind == raftrecord.Follows:
				return e.Peer
			}
		}
	}
	return ""
}

// hasElection reports whether any event belongs to the election itself. A monitor that catches up also records the
// first entries of terms whose elections it has missed.
func (all eventsByMon) hasElection() bool {
	for _, events := range all {
		if slices.ContainsFunc(events, func(e event) bool { return e.Index == 0 }) {
			return true
		}
	}
	return false
}
