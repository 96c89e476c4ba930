package wire

import (
	"fmt"
	"io/fs"
)

// Code is a machine-readable reason for a failure. Codes may be added, but a number never changes its meaning.
type Code uint16

// Session errors.
const (
	Malformed      Code = 1  // the bytes are not a valid message, or the body does not fit its type
	UnknownVersion Code = 2  // unknown message format version
	UnknownMode    Code = 3  // unknown payload protection mode
	UnknownType    Code = 4  // unknown message type
	UnknownFlag    Code = 5  // unknown flag in the header
	UnknownField   Code = 6  // unknown key in the body of a request with the MustUnderstand flag
	TooLarge       Code = 7  // the message, or its reply, is too large for its class
	WrongCluster   Code = 8  // the fsids differ, or the times at which the clusters were created
	WrongPeer      Code = 9  // the hello was meant for another entity or incarnation
	BadSession     Code = 10 // the header does not match the session
	WrongClass     Code = 11 // messages of this type are not allowed in this class
	OverCredit     Code = 12 // the sender exceeded the receiver's flow-control window
	NoHandler      Code = 13 // this daemon does not serve that type
	Busy           Code = 14 // the daemon is overloaded
	Closing        Code = 15 // the daemon is shutting down
	Internal       Code = 16 // the daemon failed while executing the request
	Replaced       Code = 17 // a newer session from the same incarnation replaced this session
)

// Errors of object reads and writes.
const (
	UnknownStep Code = 18 // the step is unknown, or not allowed in this request
	NotFound    Code = 19 // the object, attribute or omap key does not exist
	Exists      Code = 20 // the object exists
	Mismatch    Code = 21 // a condition does not hold
)

// Cluster errors, which mostly arise because daemons and clients can have different osdmaps.
const (
	WrongPrimary Code = 22 // the OSD has a newer osdmap in which the PG has another primary: fetch that map and retry
	Interrupted  Code = 23 // the PG's interval ended during the operation: retry with the resend flag
	Forgotten    Code = 24 // the result of a resent request may have been trimmed, so the outcome is unknown
	NoPool       Code = 25 // the pool was deleted, or never existed
	Full         Code = 26 // the pool or the OSDs are full
	NoQuorum     Code = 27 // the monitors currently have no leader
	Overtaken    Code = 28 // the request is based on stale state: recompute it
	Denied       Code = 29 // the request is invalid or unsafe; the text gives the reason
	Expired      Code = 30 // the timeout expired before the operation started
	Lost         Code = 31 // the leader changed during the proposal
	Damaged      Code = 32 // the data is corrupt in every replica that could be read
	WrongStore   Code = 33 // an OSD asked to boot with a store that is not the one in the osdmap
	Excluded     Code = 34 // the sender is a monitor that was dropped during disaster recovery
	NoAccess     Code = 35 // the sender's key or caps do not permit the request
	LogInAgain   Code = 36 // the sender's ticket has expired or its caps have changed: get a new ticket and retry
	NoSnapshot   Code = 37 // the snapshot was removed, or never existed
)

// Outcome indicates whether a failed request may have taken effect, and thus whether a client can retry it.
type Outcome uint8

// The outcomes.
const (
	Definite  Outcome = iota + 1 // the request had no effect, and would fail again
	Retry                        // the request had no effect; try again
	Ambiguous                    // the request may have taken effect
)

// String returns the outcome's name.
func (o Outcome) String() string {
	switch o {
	case Definite:
		return "definite"
	case Retry:
		return "retry"
	}
	return "unknown"
}

