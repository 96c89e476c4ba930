package script

import (
	"time"

	"zeph/pkg/wire"
)

// Command is an action that a node performs, or a fault injected into it.
type Command struct {
	Verb      Verb
	Node      string // the incarnation that acts
	Peer      string // an incarnation, such as b@2; for Start, the incarnation to impersonate, if any
	Endpoint  string // a class name, "hints" or "reports"; for Stall, Resume and Cut, empty means all endpoints
	IDs       []int  // message ids
	Client    bool   // for Start: the node does not listen
	NoHandler bool   // for Start: the node has no handler
	Hold      bool   // for Call: the peer defers its reply until an Answer or Fail command

	Size    int           // length of each message in bytes, including its header; 0 if unspecified
	Bulk    int           // size of each message's bulk data in bytes
	Expect  int           // Call: maximum bulk bytes in the reply
	Timeout time.Duration // Call: 0 means no timeout
	Context time.Duration // for Call: time until the call's context expires; 0 means no limit
	Odd     string        // for Call: which part of the request is unknown to the peer: "type", "class" or "field"
	Code    wire.Code     // for Fail: the error code to reply with
	Types   []wire.Type   // for Subscribe and Publish: the hint types
	Limits  *Limits       // for Start: the node's limits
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
	Hints  int           // hints: maximum bytes of hints queued per subscriber
	Class  [wire.NumClasses]ClassLimits
}

// ClassLimits are the limits of one class, in bytes.
type ClassLimits struct {
	Message int // message: maximum message size
	Outbox  int // outbox: maximum bytes queued for sending per session
	Reserve int // reserve: extra space in a session's send queue, reserved for replies
	Window  int // window: maximum bytes per session that the receiver has not yet released
	Receive int // receive: receive memory budget; client sessions share one budget, and daemon sessions another
	Send    int // queue: maximum bytes queued for sending across all sessions
}
