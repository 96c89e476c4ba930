package messenger

import (
	"io"
	"math"
	"slices"
	"time"

	"zeph/pkg/wire"
)

// outbox is the part of a session that admits outgoing messages, applies the peer's flow control to them, and encodes
// them for the writer.
//
//	Send ──▶ paused ──credit──▶ writer
//
// Messages wait in the paused queue while the session is connecting or the peer grants no credit.
type outbox struct {
	*sessionBase
	calls  *calls
	writer *writer

	paused      queue
	undelivered undelivered
	credit      credit
	counter     uint64 // counter of the last message
	longest     int    // longest message that the peer accepts, in bytes
	sent        counters
	creditWaits uint64 // number of messages that had to wait in the paused queue
	unasked     int    // upper bound on the queued bytes that are not replies
}

// open records the limits that the peer announced in the handshake. The caller must hold mu.
func (o *outbox) open(t *terms) {
	o.counter = max(1, t.sent) // continue from the handshake's last counter; the hello had counter 1
	o.longest, o.credit.window = t.longest, uint64(t.window)
	o.calls.reserved.overdraft = o.limits.Overdraft
}

// copyBelow is the size in bytes below which bulk data is copied; larger payloads are written in place.
const copyBelow = 8 * kib

// outgoing is a message waiting in the paused queue.
type outgoing struct {
	header   wire.Header
	body     []byte
	bulk     []byte
	sections []*io.SectionReader
	free     func()
	freeLate bool   // see Message.FreeLate
	fill     int    // see Message.Fill
	digest   uint64 // see digestOf

	isRefusable bool // see Message.Refusable
}

func (w *outgoing) size() int {
	return wire.HeaderSize + len(w.body) + len(w.bulk) + sectionBytes(w.sections)
}

func (w *outgoing) isReply() bool { return w.header.Flags&wire.Reply != 0 }

func (w *outgoing) isRequest() bool { return w.header.Request != 0 && !w.isReply() }

// enqueue queues a message. If w.free is still set on return, the message was copied or rejected, and the caller must
// invoke w.free after releasing mu. The caller must hold mu.
func (o *outbox) enqueue(w *outgoing, reserved bool, c *call) error {
	if len(w.sections) > 0 && (o.state == connecting || (o.channel != nil && !(o.sliced && areVerified(w.sections)))) {
		return errSealedSections
	}
	if o.isRepetition(w) {
		return nil
	}
	o.pad(w)
	n := w.size()
	if err := o.checkQueue(n, reserved, w.isReply()); err != nil {
		if err == ErrQueueFull && reserved && !o.dialled {
			o.endLocked(errOverflow)
		}
		return err
	}
	if err := o.checkReplyBudget(w); err != nil {
		return err
	}
	reply := o.reservationFor(c)
	at := o.writer.now()
	sendNow := o.state == open && o.paused.empty() && o.canSend(n, reply)
	if c != nil {
		c.room = reply
		if err := o.calls.register(w, c, at); err != nil {
			return err
		}
	}
	o.unasked = min(o.unasked, o.writer.queued)
	if !w.isReply() {
		o.unasked += n
	}
	o.writer.inFiles += o.bytesInFiles(w)
	o.writer.addQueued(n)
	if sendNow {
		o.encode(w, at)
		return nil
	}
	o.creditWaits++
	o.undelivered.put(w.digest, math.MaxUint64)
	o.paused.push(*w)
	w.free = nil
	return nil
}

// checkQueue returns an error if a message of n bytes cannot be queued. If reserved is true, the message may also use
// the space set aside for replies. The caller must hold mu.
func (o *outbox) checkQueue(n int, reserved, isReply bool) error {
	isClassFull := o.m.queued[o.class].Load()+int64(n) > int64(o.limits.Send)
	limit := o.limits.Outbox
	if isClassFull && isReply && !o.dialled && o.replyBudget() == nil {
		// The peer still gets the space that it was promised, but its replies may not borrow the rest of the outbox.
		// One more is allowed, because the peer can receive a reply before the writer has deducted it. A client
		// of a daemon is exempt, because the ReplyBudget can refuse its replies without disconnecting it.
		limit = min(limit, o.unasked+n)
	}
	if reserved {
		limit += o.limits.Reserve
	}
	switch {
	case o.state == ended:
		return o.endedError()
	case n > o.limits.Message, o.state == open && n > o.longest:
		return ErrTooLarge
	case o.writer.queued > 0 && o.writer.queued+n > limit:
		return ErrQueueFull
	case !reserved && isClassFull:
		return ErrQueueFull
	}
	return nil
}

// sendPaused encodes as many paused messages as the peer's flow-control credit allows. It drops requests whose call has
// already completed, and messages that exceed the peer's size limit. The caller must hold mu.
func (o *outbox) sendPaused() {
	for o.state == open && !o.paused.empty() {
		w := o.paused.front()
		o.writer.addQueued(o.pad(w))
		n, reply, wanted := w.size(), reservation{}, true
		if w.isRequest() {
			reply, wanted = o.calls.reservationOf(w.header.Request)
		}
		if wanted && n <= o.longest && !o.canSend(n, reply) {
			return
		}
		m := o.paused.pop()
		if wanted && n <= o.longest {
			o.encode(&m, o.writer.now())
		} else {
			o.writer.addQueued(-n)
			delete(o.undelivered, m.digest)
			if c, ok := o.calls.take(m.header.Request); ok {
				o.writer.afterUnlock(func() { c.done(nil, ErrTooLarge) })
			}
		}
		if m.free != nil {
			o.writer.afterUnlock(m.free)
		}
	}
}

