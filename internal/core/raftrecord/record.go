// Package raftrecord defines a monitor's reply to the command "mon raft": the state of its Raft node, the end of its
// log, and what it did in recent elections. Package consensus keeps the record, and package raftview merges the records
// of all monitors.
//
// Monitors of different releases exchange these types as JSON, so fields and kinds may be added but never changed.
// Monitors are named without the "mon." prefix. Nothing carries a time of day, because their clocks may disagree.
package raftrecord

// Command is the name of the monitor command that returns a Record. The monitor that receives it serves it.
const Command = "mon raft"

// Record is what one monitor knows about itself.
type Record struct {
	State
	Log    []Entry `json:"log"`    // the end of the log, oldest first
	Events []Event `json:"events"` // of elections and of each term's first entry, ordered by Seq
	// Ages holds how many milliseconds ago each of Events first happened, by Seq. It omits the events from before the
	// machine was last suspended or its clock was set.
	Ages map[uint64]int64 `json:"ages_ms,omitempty"`
}

// State is the state of a Raft node.
type State struct {
	Role     Role     `json:"role"`
	Term     uint64   `json:"term"`
	Leader   string   `json:"leader,omitempty"`    // empty if the node knows of no leader
	VotedFor string   `json:"voted_for,omitempty"` // its most recent vote; empty if it has never voted
	VoteTerm uint64   `json:"vote_term,omitempty"` // the term of that vote
	Voters   []string `json:"voters"`              // the members that may vote, according to its log
	Learners []string `json:"learners,omitempty"`  // the members without a vote
	Last     uint64   `json:"last_index"`
	Commit   uint64   `json:"commit_index"`
	Applied  uint64   `json:"applied_index"`
	DiskHung bool     `json:"disk_hung,omitempty"` // the node sends and accepts nothing until its disk recovers

	SlowCommitMS int64 `json:"slow_commit_ms,omitempty"` // how long its disk takes for a commit; 0 unless that is slow
}

// Role is a node's role in Raft.
type Role string

// The roles.
const (
	Starting  Role = "starting" // Raft is not running yet
	Follower  Role = "follower"
	Learner   Role = "learner" // a follower without a vote
	Candidate Role = "candidate"
	Leader    Role = "leader"
)

// Entry is an entry of the log. Consecutive barriers of one term share an Entry, because every query appends one.
type Entry struct {
	Index  uint64    `json:"index"`
	Last   uint64    `json:"last_index"` // equals Index, except in a run of barriers
	Term   uint64    `json:"term"`
	Kind   EntryKind `json:"kind"`
	Text   string    `json:"text"`             // what the entry does; never contains a secret
	Events []Event   `json:"events,omitempty"` // how a command or a membership change was replicated, ordered by Seq
}

// EntryKind is the kind of a log entry.
type EntryKind string

// The kinds of entry.
const (
	Change  EntryKind = "command" // changes the monitors' state
	Members EntryKind = "members" // changes the members of the log
	NoOp    EntryKind = "no-op"   // the first entry of a term
	Barrier EntryKind = "barrier" // confirms the leadership before a read
	Other   EntryKind = "other"
)

// Event is something that a monitor did or saw. An event that recurs is counted instead of being recorded again, so a
// candidate that retries for hours does not push earlier elections out of the record.
type Event struct {
	Seq   uint64 `json:"seq"`   // position of the first occurrence among this monitor's events
	Count int    `json:"count"` // number of occurrences
	Kind  Kind   `json:"kind"`
	// Term is the term that the election is for, which a pre-vote does not start yet. If Index is set, it is the term of
	// that entry.
	Term    uint64 `json:"term"`
	Index   uint64 `json:"index,omitempty"` // the entry that is being replicated; 0 for an event of an election
	Peer    string `json:"peer,omitempty"`
	PreVote bool   `json:"pre_vote,omitempty"` // the request or reply is a pre-vote rather than a vote
	Detail  string `json:"detail,omitempty"`   // a reason or a tally, in words
}

// Kind is the kind of an event. The comments say what the recording monitor did.
type Kind string

// The events of an election.
const (
	TimesOut     Kind = "times-out"      // became a candidate; Peer is the leader that fell silent, if there was one
	Retries      Kind = "retries"        // reached the election timeout without a result
	HandsOver    Kind = "hands-over"     // told Peer to start an election
	TakesOver    Kind = "takes-over"     // was told by Peer to start an election
	Asks         Kind = "asks"           // asked Peer for its vote
	Grants       Kind = "grants"         // granted Peer its vote
	Refuses      Kind = "refuses"        // refused Peer its vote
	Granted      Kind = "granted"        // received Peer's vote
	Refused      Kind = "refused"        // received Peer's refusal
	Unanswered   Kind = "unanswered"     // got no reply from Peer to a request for its vote
	StartsTerm   Kind = "starts-term"    // won the pre-vote
	VotesForSelf Kind = "votes-for-self" // stored a vote for itself
	Wins         Kind = "wins"
	Follows      Kind = "follows"  // accepted Peer as the leader of Term
	GivesUp      Kind = "gives-up" // stopped campaigning, because it heard from Peer, the leader of an earlier term
	StepsDown    Kind = "steps-down"
	Discards     Kind = "discards" // removed entries that conflict with the log of Peer, the leader
)

// The events of an entry.
const (
	Proposes Kind = "proposes" // appended it as the leader
	Sends    Kind = "sends"    // sent it to Peer
	Stores   Kind = "stores"   // stored it on receiving it from Peer
	Acked    Kind = "acked"    // heard that Peer has stored it
	Unacked  Kind = "unacked"  // got a rejection or no reply from Peer
	Commits  Kind = "commits"  // found, as the leader, that it is committed
	Learns   Kind = "learns"   // heard from Peer that it is committed
	Applies  Kind = "applies"
)

// NoReason is the Detail of a decision that Raft did not explain.
const NoReason = "no reason recorded"
