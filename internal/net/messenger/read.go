package messenger

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"zeph/internal/net/auth"
	"zeph/internal/net/buffers"
	"zeph/pkg/wire"
)

// receiver is the part of a session that reads, checks and delivers incoming messages, and returns flow-control credit
// to the peer (see credit.go). Only the reading goroutine may access it, except for the atomic fields and where noted.
type receiver struct {
	*sessionBase
	writer  *writer
	out     *outbox
	session *Session // handles replies and credit messages

	frameReader
	expected [wire.HeaderSize]byte // expected values of the header fields that never change in a session
	proven   bool                  // the peer is authenticated, so its headers must carry the digest of its ticket
	counter  uint64                // counter of the last message
	// when the peer was last sent a Credit message reporting that receive memory is exhausted
	fullSentAt time.Time
	delivered  bool // a message was delivered since the last uncork
	speed      speed
	arrivals
	published arrivals // copy of arrivals for other goroutines, updated after each burst; guarded by mu

	done        atomic.Uint64 // total bytes released so far, counting only messages that are subject to flow control
	reported    atomic.Uint64 // value of done that was last reported to the peer
	unanswered  atomic.Int32  // requests from the peer that are still awaiting a reply
	arriving    atomic.Uint64 // size of the last frame that had to be waited for
	lateAnswers atomic.Uint64
	dropped     atomic.Uint64
}

// arrivals counts received traffic.
type arrivals struct {
	counters
	counted uint64 // bytes that count against the peer's credit
}

// minDirectRead is the size in bytes above which the rest of a message is read directly into its own buffer.
const minDirectRead = 16 * kib

func tooLong(n uint64, longest int) error {
	return wire.TooLarge.Errorf("frame of %d bytes, at most %d are allowed", n, longest)
}

// readAll reads until the session closes, and returns the cause.
func (in *receiver) readAll() error {
	for {
		in.writer.cork()
		err := in.readBuffered()
		in.uncork(err == nil && !in.filled && in.r == in.w)
		if err == nil {
			err = in.readMore()
		}
		if err != nil {
			return err
		}
	}
}

// uncork is called after a burst of input. It writes the replies that were deferred during the burst, and calls
// Config.AfterBurst.
func (in *receiver) uncork(idle bool) {
	in.mu.Lock()
	in.publishCounters()
	in.writer.unlockAndUncork()
	if in.delivered && in.class == wire.Data && in.m.cfg.AfterBurst != nil {
		in.m.cfg.AfterBurst(idle)
	}
	in.delivered = false
}

// publishCounters makes the current counters visible to other goroutines. The caller must hold mu.
func (in *receiver) publishCounters() { in.published = in.arrivals }

// held returns the number of bytes that were received and not yet released. The caller must hold mu.
func (in *receiver) held() int64 { return max(0, int64(in.published.counted-in.done.Load())) }

// readBuffered handles all complete frames in the read buffer, and finishes reading a large message that has partially
// arrived.
func (in *receiver) readBuffered() error {
	for {
		fr, ok, err := in.peek()
		if err != nil || !ok {
			return err
		}
		have := in.received(fr)
		whole := uint64(len(have)) == fr.length
		switch {
		case fr.command && whole:
			in.skip(fr)
			err = in.handleCommand(have)
		case fr.command:
			return nil
		case fr.length > uint64(in.limits.Message+in.maxTags()):
			err = in.refuseTooLong(fr, have)
		case !whole && (fr.length <= minDirectRead || len(have) < wire.HeaderSize):
			return nil
		default:
			err = in.readMessage(fr, have)
		}
		if err != nil {
			return err
		}
	}
}

// handleCommand replies to a PING and ignores a PONG. Other commands are errors within a session.
func (in *receiver) handleCommand(b []byte) error {
	name, data, err := parseCommand(b)
	if err != nil {
		return err
	}
	switch name {
	case "PING":
		answer, err := pong(data)
		if err != nil {
			return err
		}
		in.mu.Lock()
		in.writer.queueUrgent(answer)
		in.mu.Unlock() // uncork will write the reply
		return nil
	case "PONG":
		return nil
	}
	return fmt.Errorf("unexpected command %q within a session", name)
}

// readMessage reads one message and delivers it. The have argument holds the bytes that are already buffered; the rest
// is read directly into the message.
func (in *receiver) readMessage(fr frame, have []byte) error {
	if fr.length < wire.HeaderSize {
		return in.refuseFrame(wire.Header{}, wire.Malformed.Errorf("frame of %d bytes, a header has %d", fr.length, wire.HeaderSize))
	}
	m := messages.Get().(*Message)
	problem, err := in.checkHeader(&m.Header, have, int(fr.length))
	if err != nil {
		return in.refuseFrame(m.Header, err)
	}
	if err := in.acquireMemory(m, wire.HeaderSize+int(m.Payload)); err != nil {
		return err
	}
	front := in.allocate(m)
	if uint64(len(have)) < fr.length { // flush pending replies before waiting for the rest of this message
		in.uncork(false)
		wake(in.m.watchdog.transfer)
		in.arriving.Store(fr.length)
		began := time.Now()
		err = in.readFrame(fr, m, front)
		in.noteSpeed(fr.length, time.Since(began))
		in.writer.cork()
	} else {
		err = in.readFrame(fr, m, front)
	}
	if err != nil {
		m.Release()
		if errors.Is(err, auth.ErrSeal) {
			return in.refuseFrame(wire.Header{}, wire.BadSession.Errorf("%v", err))
		}
		return err
	}
	in.deliver(m, problem)
	return nil
}