// encode adds a message to the ready batch. If the batch references the bulk data instead of copying it, encode clears
// w.free, because the batch then becomes responsible for calling that function.
func (o *outbox) encode(w *outgoing, at time.Time) {
	n, h := w.size(), &w.header
	o.counter++
	o.sender.fillHeader(h, o.counter, at, len(w.body), n-wire.HeaderSize-len(w.body))
	if o.sliced && (len(w.bulk) > wire.SliceSize || sectionBytes(w.sections) > 0) {
		h.Mode = wire.Sliced
	}
	o.credit.sent += uint64(n)
	o.sent.add(n)
	o.log(logSent, h, w.body)

	b := o.writer.ready
	b.bytes += n
	b.count++
	head := b.reserve(maxFrameHeader + wire.HeaderSize + len(w.body) + wire.TagSize)
	head = appendFrameHeader(head, 0, n+h.Tags())
	o.writer.encoded += uint64(len(head) + n + h.Tags())
	if w.isRequest() {
		o.calls.markSent(h.Request, o.writer.encoded)
	}
	o.undelivered.put(w.digest, o.writer.encoded)
	b.commit(o.appendFront(head, h, w.body))
	if o.channel != nil {
		o.sealBulk(w)
		return
	}
	switch {
	case len(w.bulk) >= copyBelow:
		b.addReference(w.bulk, w.free)
		w.free = nil
	case len(w.bulk) > 0:
		b.commit(append(b.reserve(len(w.bulk)), w.bulk...))
	}
	for _, section := range w.sections {
		b.addSection(section)
	}
}

// appendFront appends a message's header and body to b, encrypting the body if the session is encrypted. The caller
// must hold mu.
func (o *outbox) appendFront(b []byte, h *wire.Header, body []byte) []byte {
	header := len(b)
	b = append(h.Append(b), body...)
	if o.channel == nil {
		return b
	}
	b = slices.Grow(b, wire.TagSize)
	at := header + wire.HeaderSize
	return b[:at+len(o.channel.Out.SealBody(h.Counter, b[header:at], b[at:]))]
}

// maxSealedAtOnce is the largest bulk size, in bytes, that is encrypted while mu is held. Encrypting that much takes
// about 12 µs.
const maxSealedAtOnce = 64 * kib

// sealBulk encrypts a message's bulk data and adds it to the ready batch. For a large payload, encryption is deferred
// until the flusher goroutine is about to write it, and the batch becomes responsible for calling w.free. The caller
// must hold mu.
func (o *outbox) sealBulk(w *outgoing) {
	b, out, counter := o.writer.ready, o.channel.Out, w.header.Counter
	switch n := len(w.bulk); {
	case w.header.Mode == wire.Sliced:
		b.addSlices(w, out)
		w.free = nil
	case n > maxSealedAtOnce:
		b.addPlain(w.bulk, out.LaterBulk(counter), w.free)
		b.plain[len(b.plain)-1].freeLate = w.freeLate
		w.free = nil
	case n > 0:
		b.commit(out.SealBulk(counter, b.reserve(n+wire.TagSize), w.bulk))
	}
}

// reservationFor returns the space that a call reserves for its reply.
func (o *outbox) reservationFor(c *call) reservation {
	if c == nil {
		return reservation{}
	}
	cost := wire.HeaderSize + min(wire.ReplyAllowance, o.limits.Message) + c.expect
	return reservation{cost: cost, spare: min(c.spare, c.expect)}
}

// pad adds zeros to a message until it reaches its requested size, or the maximum that the peer accepts. It returns the
// number of bytes added. The peer's limit is known only once the session is open, so pad does nothing before that.
func (o *outbox) pad(w *outgoing) int {
	if w.fill == 0 || o.state != open {
		return 0
	}
	n := max(0, min(w.fill, o.longest, o.limits.Message, wire.FullPacket)-w.size())
	w.bulk, w.fill = zeros[:n:n], 0
	return n
}

// creditProgress returns the total flow-control credit that the peer has returned, which the watchdog uses to detect
// stalls. The result is zero unless the peer dialled the session and outgoing messages are waiting for credit.
func (o *outbox) creditProgress() progress {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.dialled && o.state == open && !o.paused.empty() {
		return progress{1, o.credit.done}
	}
	return progress{}
}

// canSend reports whether there is enough credit for an n-byte message, and room for its reply.
func (o *outbox) canSend(n int, reply reservation) bool {
	return o.credit.covers(n) && o.calls.reserved.covers(reply)
}

// sendControl queues one of the messenger's own messages, which are exempt from flow control. The caller must hold mu.
func (o *outbox) sendControl(h wire.Header, body []byte) {
	o.counter++
	o.sender.fillHeader(&h, o.counter, o.writer.now(), len(body), 0)
	o.log(logSent, &h, body)
	n := wire.HeaderSize + len(body) + h.Tags()
	o.writer.queueUrgent(o.appendFront(appendFrameHeader(make([]byte, 0, maxFrameHeader+n), 0, n), &h, body))
}

// drop drops all messages that are not already being written, and returns their free functions. The caller must hold
// mu.
func (o *outbox) drop() (frees []func()) {
	for !o.paused.empty() {
		if w := o.paused.pop(); w.free != nil {
			frees = append(frees, w.free)
		}
	}
	return append(frees, o.writer.drop())
}
