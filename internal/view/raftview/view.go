package raftview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"zeph/internal/core/raftrecord"
	"zeph/internal/text/units"
)

// View is the JSON of "zeph mon raft" and of the web UI's api/raft. Monitors are named without the "mon." prefix.
type View struct {
	Summary   string    `json:"summary"` // who leads, or why nobody does
	Mons      []Monitor `json:"mons"`
	Log       []Line    `json:"log"`       // the ends of all logs, oldest first
	Elections []Story   `json:"elections"` // by term, oldest first
	Changes   []Story   `json:"changes"`   // by index and term, oldest first
}

// Monitor is the state of one monitor.
type Monitor struct {
	Name    string            `json:"name"`
	Contact Contact           `json:"contact"`
	Why     string            `json:"why,omitempty"`   // why State is missing
	State   *raftrecord.State `json:"state,omitempty"` // nil unless Contact is Replied
}

// Contact tells whether a monitor has sent its record.
type Contact string

// The values of Contact.
const (
	Replied   Contact = "ok"
	NoReply   Contact = "no reply"
	NoDetails Contact = "no details" // the monitor is running, but cannot or will not send a record
	NotAsked  Contact = "not asked"  // the monitor is a member, but the client does not have its address
)

// Story is an election, or the replication of one entry.
type Story struct {
	Term   uint64 `json:"term"`
	Index  uint64 `json:"index,omitempty"` // 0 for an election
	Title  string `json:"title"`
	Leader string `json:"leader,omitempty"` // who won the election or proposed the entry; empty if nobody is known to
	Steps  []Step `json:"steps"`
}

// Step is one event of a story.
type Step struct {
	Mon   string          `json:"mon"` // the monitor that recorded it
	Kind  raftrecord.Kind `json:"kind"`
	Text  string          `json:"text"`
	Count int             `json:"count"`          // how often it happened; the step stands where it first did
	From  []string        `json:"from,omitempty"` // the senders of the messages that Mon received or waited for
	To    []string        `json:"to,omitempty"`   // the recipients of the messages that Mon sent
	Role  raftrecord.Role `json:"role,omitempty"` // Mon's role afterwards, if the step shows it
	Was   raftrecord.Role `json:"was,omitempty"`  // Mon's role before, if the step shows it
}

// storyKey identifies a story. The index of an election is 0.
type storyKey struct{ index, term uint64 }

// merge builds the View from the monitors' replies, which are sorted by name.
func merge(replies []reply) *View {
	v := &View{Log: mergeLogs(replies), Elections: []Story{}, Changes: []Story{}}
	events := make(map[storyKey]eventsByMon)
	texts := make(map[storyKey]string)
	add := func(key storyKey, mon string, e event) {
		if events[key] == nil {
			events[key] = make(eventsByMon)
		}
		events[key][mon] = append(events[key][mon], e)
	}
	var newestTerm uint64
	for _, r := range replies {
		v.Mons = append(v.Mons, monitorOf(r))
		newestTerm = max(newestTerm, r.record.Term)
		for _, e := range r.record.Events {
			add(storyKey{term: e.Term}, r.mon, event{e, r.spanOf(&e)})
		}
		for _, entry := range r.record.Log {
			key := storyKey{entry.Index, entry.Term}
			texts[key] = entry.Text
			for _, e := range entry.Events {
				add(key, r.mon, event{Event: e})
			}
		}
	}
	postponeStepDowns(events)
	for _, key := range slices.SortedFunc(maps.Keys(events), storyKey.compare) {
		s := Story{Term: key.term, Index: key.index, Leader: events[key].leader()}
		s.Steps = stepsOf(events[key].ordered(s.Leader))
		switch {
		case key.index != 0:
			s.Title = fmt.Sprintf("entry %d: %s", key.index, texts[key])
			v.Changes = append(v.Changes, s)
		case events[key].hasElection():
			s.Title = electionTitle(&s, newestTerm)
			v.Elections = append(v.Elections, s)
		}
	}
	v.Summary = summary(v.Mons)
	v.Mons = withAllMembers(v.Mons)
	return v
}