// maxTags returns the allowance for authentication tags: the number of bytes by which a frame may exceed the maximum
// message size.
func (in *receiver) maxTags() int {
	switch {
	case in.channel == nil:
		return 0
	case in.sliced:
		return (2 + in.limits.Message/wire.SliceSize) * wire.TagSize
	}
	return 2 * wire.TagSize
}

// readFrame reads a message into the buffers from allocate, and decrypts it in place. Unless it succeeds, the message's
// contents must not be acted on, because they may have been tampered with in transit.
func (in *receiver) readFrame(fr frame, m *Message, front []byte) (err error) {
	if m.Mode == wire.Sliced {
		err = in.readSlices(fr, m, front)
	} else if err = in.readInto(fr, front, m.long); err == nil && in.channel != nil {
		err = in.unseal(m, front)
	}
	if m.long != nil {
		m.long = m.long[:len(m.Bulk)]
	}
	return err
}

// unseal decrypts a message whose bulk data has a single tag.
func (in *receiver) unseal(m *Message, front []byte) (err error) {
	if err = in.openBody(m, front); err == nil && len(m.Bulk) > 0 {
		m.Bulk, err = in.channel.In.OpenBulk(m.Counter, m.Bulk)
	}
	return err
}

// openBody decrypts a message's body, and so authenticates its header.
func (in *receiver) openBody(m *Message, front []byte) (err error) {
	m.Body, err = in.channel.In.OpenBody(m.Counter, front[:wire.HeaderSize], m.Body)
	return err
}

// checkHeader parses a header and checks that it belongs to the session. A non-nil err means that the session must be
// closed; a non-nil problem means that only this message must be rejected.
func (in *receiver) checkHeader(h *wire.Header, have []byte, n int) (problem, err error) {
	problem = h.Parse(have, n)
	if problem != nil && !errors.Is(problem, wire.UnknownFlag) {
		return nil, problem
	}
	mode := in.sender.mode
	if in.sliced && h.Mode == wire.Sliced {
		mode = wire.Sliced
	}
	if err := in.checkSender(have, mode); err != nil {
		return nil, err
	}
	// The counter must increase. In an encrypted session it must also have no gaps, which would mean that a frame was
	// removed in transit.
	hasGap := in.channel != nil && h.Counter != in.counter+1
	if h.Counter <= in.counter || hasGap {
		return nil, wire.BadSession.Errorf("counter %d after %d", h.Counter, in.counter)
	}
	in.counter = h.Counter
	longest := in.limits.Message
	if h.Type == wire.TypeCredit {
		longest = maxCredit
	}
	if n := wire.HeaderSize + int(h.Payload); n > longest {
		return nil, tooLong(uint64(n), longest)
	}
	return problem, nil
}

// maxCredit is the maximum size in bytes of a credit message, including its header. Credit messages are exempt from
// both flow control and the memory budget.
const maxCredit = 1 * kib

// refuseTooLong rejects a frame that exceeds the class's size limit. The have argument holds the bytes received so far.
func (in *receiver) refuseTooLong(fr frame, have []byte) error {
	h, _ := wire.ParseHeader(have, len(have)) // best effort: only the request id is needed, and it may not have arrived
	return in.refuseFrame(h, tooLong(fr.length, in.limits.Message))
}

// Offsets of the header fields that identify the sender and the session.
const (
	modeAt               = 5
	kindAt               = 13
	sessionAt, sessionTo = 16, 32
	senderAt, senderTo   = 56, 96 // gid and entity
	ticketAt, ticketTo   = 112, 128
)

// expectSender records the sender identity that all later headers from the peer must carry.
func (in *receiver) expectSender(t *terms) {
	h := wire.Header{Kind: t.peer.Entity.Kind(), Session: t.id, GID: t.peer.GID, Entity: t.peer.Entity, Caps: t.ticket}
	h.Append(in.expected[:0])
	in.counter = max(1, t.received) // the hello had counter 1
	in.proven = t.who != nil
}

func (in *receiver) checkSender(b []byte, mode wire.Mode) error {
	switch {
	case b[modeAt] != byte(mode):
		return wire.BadSession.Errorf("mode %d within a session that uses %d", b[modeAt], mode)
	case b[kindAt] != in.expected[kindAt] || !bytes.Equal(b[senderAt:senderTo], in.expected[senderAt:senderTo]):
		return wire.BadSession.Errorf("the header names a different sender than the hello")
	case !bytes.Equal(b[sessionAt:sessionTo], in.expected[sessionAt:sessionTo]):
		return wire.BadSession.Errorf("the header names another session")
	case in.proven && !bytes.Equal(b[ticketAt:ticketTo], in.expected[ticketAt:ticketTo]):
		return wire.BadSession.Errorf("the header names a different ticket than the sender presented")
	}
	return nil
}

