package raftview

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/core/raftrecord"
)

// direction tells whether an event is about a message to its peer or from it.
type direction int

const (
	local direction = iota
	outgoing
	incoming
)

// wording describes a kind of event.
type wording struct {
	text      string // the sentence, with the placeholders that sentence replaces
	direction direction
	role      raftrecord.Role // the monitor's role afterwards; empty if the event does not show it
	was       raftrecord.Role // its role before the event, likewise
	// repeats is set if the step only repeats its cause, and so is shown only if the peer has not recorded that.
	repeats bool
	joins   bool // consecutive steps that differ only in their peer become one
}

var wordings = map[raftrecord.Kind]wording{
	raftrecord.TimesOut: {text: "{mon} times out without a heartbeat from {peer}, and becomes a candidate",
		was: raftrecord.Follower, role: raftrecord.Candidate},
	raftrecord.Retries:   {text: "{mon} has no majority when its election timer expires, and tries again"},
	raftrecord.HandsOver: {text: "{mon} hands over, and tells {peer} to start an election", direction: outgoing},
	raftrecord.TakesOver: {text: "{mon} becomes a candidate at the request of {peer}, which needs no pre-vote",
		was: raftrecord.Follower, role: raftrecord.Candidate},
	raftrecord.Asks: {text: "{mon} asks {peer} for a {vote}; {detail}", direction: outgoing, joins: true,
		role: raftrecord.Candidate},
	raftrecord.Grants:  {text: "{mon} grants {peer} its {vote}", direction: outgoing},
	raftrecord.Refuses: {text: "{mon} refuses to give {peer} its {vote}: {detail}", direction: outgoing},
	raftrecord.Granted: {text: "{mon} receives the {vote} of {peer}", direction: incoming, repeats: true},
	raftrecord.Refused: {text: "{mon} hears that {peer} refuses its {vote}: {detail}", direction: incoming,
		repeats: true},
	raftrecord.Unanswered:   {text: "{mon} gets no {vote} from {peer}: {detail}", direction: incoming},
	raftrecord.StartsTerm:   {text: "{mon} has a majority of the pre-votes ({detail}, with its own), and starts term {term}"},
	raftrecord.VotesForSelf: {text: "{mon} votes for itself"},
	raftrecord.Wins: {text: "{mon} has a majority of the votes ({detail}, with its own), and is the leader of term {term}",
		role: raftrecord.Leader},
	raftrecord.Follows: {text: "{mon} follows {peer} in term {term}", direction: incoming, role: raftrecord.Follower},
	raftrecord.GivesUp: {text: "{mon} hears from {peer}, {detail}, and follows it again", direction: incoming,
		role: raftrecord.Follower},
	raftrecord.StepsDown: {text: "{mon} steps down as the leader: {detail}", was: raftrecord.Leader,
		role: raftrecord.Follower},
	raftrecord.Discards: {text: "{mon} discards its uncommitted {detail}, where the log of {peer} differs"},

	raftrecord.Proposes: {text: "{mon} appends entry {index} to its log in term {term}", role: raftrecord.Leader},
	raftrecord.Sends: {text: "{mon} sends entry {index} to {peer}", direction: outgoing, joins: true,
		role: raftrecord.Leader},
	raftrecord.Stores:  {text: "{mon} stores entry {index} from {peer}", role: raftrecord.Follower},
	raftrecord.Acked:   {text: "{mon} hears that {peer} has stored entry {index}", direction: incoming},
	raftrecord.Unacked: {text: "{mon} gets no confirmation of entry {index} from {peer}: {detail}", direction: incoming},
	raftrecord.Commits: {text: "{mon} commits entry {index}, which a majority has stored"},
	raftrecord.Learns:  {text: "{mon} learns from {peer} that entry {index} is committed", direction: incoming},
	raftrecord.Applies: {text: "{mon} applies entry {index}"},
}

// stepsOf puts ordered events into words.
func stepsOf(story []placed) []Step {
	steps := []Step{}
	for i := 0; i < len(story); i++ {
		e := story[i]
		w, known := wordings[e.Kind]
		if !known { // a newer monitor has recorded it
			w.text = "{mon}: {kind} {detail}"
		}
		if w.repeats && e.caused {
			continue
		}
		var peers []string
		if e.Peer != "" {
			peers = append(peers, e.Peer)
		}
		for i+1 < len(story) && story[i+1].mon == e.mon && joins(e.Event, story[i+1].Event) {
			i++
			peers = append(peers, story[i].Peer)
		}
		slices.Sort(peers)
		s := Step{Mon: e.mon, Kind: e.Kind, Text: w.sentence(&e, peers), Count: e.Count, Role: w.role}
		if e.mayPrecede == "" { // otherwise, the story would show two leaders without evidence
			s.Was = w.was
		}
		if e.Kind == raftrecord.Grants && !e.PreVote { // a candidate that votes for another one has given up
			s.Role = raftrecord.Follower
		}
		switch w.direction {
		case outgoing:
			s.To = peers
		case incoming:
			s.From = peers
		}
		steps = append(steps, s)
	}
	return steps
}

// joins reports whether two consecutive events of a monitor are one request to different peers.
func joins(a, b raftrecord.Event) bool {
	b.Peer, b.Seq = a.Peer, a.Seq
	return a == b && wordings[a.Kind].joins
}

func (w *wording) sentence(e *placed, peers []string) string {
	vote, who := "vote", "any leader"
	if e.PreVote {
		vote = "pre-vote"
	}
	if len(peers) > 0 {
		who = "mon." + strings.Join(peers, " and mon.")
	}
	text := strings.NewReplacer(
		"{mon}", "mon."+e.mon, "{peer}", who, "{vote}", vote, "{kind}", string(e.Kind), "{detail}", e.Detail,
		"{term}", strconv.FormatUint(e.Term, 10), "{index}", strconv.FormatUint(e.Index, 10),
	).Replace(w.text)
	if e.Count > 1 {
		text += fmt.Sprintf(" (%d times)", e.Count)
	}
	if e.mayPrecede != "" {
		text += fmt.Sprintf(" (the records do not show whether this was before or after mon.%s won)", e.mayPrecede)
	}
	return text
}