// postponeStepDowns moves a leader's step down from an election without a winner to the next one with a winner, unless
// it is known to precede that win. A paused leader cannot know that its followers have needed several terms.
func postponeStepDowns(events map[storyKey]eventsByMon) {
	var won eventsByMon // the next election with a winner
	var win event
	for _, key := range slices.Backward(slices.SortedFunc(maps.Keys(events), storyKey.compare)) {
		all := events[key]
		if key.index != 0 {
			continue
		}
		if leader := all.leader(); leader != "" {
			won, win = all, event{}
			if i := all.find(leader, raftrecord.Wins); i >= 0 {
				win = all[leader][i]
			}
			continue
		}
		for mon, own := range all {
			if i := all.find(mon, raftrecord.StepsDown); i >= 0 && won != nil && !own[i].at.isBefore(win.at) {
				won[mon] = slices.Insert(won[mon], 0, own[i])
				all[mon] = slices.Delete(own, i, i+1)
			}
		}
	}
}

// withAllMembers completes the monitors that were asked with the members that the most advanced log names.
func withAllMembers(mons []Monitor) []Monitor {
	var newest raftrecord.State
	for _, m := range mons {
		if s := m.State; s != nil && cmp.Or(cmp.Compare(s.Commit, newest.Commit), cmp.Compare(s.Last, newest.Last)) > 0 {
			newest = *s
		}
	}
	for _, name := range slices.Concat(newest.Voters, newest.Learners) {
		i := slices.IndexFunc(mons, func(m Monitor) bool { return m.Name == name })
		if i < 0 {
			i = len(mons)
			why := "it has a vote, but is missing from the cluster file, which zeph mon refresh updates"
			mons = append(mons, Monitor{Name: name, Contact: NotAsked, Why: why})
		}
		if mons[i].State == nil && slices.Contains(newest.Learners, name) {
			mons[i].Why = "a learner: it has no vote until it has copied the log"
		}
	}
	slices.SortFunc(mons, func(a, b Monitor) int { return cmp.Compare(a.Name, b.Name) })
	return mons
}

func monitorOf(r reply) Monitor {
	m := Monitor{Name: r.mon, Contact: Replied}
	if r.err != nil {
		m.Contact, m.Why = contactOf(r.err)
		return m
	}
	m.State = &r.record.State
	return m
}

// electionTitle returns the outcome of an election. newestTerm is the highest term of any monitor.
func electionTitle(s *Story, newestTerm uint64) string {
	switch {
	case s.Leader != "":
		return fmt.Sprintf("term %d: mon.%s won", s.Term, s.Leader)
	case s.Term > newestTerm:
		return fmt.Sprintf("term %d: not started, as no pre-vote was won", s.Term)
	}
	return fmt.Sprintf("term %d: no winner recorded", s.Term)
}

// summary says who leads in the newest term that has a leader, or else how far the monitors are from a majority.
func summary(mons []Monitor) string {
	var newest *raftrecord.State // of the monitors that know a leader
	var voters []string
	var running []string
	for _, m := range mons {
		if m.Contact != NoReply {
			running = append(running, m.Name)
		}
		if m.State == nil {
			continue
		}
		if len(m.State.Voters) > 0 {
			voters = m.State.Voters
		}
		if m.State.Leader != "" && (newest == nil || m.State.Term > newest.Term) {
			newest = m.State
		}
	}
	switch {
	case newest != nil && slices.Contains(running, newest.Leader):
		return fmt.Sprintf("mon.%s is the leader in term %d.", newest.Leader, newest.Term)
	case newest != nil:
		return fmt.Sprintf("mon.%s was last known as the leader in term %d, but does not reply.", newest.Leader, newest.Term)
	case len(voters) == 0:
		return "No monitor has sent the details of its election state."
	}
	running = slices.DeleteFunc(running, func(name string) bool { return !slices.Contains(voters, name) })
	return fmt.Sprintf("No leader is known. A candidate needs %d of %s, and %s replied.",
		len(voters)/2+1, units.CountText(len(voters), "vote"), units.CountText(len(running), "voter"))
}
