package messenger

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/net/buffers"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Message is a message to send, or one that was received.
//
// To send a message, set Type, any other relevant header fields, Body (CBOR, made by wire.AppendBody) and Bulk. The
// messenger fills in the rest of the header. Body and Bulk must not change until Free is called. Free is called exactly
// once, whether or not the message was sent. The Message struct itself may be reused immediately.
//
// A received message belongs to the handler until Release. After that, the buffers behind Body and Bulk are reused for
// other messages.
type Message struct {
	wire.Header
	Body []byte // one CBOR map
	Bulk []byte // raw bytes after the body; large payloads are not copied

	// Sections are file ranges that are sent after Bulk; the peer receives them as further bulk data. They are allowed
	// only in replies. If the session is encrypted, it must be Sliced, and each file must be a VerifiedReader. The files
	// are read only when the message is written to the connection, and any bytes that cannot be read or verified at
	// that point are sent as zeros.
	Sections []*io.SectionReader

	// Expect is the maximum size, in bytes, of the reply's bulk data. It applies only to requests.
	Expect int
	// Spare is the part of Expect that replies rarely fill, such as the room for a full page of a listing.
	Spare int

	// Fill pads a message without Bulk to this many bytes, using zeros. The size is capped at wire.FullPacket and at
	// the peer's message size limit. 0 means no padding.
	Fill int

	// Patience caps the total wait for a reply when the peer keeps extending the timeout by reporting that the request
	// is still in progress. It applies only to requests that have a timeout.
	Patience time.Duration

	// Elastic keeps a sender from repeating what a slow link is still carrying. A request's timeout and Patience do not
	// run while it, or possibly its reply, is queued or in transit on a connection that is making progress. A large
	// one-way message is dropped while one with the same type, body and length is, so its body must identify its Bulk.
	// So is a small one, while the session is being opened.
	Elastic bool

	// Turn batches the messages that a goroutine sends consecutively. The message is written no later than the next
	// call to Turn.Write. If Turn is nil, the message is written immediately.
	Turn *Turn

	// Refusable lets the messenger reply with wire.Busy instead, if Config.Replies has no room. It is for the reply to a
	// request that has had no effect.
	Refusable bool

	Reserved bool   // the message may use the part of the queue that is reserved for replies
	Free     func() // optional; called when Body and Bulk are no longer needed
	FreeLate bool   // also delay Free until an encrypted copy of a large Bulk has been written

	session   *Session
	counted   int // bytes charged to flow control and the memory budget; refunded by Release
	budget    *budget
	chargedTo *budget // the part of the budget that holds the charged bytes
	charged   int     // further bytes charged to the budget; see Charge
	overdraws bool    // those bytes exceed the budget
	own       []byte  // buffer for a small message; reused along with the Message struct
	mem       *slab   // buffer for a larger message
	long      []byte  // buffer for a large payload, from package buffers
	refs      atomic.Int32
	answered  atomic.Bool
}

var messages = sync.Pool{New: func() any { return new(Message) }}

// size returns the length of the message in bytes, including the message header but not the ZMTP frame header.
func (m *Message) size() int {
	return wire.HeaderSize + len(m.Body) + len(m.Bulk) + sectionBytes(m.Sections)
}

func (m *Message) free() {
	if m.Free != nil {
		m.Free()
	}
}

// Session returns the session on which the message arrived. Reports and hints (best-effort messages) arrive outside any
// session: for a report, Session returns the sender's control session, and for a hint it returns nil.
func (m *Message) Session() *Session { return m.session }

// From returns the sender's identity, as stated in the header.
func (m *Message) From() Peer { return Peer{Entity: m.Entity, GID: m.GID} }

// Parse decodes the message's body into the struct that body points to. Its errors are of type *wire.Error, and can be
// sent as the reply.
func (m *Message) Parse(body any) error {
	return wire.ParseBody(m.Body, body, m.Flags&wire.MustUnderstand != 0)
}

// Retain adds a reference to the message. Each reference must be dropped with Release.
func (m *Message) Retain() *Message {
	m.refs.Add(1)
	return m
}

// Release drops a reference to the message. The last call frees the message's memory for reuse and returns its
// flow-control credit to the sender.
func (m *Message) Release() {
	switch n := m.refs.Add(-1); {
	case n > 0:
		return
	case n < 0:
		panic("messenger: message released more often than retained")
	}
	s, counted, poison := m.session, m.counted, false
	if s != nil && m.isRequest() && !m.answered.Load() {
		s.in.unanswered.Add(-1)
	}
	if m.budget != nil {
		m.refund()
	}
	if s != nil {
		poison = s.m.cfg.Poison
	}
	if m.mem != nil {
		m.mem.put(poison)
	} else if poison {
		overwrite(m.own)
	}
	if poison {
		overwrite(m.long)
	}
	buffers.Put(m.long)
	m.reset()
	messages.Put(m)
	if s != nil {
		s.in.returnCredit(counted)
	}
}

