package wire

import "zeph/pkg/osdmap"

// Hello opens a session. It is the first message of a connection. Its header names the sender.
type Hello struct {
	Class    Class       `cbor:"1,keyasint"`          // of all messages on this connection
	FSID     osdmap.UUID `cbor:"2,keyasint,omitzero"` // of the sender's cluster; zero: unknown
	Features uint64      `cbor:"3,keyasint,omitzero"` // features that the sender supports, as bits of osdmap.Features
	Max      uint32      `cbor:"4,keyasint"`          // the longest message the sender accepts, in bytes with its header
	Window   uint64      `cbor:"5,keyasint"`          // number of bytes that the sender can buffer
	To       string      `cbor:"6,keyasint,omitzero"` // entity that the hello is meant for; empty: any
	ToGID    GID         `cbor:"7,keyasint,omitzero"` // gid of that entity; 0: any
	Software string      `cbor:"8,keyasint,omitzero"` // name and version, for people
}

// Welcome is the answer to a Hello. It begins the session.
type Welcome struct {
	Session  SessionID   `cbor:"1,keyasint"`
	FSID     osdmap.UUID `cbor:"2,keyasint,omitzero"` // of the cluster; zero: unknown
	Features uint64      `cbor:"3,keyasint,omitzero"` // features of the session: see FeatureSealed
	Max      uint32      `cbor:"4,keyasint"`          // the longest message that this side accepts, in bytes with its header
	Window   uint64      `cbor:"5,keyasint"`          // number of bytes of requests that this side can buffer
	Replies  uint64      `cbor:"6,keyasint"`          // number of bytes of answers that this side buffers for a slow reader
	Software string      `cbor:"7,keyasint,omitzero"` // name and version, for people
	Copy     osdmap.UUID `cbor:"8,keyasint,omitzero"` // distinguishes a copy of a cluster from the original with the same FSID; zero: the original
}

// FeatureSealed is the bit of Welcome.Features that says that all further messages of the session are sealed.
const FeatureSealed = 1

// Credit allows its receiver to send more. Done is the number of bytes of messages that were processed since the session began. It
// counts whole messages with their headers, except credits.
type Credit struct {
	Done uint64   `cbor:"1,keyasint"`
	Open []uint64 `cbor:"2,keyasint,omitzero"` // ids of requests that are still in progress: their sender should neither give up nor send them again
	Full bool     `cbor:"3,keyasint,omitzero"` // the sender has no memory for the next message, and will read it later: the peer should wait
}

// Ping checks whether a daemon is alive.
type Ping struct {
	Sent uint64 `cbor:"1,keyasint"` // monotonic clock of the sender in microseconds, repeated in the answer
}

// Pong is the answer to a Ping. A daemon whose loop or disk hangs answers, too, but Turn or Commit grows.
type Pong struct {
	Sent   uint64 `cbor:"1,keyasint"`
	Turn   uint64 `cbor:"2,keyasint,omitzero"`  // duration of the core's current turn so far, in microseconds; 0: the core is idle
	Commit uint64 `cbor:"3,keyasint,omitzero"`  // time since the current write to the disk made progress, in microseconds; 0: nothing is being written
	Clock  uint64 `cbor:"4,keyasint,omitzero"`  // monotonic clock of this daemon in microseconds: the other side compares its rate
	Key    []byte `cbor:"5,keyasint,omitempty"` // from a monitor: first 8 bytes of the cluster's public key; empty: it has none
}

// Echo requests its own bytes back, including the bulk.
type Echo struct {
	Text  string `cbor:"1,keyasint,omitzero"`
	Reply uint32 `cbor:"2,keyasint,omitzero"` // 0: the answer has the same bulk; n: the answer has n-1 zeros
}

// Note is a line of text that the receiver may show.
type Note struct {
	Text string `cbor:"1,keyasint"`
}
