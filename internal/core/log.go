package core

import (
	"time"

	"zeph/pkg/wire"
)

// Machine is a state machine driven by a replicated log. Its state is a pure function of the log's commands. A State is
// never modified, so callers may retain it.
type Machine interface {
	// New returns the initial state, before any command has been applied.
	New() State

	// Apply applies one command and returns the new state along with the result for the proposer. It must not fail: an
	// invalid command changes nothing, and the result gives the reason.
	Apply(s State, index uint64, command []byte) (State, any)

	// Encode and Decode convert a state to and from the bytes of a snapshot.
	Encode(s State) ([]byte, error)
	Decode(b []byte) (State, error)
}

// Describer is a Machine that can say what a command does. The text is shown to everyone who may read the cluster's
// state, so it must not contain a secret.
type Describer interface {
	Describe(command []byte) string
}

// State is a state of a Machine. It may also implement Excluder.
type State any

// Excluder is a State that can permanently ban members. A member is banned if it was left out when disaster recovery
// rewrote the log's membership.
type Excluder interface {
	Excludes(member string) bool
}

// Propose asks the members to agree on a command and append it to the log. Only the leader can propose. The effect
// completes with a Proposed event.
type Propose struct {
	Token   Token
	Command []byte
}

// Barrier is a linearizable read barrier. It completes with a Proposed event once the local state includes every
// command that any member had acknowledged before the Barrier was requested.
type Barrier struct {
	Token Token
}

// InspectLog asks the local member of the log for its state and its record of recent elections and entries. It
// completes with Answered, whose body is a wire.CommandReply.
type InspectLog struct {
	Token Token
}

// Proposed completes a Propose, Barrier or ChangeMembers.
type Proposed struct {
	Token   Token
	Outcome Outcome
	Index   uint64 // position of the command in the log
	Result  any    // result of Machine.Apply, if committed
	Err     error  // why the proposal was not committed
}

// Outcome is the result of a proposal.
type Outcome uint8

// Proposal outcomes.
const (
	Committed Outcome = iota + 1 // the command is committed, and its Applied event has been delivered locally
	// Refused means that the command will never be applied, because this member is not the leader or its queue is full.
	Refused
	Unknown // the command may have been committed, or may yet be
)

// String returns the outcome's name.
func (o Outcome) String() string {
	switch o {
	case Committed:
		return "committed"
	case Refused:
		return "refused"
	}
	return "unknown"
}

// Leading reports this member's view of who the leader is. The event may be delayed or lost, and may coalesce several
// changes.
type Leading struct {
	Term   uint64
	Me     bool        // this member is the leader, so it may propose
	Leader wire.Entity // zero if unknown
	// Silence is how long ago this member last heard from the leader that it has followed until now. It is 0 if that
	// is unknown, or if it has not lost a leader.
	Silence time.Duration
}

// Applied reports that the state now includes the commands with log indexes in [From, To]. After a restart, or when a
// snapshot has replaced the state, the range is empty (From == To+1).
type Applied struct {
	From, To uint64
	State    State
}

// Members lists the members of the consensus group. It is delivered at startup and after each change.
type Members struct {
	Members []Member
}

// Member is a member of the consensus group that replicates the log.
type Member struct {
	Name string // name of the monitor, such as "a"
	// Monitor name plus store UUID, so that a monitor that loses its data directory rejoins as a different member.
	ID    string
	Addr  string // the member's control-class endpoint
	Voter bool
}

// LostMonitorsAdvice tells operators what to do when there is no quorum because most monitors have lost their data
// directories.
const LostMonitorsAdvice = "if most monitors are permanently lost, stop all monitors, run zeph-mon recover on the one " +
	"with the newest state, and start it again; monitors with new directories then join it automatically"

// ChangeMembers adds or removes a member, or transfers leadership. It completes with Proposed.
type ChangeMembers struct {
	Token  Token
	Action MemberAction
	Member Member
	// BulkAddr is the bulk-class endpoint of a member that is being added, or empty. The member may have to catch up
	// before the entry with its addresses can be committed.
	BulkAddr string
}

// MemberAction selects what ChangeMembers does.
type MemberAction uint8

// Membership actions.
const (
	AddMember MemberAction = iota + 1
	RemoveMember
	TransferTo
)