// codes holds the name and outcome of each code.
var codes = []struct {
	name    string
	outcome Outcome
}{
	Malformed:      {"malformed", Definite},
	UnknownVersion: {"unknown version", Definite},
	UnknownMode:    {"unknown mode", Definite},
	UnknownType:    {"unknown type", Definite},
	UnknownFlag:    {"unknown flag", Definite},
	UnknownField:   {"unknown field", Definite},
	TooLarge:       {"too large", Definite},
	WrongCluster:   {"wrong cluster", Definite},
	WrongPeer:      {"wrong peer", Definite},
	BadSession:     {"bad session", Ambiguous},
	WrongClass:     {"wrong class", Definite},
	OverCredit:     {"over credit", Ambiguous},
	NoHandler:      {"no handler", Definite},
	Busy:           {"busy", Retry},
	Closing:        {"closing", Retry},
	Internal:       {"internal error", Ambiguous},
	Replaced:       {"replaced", Ambiguous},
	UnknownStep:    {"unknown step", Definite},
	NotFound:       {"not found", Definite},
	Exists:         {"exists", Definite},
	Mismatch:       {"mismatch", Definite},
	WrongPrimary:   {"wrong primary", Retry},
	Interrupted:    {"interrupted", Ambiguous},
	Forgotten:      {"forgotten", Ambiguous},
	NoPool:         {"no such pool", Definite},
	Full:           {"full", Definite},
	NoQuorum:       {"no quorum", Retry},
	Overtaken:      {"overtaken", Retry},
	Denied:         {"denied", Definite},
	Expired:        {"expired", Definite},
	Lost:           {"lost", Ambiguous},
	Damaged:        {"damaged", Definite},
	WrongStore:     {"wrong store", Definite},
	Excluded:       {"excluded", Definite},
	NoAccess:       {"no access", Definite},
	LogInAgain:     {"log in again", Retry},
	NoSnapshot:     {"no such snapshot", Definite},
}

// Known reports whether this package defines the code.
func (c Code) Known() bool { return int(c) < len(codes) && codes[c].name != "" }

// Error returns the code's name. This makes a Code usable as a sentinel error: errors.Is(err, wire.Busy).
func (c Code) Error() string {
	if c.Known() {
		return codes[c].name
	}
	return fmt.Sprintf("error code %d", uint16(c))
}

// Is lets errors.Is match a code against the equivalent io/fs error, such as fs.ErrNotExist.
func (c Code) Is(target error) bool {
	switch c {
	case NotFound, NoPool, NoSnapshot:
		return target == fs.ErrNotExist
	case Exists:
		return target == fs.ErrExist
	case NoAccess:
		return target == fs.ErrPermission
	}
	return false
}

// Outcome returns the outcome of a request that failed with the code. It is Ambiguous for an unknown code, which a
// newer peer may send.
func (c Code) Outcome() Outcome {
	if c.Known() {
		return codes[c].outcome
	}
	return Ambiguous
}

// Errorf returns an Error with the code.
func (c Code) Errorf(format string, args ...any) *Error {
	return &Error{Code: c, Text: fmt.Sprintf(format, args...)}
}

// Error is the body of a failure reply.
type Error struct {
	Code Code   `cbor:"1,keyasint"`
	Text string `cbor:"2,keyasint,omitzero"` // human-readable explanation
	Keys bool   `cbor:"3,keyasint,omitzero"` // the request was rejected because the sender has not authenticated

	Confirm bool `cbor:"4,keyasint,omitzero"` // the command needs confirmation: repeat it with the argument "yes"

	// With the code "expired", how many attempts of the request have expired together; 0: not counted.
	Attempts uint32 `cbor:"55,keyasint,omitzero"`

	Final bool `cbor:"58,keyasint,omitzero"` // no attempt with this request id has taken effect, or ever will

	// OmapLost and Replaceable are no longer set, but their numbers stay reserved.
	OmapLost    bool `cbor:"80,keyasint,omitzero"`
	Replaceable bool `cbor:"81,keyasint,omitzero"`

	// The request needs a key, although the cluster may serve other requests without one. Unlike Keys, it does not
	// mean that the sender is locked out.
	Privileged bool `cbor:"65,keyasint,omitzero"`

	// With the code "no access", the sender's key is not its entity's current one. Release 0.13 does not set it.
	UnknownKey bool `cbor:"171,keyasint,omitzero"`
}

// WantsKey returns the error for a sender that must authenticate but has not.
func WantsKey(sender Entity) *Error {
	text := fmt.Sprintf("this cluster demands a key, and %v has shown none; only a cluster with --auth none needs no key", sender)
	return &Error{Code: Denied, Text: text, Keys: true}
}

// Error returns the code's name and the text.
func (e *Error) Error() string {
	if e.Text == "" {
		return e.Code.Error()
	}
	return e.Code.Error() + ": " + e.Text
}

// Is lets errors.Is match fs.ErrPermission if the request was rejected because its sender had not authenticated.
func (e *Error) Is(target error) bool { return e.Keys && target == fs.ErrPermission }

// Unwrap returns the code.
func (e *Error) Unwrap() error { return e.Code }
