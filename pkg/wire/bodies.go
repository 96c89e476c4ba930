package wire

import "zeph/pkg/osdmap"

// Hello opens a session and is the first message on a connection. Its header names the sender.
type Hello struct {
	Class    Class       `cbor:"1,keyasint"`           // class of all messages on this connection
	FSID     osdmap.UUID `cbor:"2,keyasint,omitzero"`  // the sender's cluster; zero: unknown
	Features uint64      `cbor:"3,keyasint,omitzero"`  // features that the sender supports, as bits of osdmap.Features
	Max      uint32      `cbor:"4,keyasint"`           // largest message that the sender accepts, in bytes, with header
	Window   uint64      `cbor:"5,keyasint"`           // number of bytes that the sender can buffer
	To       string      `cbor:"6,keyasint,omitzero"`  // entity that the hello is meant for; empty: any
	ToGID    GID         `cbor:"7,keyasint,omitzero"`  // expected gid of that entity; 0: any
	Software string      `cbor:"8,keyasint,omitzero"`  // name and version, for display
	Slices   bool        `cbor:"9,keyasint,omitzero"`  // the sender supports sliced messages
	Protocol uint32      `cbor:"10,keyasint,omitzero"` // the protocol that the sender speaks; 0 up to release 0.12
}

// Welcome is the reply to a Hello, and starts the session.
type Welcome struct {
	Session  SessionID   `cbor:"1,keyasint"`
	FSID     osdmap.UUID `cbor:"2,keyasint,omitzero"` // this side's cluster; zero: unknown
	Features uint64      `cbor:"3,keyasint,omitzero"` // feature bits of the session; see FeatureSealed and FeatureSliced
	Max      uint32      `cbor:"4,keyasint"`          // largest message that this side accepts, in bytes, with header
	Window   uint64      `cbor:"5,keyasint"`          // bytes of requests that this side can buffer
	Replies  uint64      `cbor:"6,keyasint"`          // bytes of replies that this side buffers for a slow reader
	Software string      `cbor:"7,keyasint,omitzero"` // name and version, for display
	// Distinguishes a cloned cluster from its original (same FSID); zero: the original.
	Copy osdmap.UUID `cbor:"8,keyasint,omitzero"`

	Protocol uint32 `cbor:"9,keyasint,omitzero"` // the protocol that this side speaks; 0 up to release 0.12
}

// Protocol is the number that this release sends in a hello or a welcome. It rises when peers need to tell a release
// from earlier ones.
const Protocol = 1

// FeatureSealed is set in Welcome.Features if all further messages in the session are sealed (encrypted and
// authenticated).
const FeatureSealed = 1

// FeatureSliced is set in Welcome.Features if both sides of a sealed session may also send messages in mode Sliced.
const FeatureSliced = 2

// Credit is a flow-control message that lets the peer send more data. Done is the number of bytes processed since the
// session started, including message headers but excluding credit messages.
type Credit struct {
	Done uint64 `cbor:"1,keyasint"`
	// Ids of requests still in progress, which the peer should neither abandon nor resend.
	Open []uint64 `cbor:"2,keyasint,omitzero"`
	// The sender is out of buffer memory and will read the next message later.
	Full bool `cbor:"3,keyasint,omitzero"`
	// Bytes read from the connection so far, if messages are arriving slowly. Full then says nothing about memory.
	Arrived uint64 `cbor:"60,keyasint,omitzero"`
	// The requests in Open may be waiting for a slow link between the sender and another OSD.
	Slow bool `cbor:"61,keyasint,omitzero"`
}

// Ping checks whether a daemon is alive.
type Ping struct {
	Sent uint64 `cbor:"1,keyasint"` // sender's monotonic clock in microseconds, echoed in the reply
}

// Pong is the reply to a Ping. A daemon whose event loop or disk is hung still replies; the hang shows as a Turn or
// Commit value that grows with each reply.
type Pong struct {
	Sent uint64 `cbor:"1,keyasint"`
	Turn uint64 `cbor:"2,keyasint,omitzero"` // microseconds spent in the current event loop iteration; 0: idle
	// Time since the current disk write last made progress, in microseconds; 0: idle.
	Commit uint64 `cbor:"3,keyasint,omitzero"`
	Clock  uint64 `cbor:"4,keyasint,omitzero"` // this daemon's monotonic clock in microseconds, for measuring drift
	// Monitors only: first 8 bytes of the cluster's public key, if it has one.
	Key []byte `cbor:"5,keyasint,omitempty"`
}

// Echo asks the receiver to send the message back, including its bulk data.
type Echo struct {
	Text  string `cbor:"1,keyasint,omitzero"`
	Reply uint32 `cbor:"2,keyasint,omitzero"` // 0: echo the bulk data; n > 0: reply with n-1 zero bytes
}

// Note is a line of text that the receiver may show.
type Note struct {
	Text string `cbor:"1,keyasint"`
}