// acquireMemory accounts for an arriving message of n bytes, and waits until the budget has space for it.
func (in *receiver) acquireMemory(m *Message, n int) error {
	if m.Type != wire.TypeCredit { // Credit messages are exempt from flow control on both sides
		in.add(n)
		in.counted += uint64(n)
		m.counted = n
	}
	if inFlight := in.counted - in.reported.Load(); inFlight > uint64(in.limits.Window) && inFlight > uint64(n) {
		return in.refuseFrame(m.Header, wire.OverCredit.Errorf("%d bytes in flight, %d were granted", inFlight, in.limits.Window))
	}
	// A reply that a call is waiting for is not charged to the memory budget, because the call has already reserved the
	// memory. A short reply is not charged either: it has already arrived in full, and is dropped immediately if no
	// call is waiting for it.
	if m.Flags&wire.Reply != 0 && (n <= minDirectRead || in.session.isAwaited(m.Request)) {
		return nil
	}
	b := in.m.budget.partFor(in.class, in.peer.Entity.Kind(), m.counted)
	if !b.tryAcquire(m.counted) {
		in.uncork(false)
		defer in.writer.cork()
		if b = in.waitForMemory(b, m.counted); b == nil {
			return in.endedError()
		}
	}
	m.budget = b
	return nil
}

// allocate allocates a message's buffers, with space for its authentication tags. A large payload gets its own
// page-aligned buffer. The returned buffer holds everything else.
func (in *receiver) allocate(m *Message) (front []byte) {
	m.session = in.session
	m.refs.Store(1)
	body, bulk := m.Parts()
	body += wire.HeaderSize
	n := body + bulk
	if bulk >= buffers.Shortest {
		m.long = buffers.Get(bulk)
		n = body
	}
	front = m.memory(n)[:n:n]
	m.Body, m.Bulk = front[wire.HeaderSize:body:body], front[body:]
	if m.long != nil {
		m.Bulk = m.long
	}
	return front
}

// deliver passes a message to the handler, or to the call that it replies to. If problem is not nil, the message is
// rejected for that reason.
func (in *receiver) deliver(m *Message, problem error) {
	in.log(logReceived, &m.Header, m.Body)
	in.delivered = true
	asks := m.Request != 0 && m.Flags&wire.Reply == 0
	if asks {
		in.unanswered.Add(1)
	}
	if problem == nil {
		problem = in.checkMessage(m, asks)
	}
	switch {
	case problem != nil && asks:
		m.Fail(problem)
		m.Release()
	case problem != nil:
		in.dropped.Add(1)
		m.Release()
	case m.Flags&(wire.Reply|wire.Failed) == wire.Reply|wire.Failed && m.Request == 0:
		err := m.Err()
		m.Release()
		in.end(err)
	case m.Flags&wire.Reply != 0:
		in.session.handleAnswer(m)
	case m.Type == wire.TypeCredit:
		in.session.handleCredit(m)
	default:
		in.m.cfg.Handler(m)
	}
}

// checkMessage returns the reason to reject a message, or nil.
func (in *receiver) checkMessage(m *Message, asks bool) error {
	switch {
	case m.Flags&wire.Reply != 0:
		return nil
	case m.Flags&wire.Failed != 0:
		return wire.Malformed.Errorf("error reply without a request")
	case !m.Type.Known():
		return wire.UnknownType.Errorf("%v", m.Type)
	case !m.Type.TravelsBy(in.class):
		return wire.WrongClass.Errorf("%v cannot be sent on class %v", m.Type, in.class)
	case m.Type == wire.TypeHello:
		return wire.BadSession.Errorf("a second hello")
	case m.Type == wire.TypeCredit && !asks:
		return nil
	case in.m.cfg.Handler == nil:
		return wire.NoHandler.Errorf("%v accepts no requests", in.m.cfg.Entity)
	}
	return nil
}

// refuseFrame sends err to the peer as the reason for closing the session, waiting briefly if the peer is not reading.
// It returns err, and the caller closes the session.
func (in *receiver) refuseFrame(h wire.Header, err error) error {
	in.sendReason(h, err)
	in.writer.awaitDrained()
	return err
}

// sendReason sends err to the peer, if that can be written without blocking. Any goroutine may call it.
func (in *receiver) sendReason(h wire.Header, err error) {
	in.mu.Lock()
	if in.channel != nil { // the frame may have been tampered with, so even its request id is untrusted
		h = wire.Header{Type: wire.TypeHello}
	}
	h.Flags = wire.Reply | wire.Failed
	if in.state == open {
		in.out.sendControl(h, errorBody(err))
	}
	in.writer.unlockAndUncork()
}

// heldFrom returns the number of received, unreleased bytes that this session has charged to the memory budget used by
// peers of kind k. Clients and daemons have separate budgets, so the result is 0 if the session does not use that
// budget.
func (in *receiver) heldFrom(k wire.Kind) int {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.state != open || (in.peer.Entity.Kind() == wire.Client) != (k == wire.Client) {
		return 0
	}
	return int(in.held())
}
