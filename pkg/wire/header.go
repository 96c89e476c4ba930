package wire

import (
	"encoding/binary"
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
)

// HeaderSize is the length of a message's header in bytes.
const HeaderSize = 128

// TopicSize is the length of the pub/sub topic of a hint message. The topic is the leading bytes of the header, which
// include the message type.
const TopicSize = 8

// Version is the version of the message format. Only one version exists so far.
const Version = 1

// magic starts every header.
const magic = "ZEPH"

// Header is the fixed part of every message. The sender sets Type, Need, Flags, Request, Epoch and Trace, and its
// messenger fills in the rest.
type Header struct {
	Mode    Mode         // how the payload is protected
	Type    Type         // what the body holds
	Payload uint32       // combined length of the body and the bulk data, in bytes
	Need    Need         // permissions that the request requires
	Kind    Kind         // the sender's kind
	Flags   Flags        // reply, error, …
	Session SessionID    // chosen by the side that received the hello; zero in a hello
	Counter uint64       // starts at 1 and increases strictly, per session and direction
	Request uint64       // chosen by the requester, echoed in the reply; 0: one way
	Clock   uint64       // the sender's wall clock, in milliseconds since 1970
	GID     GID          // the sender's incarnation
	Entity  Entity       // the sender's name
	Epoch   osdmap.Epoch // the sender's map epoch
	Body    uint32       // length of the CBOR body, in bytes; the rest of the payload is bulk data
	Trace   uint64       // 0: not traced
	Caps    CapsDigest   // digest of the sender's ticket
}

// Offsets of the header's fields, in bytes. Integers are little-endian.
const (
	offVersion = 4
	offMode    = 5
	offType    = 6
	offPayload = 8
	offNeed    = 12
	offKind    = 13
	offFlags   = 14
	offSession = 16
	offCounter = 32
	offRequest = 40
	offClock   = 48
	offGID     = 56
	offEntity  = 64
	offEpoch   = 96
	offBody    = 100
	offTrace   = 104
	offCaps    = 112
)

// Append appends the header's 128 bytes to b.
func (h *Header) Append(b []byte) []byte {
	n := len(b)
	b = slices.Grow(b, HeaderSize)[:n+HeaderSize]
	h.put((*[HeaderSize]byte)(b[n:])) // overwrites every byte
	return b
}

func (h *Header) put(b *[HeaderSize]byte) {
	le := binary.LittleEndian
	copy(b[:], magic)
	b[offVersion] = Version
	b[offMode] = byte(h.Mode)
	le.PutUint16(b[offType:], uint16(h.Type))
	le.PutUint32(b[offPayload:], h.Payload)
	b[offNeed] = byte(h.Need)
	b[offKind] = byte(h.Kind)
	le.PutUint16(b[offFlags:], uint16(h.Flags))
	copy(b[offSession:], h.Session[:])
	le.PutUint64(b[offCounter:], h.Counter)
	le.PutUint64(b[offRequest:], h.Request)
	le.PutUint64(b[offClock:], h.Clock)
	le.PutUint64(b[offGID:], uint64(h.GID))
	copy(b[offEntity:], h.Entity[:])
	le.PutUint32(b[offEpoch:], uint32(h.Epoch))
	le.PutUint32(b[offBody:], h.Body)
	le.PutUint64(b[offTrace:], h.Trace)
	copy(b[offCaps:], h.Caps[:])
}

// ParseHeader decodes the header of a message; frame is the message's total length in bytes. It rejects a wrong magic
// number, an unknown version or mode, inconsistent lengths and an invalid name, and checks for unknown flags last. Any
// error is an *Error. Even on error it returns the fields that could be decoded, so that the caller can send a reply.
func ParseHeader(b []byte, frame int) (Header, error) {
	var h Header
	err := h.Parse(b, frame)
	return h, err
}

// Parse is like ParseHeader, but decodes into h.
func (h *Header) Parse(b []byte, frame int) error {
	if len(b) < HeaderSize || frame < HeaderSize {
		return Malformed.Errorf("%d bytes are too short for a header of %d", min(len(b), frame), HeaderSize)
	}
	h.get((*[HeaderSize]byte)(b))
	return h.check((*[HeaderSize]byte)(b), frame)
}

func (h *Header) get(b *[HeaderSize]byte) {
	le := binary.LittleEndian
	h.Mode = Mode(b[offMode])
	h.Type = Type(le.Uint16(b[offType:]))
	h.Payload = le.Uint32(b[offPayload:])
	h.Need = Need(b[offNeed])
	h.Kind = Kind(b[offKind])
	h.Flags = Flags(le.Uint16(b[offFlags:]))
	h.Session = SessionID(b[offSession:])
	h.Counter = le.Uint64(b[offCounter:])
	h.Request = le.Uint64(b[offRequest:])
	h.Clock = le.Uint64(b[offClock:])
	h.GID = GID(le.Uint64(b[offGID:]))
	h.Entity = Entity(b[offEntity:])
	h.Epoch = osdmap.Epoch(le.Uint32(b[offEpoch:]))
	h.Body = le.Uint32(b[offBody:])
	h.Trace = le.Uint64(b[offTrace:])
	h.Caps = CapsDigest(b[offCaps:])
}

