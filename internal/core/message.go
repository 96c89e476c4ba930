package core

import (
	"errors"
	"io"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// ErrNoTicket accompanies the error of a ping to an OSD while the sender is still waiting for its first ticket, without
// which it can open no session.
var ErrNoTicket = errors.New("no ticket from the monitors")

// ErrOpening is the error of a ping between OSDs whose first session is slow to open, although nothing suggests that
// the peer has failed: the sender is waiting for its ticket or other handshakes, or the peer is working on this one.
var ErrOpening = errors.New("the session is still being opened")

// Errors for a Call that got no reply. The first three mean that nothing was sent.
var (
	ErrDown      = errors.New("peer not connected")
	ErrQueueFull = errors.New("queue full")
	ErrTooLarge  = errors.New("message too large")
	ErrReset     = errors.New("session reset")
	ErrTimeout   = errors.New("no answer in time")
)

// When a ping times out on any traffic class except heartbeat, it fails with one of these errors instead of ErrTimeout.
// Such a timeout does not imply packet loss, because the ping may be queued behind a large transfer, for example.
var (
	// ErrBusy means that the ping is queued behind other data that the connection is still transferring.
	ErrBusy  = errors.New("no answer in time, but the connection is still transferring data")
	ErrStill = errors.New("no answer in time: the peer is not reading")
)

// NotSent reports whether a call that failed with err was never sent.
func NotSent(err error) bool {
	return errors.Is(err, ErrDown) || errors.Is(err, ErrQueueFull) || errors.Is(err, ErrTooLarge)
}

// Peer is one incarnation of a daemon or client.
type Peer struct {
	Entity wire.Entity
	GID    wire.GID // identifies the incarnation; in a Dest, 0 means any incarnation
}

// Dest identifies the recipient of a message and the addresses that it listens on. The addresses come from the osdmap,
// or from the monmap for a monitor. Two Dests are considered equal if their entity and gid match.
type Dest struct {
	Peer
	Addrs []osdmap.Addr // shared: do not modify
}

// Request is a handle for a request that a core has received. It is valid until Reply, Fail or Drop completes the
// request. The value 0 denotes a one-way message.
type Request uint64

// Received is an event that carries a successfully decoded incoming message.
type Received struct {
	From    Peer
	Session uint64 // session number, unique within this process
	Class   wire.Class
	Type    wire.Type
	Epoch   osdmap.Epoch // epoch of the sender's map; 0 if it has none
	Request Request      // 0 for a one-way message
	ID      uint64       // request id chosen by the sender; unique per gid
	Who     *Who         // the sender's authenticated identity; nil if unauthenticated
	Trace   *Trace       // nil if the request is not traced
	Body    any          // pointer to the wire struct for Type; the core owns it
	Bulk    []byte       // bulk payload; immutable, so the core may retain or forward it

	BodySize int // upper bound on the memory that Body takes, in bytes; 0 if unknown

	// Lacks is the set of features that this release supports but the sender does not. It is nonzero only if the sender
	// runs an older release. In that case, Software holds the sender's software name and version, if it reported them.
	Lacks    osdmap.Features
	Software string

	TooOld error // why the sender's release is not supported; nil if it is
}

// Recycle lets the runtime reuse the buffer that holds a received message's bulk payload. The core emits it once it no
// longer needs the payload and no in-flight transaction or message refers to it. Without Recycle, the buffer is left to
// the garbage collector, which is slower.
type Recycle struct {
	Bulk []byte
}

// SessionReset reports that a session has closed. It is delivered after all messages that were received on that
// session.
type SessionReset struct {
	From    Peer
	Session uint64
	Class   wire.Class
}

// Unreachable reports that a connection to a peer could not be made. It is repeated for each failed attempt.
type Unreachable struct {
	To      Peer
	Class   wire.Class
	Refused bool // connection refused: nothing listens on the port, or a firewall rejects the connection
}

// Backlog reports that messages to or from a peer are queued on a slow link, which is making progress. A client also
// gets it if an OSD that works on its requests has such a link to another OSD. It is repeated about once a second or
// more often, but only for cores that ask for it.
type Backlog struct {
	Peer  Peer
	Class wire.Class
}

// BacklogLasts is how long a Backlog should be assumed to continue. It allows for a late repetition.
const BacklogLasts = 3 * time.Second

// Send sends a one-way message. It may be lost.
type Send struct {
	To       Dest
	Class    wire.Class
	Type     wire.Type
	Epoch    osdmap.Epoch // epoch of the sender's map
	Body     any          // pointer to a wire struct; the core must not modify it afterwards
	Bulk     []byte       // bulk payload; the core must not modify it after sending
	Reserved bool         // may use reserved queue space; set if other daemons are blocked on this message
	Full     bool         // pad the message to a full-size packet (wire.FullPacket); Bulk must be empty
	Trace    uint64       // nonzero trace id to request timings in the reply; see Trace
}

// Call sends a request. It completes with Answered. Except for a ping, its timeouts do not run while a connection that
// is making progress still carries the request, or may be carrying the reply.
type Call struct {
	Send
	Token   Token
	ID      uint64        // see Received.ID; if 0, the runtime chooses one
	Expect  int           // maximum size of the reply's bulk payload, in bytes
	Spare   int           // the part of Expect that replies rarely fill
	Timeout time.Duration // 0 means no limit

	// Patience is the timeout that applies while the peer reports that it is still working on the request. If it is 0,
	// Timeout applies.
	Patience time.Duration
}

// Tap asks the runtime for its record of the messages that the daemon has sent and received recently. It completes with
// Answered, whose body is a wire.CommandReply.
type Tap struct {
	Token Token
	Args  []wire.Setting // "from" is the first message number; "types", "pg", "pool" and "object" are filters
}

// Answered completes a Call, a Tap or an InspectLog.
type Answered struct {
	Token Token
	From  Peer
	Epoch osdmap.Epoch // epoch of the peer's map
	Took  wire.Micros  // measured duration; see Measure
	Body  any          // pointer to the reply's wire struct; nil if Err is set
	Bulk  []byte
	Err   error // a *wire.Error from the peer, or one of this package's errors
}

// Reply responds to a request.
type Reply struct {
	To    Request
	Epoch osdmap.Epoch
	Body  any
	Bulk  []byte

	// Sections are file ranges, returned by a store.Locator, that are sent after Bulk as further bulk data. They are
	// allowed only in the reply to a wire.Read with Verifies set; the runtime clears that flag if it cannot send
	// sections.
	Sections []*io.SectionReader

	// ReadOnly is set if a command has had no effect, so that a runtime that is short of memory may reply with
	// wire.Busy instead. The types of request that only read need not set it.
	ReadOnly bool
}

// Fail responds to a request with an error.
type Fail struct {
	To    Request
	Epoch osdmap.Epoch
	Err   *wire.Error
}

// Drop completes a request without a reply. The peer will resend it.
type Drop struct {
	To Request
}

// Report pushes a one-way message to a peer's reports endpoint. It may be lost, and never delays the sender.
type Report struct {
	To    Dest   // the report is authenticated by the control session with this peer
	Addr  string // the peer's reports endpoint
	Type  wire.Type
	Epoch osdmap.Epoch
	Body  any
}

// Publish sends a message to all subscribers. It may be lost.
type Publish struct {
	Type  wire.Type
	Epoch osdmap.Epoch
	Body  any
}
