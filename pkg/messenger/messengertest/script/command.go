package script

import (
	"time"

	"zeph/pkg/wire"
)

// Command is an action that a node performs, or a fault injected into it.
type Command struct {
	Verb      Verb
	Node      string // the incarnation that acts
	Peer      string // an incarnation, such as b@2; for Start, the one to impersonate, if any
	Endpoint  string // a class, hints or reports; for Stall, Resume and Cut, empty means all
	IDs       []int  // message ids
	Client    bool   // for Start: the node does not listen
	NoHandler bool   // for Start: the node has no handler
	Hold      bool   // Call: the reply comes later, from Answer or Fail

	Size    int           // length of each message in bytes, including its header; 0 if unspecified
	Bulk    int           // bytes of bulk
	Expect  int           // Call: maximum bulk bytes in the reply
	Timeout time.Duration // Call: 0 means no timeout
	Context time.Duration // Call: time until its context expires; 0 means no limit
	Odd     string        // for Call: the part that the peer does not understand: type, class or field
	Code    wire.Code     // for Fail: the error code to reply with
	Types   []wire.Type   // for Subscribe and Publish: the hint types
	Limits  *Limits       // for Start: the node's limits

	// Deprecated: use Endpoint.
	Place string
	// Deprecated: use NoHandler.
	Deaf bool
}

// Verb identifies a command. The package comment describes each.
type Verb uint8

// The verbs.
const (
	Start Verb = iota + 1
	Kill
	Close
	Stall
	Resume
	Block
	Unblock
	Cut
	Link
	Wake
	Drop
	Unlink
	Send
	Push
	Call
	Answer
	Fail
	Hold
	Release
	Subscribe
	Publish
	Report
)

// Limits are the limits of a node's messenger. Zero means the world's default.
type Limits struct {
	Redial time.Duration // redial: delay between attempts to connect
	Stall  time.Duration // stall: time after which a peer that transfers no bytes is disconnected
	Linger time.Duration // linger: how long a closing node keeps flushing its queues
	Hints  int           // hints: bytes queued for each subscriber
	Class  [wire.NumClasses]ClassLimits
}

// ClassLimits are the limits of one class, in bytes.
type ClassLimits struct {
	Message int // message: longest message
	Outbox  int // outbox: queued for one session
	Reserve int // reserve: additional space in that queue, for replies
	Window  int // window: sent by one session and not released yet
	Receive int // receive: held for all client sessions, and separately for all daemon sessions
	Send    int // queue: queued for all sessions
}