func (h *Header) check(b *[HeaderSize]byte, frame int) error {
	switch {
	case string(b[:4]) != magic:
		return Malformed.Errorf("magic %q, expected %q", b[:4], magic)
	case b[offVersion] != Version:
		return UnknownVersion.Errorf("version %d, this side speaks %d", b[offVersion], Version)
	case !h.Mode.known():
		return UnknownMode.Errorf("mode %d", h.Mode)
	case int64(h.Payload)+HeaderSize+int64(h.Tags()) != int64(frame):
		return Malformed.Errorf("payload of %d bytes in a frame of %d", h.Payload, frame)
	case h.Body > h.Payload:
		return Malformed.Errorf("body of %d bytes in a payload of %d", h.Body, h.Payload)
	case !h.Entity.valid():
		return Malformed.Errorf("entity %q is not a printable, zero-padded name", string(h.Entity[:]))
	case h.Flags&^allFlags != 0:
		return UnknownFlag.Errorf("flags %#x", uint16(h.Flags&^allFlags))
	case h.Need&^allNeeds != 0:
		return UnknownFlag.Errorf("need %#x", uint8(h.Need&^allNeeds))
	}
	return nil
}

// Mode selects how a payload is protected.
type Mode uint8

// Protection modes.
const (
	None      Mode = 0 // unprotected
	Sign      Mode = 1 // reserved, and currently rejected
	Sealed    Mode = 2 // body and bulk are encrypted, each followed by a tag that also covers the header
	Published Mode = 3 // a hint to all subscribers; the session id is the publisher's gid
	Sliced    Mode = 6 // like sealed, but each slice of the bulk has its own tag
)

func (m Mode) known() bool { return m == None || m == Published || m.IsSealed() }

// IsSealed reports whether the payload is encrypted, in one piece or in slices.
func (m Mode) IsSealed() bool { return m == Sealed || m == Sliced }

// TagSize is the length in bytes of an authentication tag. In a sealed message, one tag follows the body and another
// follows the bulk data, if any.
const TagSize = 16

// SliceSize is the length in bytes of every slice but the last in the bulk data of a Sliced message, without its tag.
const SliceSize = 256 << 10

// Tags returns the total size of the frame's authentication tags, in bytes.
func (h *Header) Tags() int {
	switch {
	case !h.Mode.IsSealed():
		return 0
	case h.Payload <= h.Body:
		return TagSize
	case h.Mode == Sliced:
		return (2 + int((h.Payload-h.Body-1)/SliceSize)) * TagSize
	}
	return 2 * TagSize
}

// Parts returns the lengths of the frame's body and bulk data, each including its authentication tags.
func (h *Header) Parts() (body, bulk int) {
	body, bulk = int(h.Body), int(h.Payload-h.Body)
	if h.Mode.IsSealed() {
		body, bulk = body+TagSize, bulk+h.Tags()-TagSize
	}
	return body, bulk
}

// Flags describe the role of a message.
type Flags uint16

// The flags.
const (
	Reply          Flags = 1 << iota // the message is the reply to the request with the same id
	Failed                           // the body is an Error; always set together with Reply
	Origin                           // sent on behalf of another entity, which the body names; unused
	MustUnderstand                   // the receiver must reject the request if its body has an unknown key
	allFlags       = Reply | Failed | Origin | MustUnderstand
)

// Need is the set of permissions that a request requires.
type Need uint8

// The permissions.
const (
	NeedRead  Need = 1 // to read
	NeedWrite Need = 2 // to change
	NeedExec  Need = 4 // to call a method of an object; unused
	NeedAdmin Need = 8 // to change the cluster
	allNeeds       = NeedRead | NeedWrite | NeedExec | NeedAdmin
)

// SessionID identifies a session. The side that receives the hello chooses it at random.
type SessionID [16]byte

// PublisherSession returns the session id that a daemon uses in the hint messages it publishes: the daemon's gid in
// little-endian order, padded with zeros.
func PublisherSession(gid GID) SessionID {
	var id SessionID
	binary.LittleEndian.PutUint64(id[:], uint64(gid))
	return id
}

// IsZero reports whether the id is unset.
func (id SessionID) IsZero() bool { return id == SessionID{} }

// String returns 32 hexadecimal digits.
func (id SessionID) String() string { return fmt.Sprintf("%x", id[:]) }

// GID identifies one incarnation of a daemon or client. It is 64 random bits, is never 0 and is never reused. GIDs have
// no order.
type GID uint64

// String returns 16 hexadecimal digits.
func (g GID) String() string { return fmt.Sprintf("%016x", uint64(g)) }

// CapsDigest is a prefix of the SHA-256 of the sender's ticket, or zero if the sender presented no ticket.
type CapsDigest [16]byte