// TakeBulk returns the message's bulk data and transfers ownership of the buffer to the caller, who may pass it to
// buffers.Put when done with it. TakeBulk sets m.Bulk to nil, but the message still counts against its sender's
// flow-control credit until Release. The caller must hold the only reference to the message.
func (m *Message) TakeBulk() []byte {
	bulk := m.long
	if bulk == nil && m.Bulk != nil { // the bulk data has no buffer of its own to hand over, so copy it
		bulk = append(buffers.Get(len(m.Bulk))[:0], m.Bulk...)
	}
	m.Bulk, m.long = nil, nil
	return bulk
}

// memory returns a buffer of at least n bytes for the message's header and body. The buffer also holds the bulk data,
// unless that is a large payload.
func (m *Message) memory(n int) []byte {
	if n > smallMessage {
		m.mem = getSlab(n)
		return m.mem.b
	}
	if m.own == nil {
		m.own = make([]byte, smallMessage)
	}
	return m.own
}

// smallMessage is the size limit in bytes for messages that use the Message struct's own buffer.
const smallMessage = 512

// isRequest reports whether the sender is waiting for a reply.
func (m *Message) isRequest() bool { return m.Request != 0 && m.Flags&wire.Reply == 0 }

func (m *Message) reset() {
	m.Header, m.Body, m.Bulk, m.Sections = wire.Header{}, nil, nil, nil
	m.Expect, m.Spare, m.Fill, m.Patience, m.Reserved, m.Free = 0, 0, 0, 0, false, nil
	m.Elastic, m.FreeLate, m.Refusable = false, false, false
	m.session, m.counted, m.budget, m.mem, m.long = nil, 0, nil, nil, nil
	if m.answered.Load() {
		m.answered.Store(false)
	}
}

// Reply responds to a request. It may be called once, before Release, from any goroutine. It never blocks. The reply
// inherits the request's type and id.
func (m *Message) Reply(r *Message) error {
	if err := m.claimAnswer(); err != nil {
		r.free()
		return err
	}
	r.Type, r.Request, r.Trace = m.Type, m.Request, m.Trace
	r.Flags = r.Flags&wire.Failed | wire.Reply
	err := m.session.send(r, nil)
	switch {
	case err == ErrTooLarge && r.Flags&wire.Failed == 0:
		m.replyInstead(r, wire.TooLarge.Errorf("the reply has %d bytes", r.size()))
	case err == errNoRoom:
		m.replyInstead(r, err)
	}
	return err
}

// replyInstead sends an error in place of the reply r, which could not be queued.
func (m *Message) replyInstead(r *Message, err error) {
	h := wire.Header{Type: m.Type, Request: m.Request, Flags: wire.Reply | wire.Failed}
	m.session.send(&Message{Header: h, Body: errorBody(err), Turn: r.Turn}, nil)
}

// Fail responds to a request with an error. An error that is neither a *wire.Error nor a wire.Code is sent as an
// internal error with the same text.
func (m *Message) Fail(err error) error {
	return m.Reply(&Message{Header: wire.Header{Flags: wire.Failed}, Body: errorBody(err)})
}

func (m *Message) claimAnswer() error {
	switch {
	case m.session == nil || !m.isRequest():
		return ErrOneWay
	case m.answered.Swap(true):
		return ErrAnswered
	}
	m.session.in.unanswered.Add(-1)
	return nil
}

func errorBody(err error) []byte {
	var e *wire.Error
	var code wire.Code
	switch {
	case errors.As(err, &e):
	case errors.As(err, &code):
		e = &wire.Error{Code: code}
	default:
		e = wire.Internal.Errorf("%v", err)
	}
	return wire.AppendBody(nil, e)
}

// Refusal is the error that a peer replied with. It wraps a *wire.Error.
type Refusal struct {
	Why   *wire.Error
	Epoch osdmap.Epoch // epoch of the peer's osdmap, so that the caller can tell whether its own map is stale
}

func (r *Refusal) Error() string { return r.Why.Error() }

// Unwrap returns the *wire.Error.
func (r *Refusal) Unwrap() error { return r.Why }

// Err returns a *Refusal if the message is an error reply, and nil otherwise.
func (m *Message) Err() error {
	if m.Flags&wire.Failed == 0 {
		return nil
	}
	var e wire.Error
	if err := wire.ParseBody(m.Body, &e, false); err != nil {
		return err
	}
	return &Refusal{&e, m.Epoch}
}
