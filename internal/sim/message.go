package sim

import (
	"errors"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// kind is a message's role within its session.
type kind uint8

const (
	oneWay    kind = iota
	requested      // starts a call
	replied        // completes a call
	failed         // completes a call with a *wire.Error
	ended          // the sender has closed its end of the session; no messages follow
)

var kindNames = [...]string{"send", "call", "reply", "fail", "end"}

// flags returns the flags of a message's header.
func (k kind) flags() wire.Flags {
	switch k {
	case replied:
		return wire.Reply
	case failed:
		return wire.Reply | wire.Failed
	}
	return 0
}

// message is a message in flight.
type message struct {
	kind    kind
	typ     wire.Type
	epoch   osdmap.Epoch
	body    any
	bulk    []byte
	id      uint64
	trace   uint64
	padded  bool // padded to the size of a full packet
	crossed bool // it has had its turn on a slow link
	call    *call
	sent    time.Duration
	arrives time.Duration // arrival time, provided that the link is not blocked by then
}

// call is the sender's record of an outstanding request.
type call struct {
	token      core.Token
	id         uint64
	link       *link
	session    *session // the session that carried the request; nil while waiting for one
	ended      bool     // the caller has received a reply or an error
	hasTimeout bool     // a timeout is pending in the event queue
	began      time.Duration
	patience   time.Duration       // until when a slow peer may extend the timeout
	silence    time.Duration       // the timeout that the caller has set
	heldUntil  time.Duration       // until when progress on a slow link has extended it
	then       func(core.Answered) // if set, receives the reply instead of the core

	executed bool // the caller has received a reply showing that the request was executed
	ignored  bool // no core is waiting for the reply
	typ      wire.Type
	subject  subject // set when the request arrives
	forShard bool    // likewise; the request reads a shard, so its reply is not a primary's

	inProgress bool            // the peer's core has received the request, and has not replied yet
	noCredit   bool            // see linkFaults
	onReply    func(reply any) // see World.onCall; may be nil

	followed prominence // of the request, and so of its reply; see follower
}

// end delivers the call's result to the calling core, unless the call has already completed.
func (c *call) end(a core.Answered) {
	if c.ended {
		return
	}
	c.ended = true
	if c.hasTimeout {
		c.link.from.n.w.queue.dropTimeout()
	}
	a.Token, a.From = c.token, c.link.to
	if c.session != nil {
		a.From = c.session.peer(dialler)
		c.session.forget(c)
	}
	switch proc := c.link.from; {
	case !proc.alive() || c.ignored:
	case c.then != nil:
		c.then(a)
	default:
		if errors.Is(a.Err, wire.LogInAgain) {
			proc.renewTicket(c)
		}
		proc.put(a)
	}
}

// timeout returns the error for a call that has timed out. For a ping in any message class other than heartbeat, it
// distinguishes three cases, as the real messenger does: core.ErrBusy if the ping is queued behind data, core.ErrStill
// if the connection works but the peer is not reading, and core.ErrTimeout if the connection is blocked or closed.
func (c *call) timeout() error {
	if c.typ == wire.TypePing && c.session != nil && c.session.class != wire.Heartbeat && c.session.up[dialler] && !c.session.pipe[dialler].stopped && !c.session.pipe[listener].stopped {
		if c.session.hasMovedData(c.began) {
			return core.ErrBusy
		}
		if !c.session.pipe[dialler].retransmission.looksLost() {
			return core.ErrStill
		}
	}
	return core.ErrTimeout
}

// smallPacket is the size in bytes, including the header, of the largest message that gets through a link that drops
// large packets.
const smallPacket = 1000

// isLarge reports whether a message is too big to get through a link that drops large packets.
func (m *message) isLarge() bool {
	return m.padded || len(m.bulk) > smallPacket || (m.body != nil && m.size() > smallPacket)
}

// size returns the encoded size of a message that has a body, without padding.
func (m *message) size() int {
	return wire.HeaderSize + len(wire.AppendBody(nil, m.body)) + len(m.bulk)
}

// recode encodes and decodes a message's body, as a real messenger does.
func recode(m *message) {
	if m.body == nil {
		return
	}
	body := m.typ.NewBody(m.kind.flags())
	if err := wire.ParseBody(wire.AppendBody(nil, m.body), body, true); err != nil {
		panic(fmt.Sprintf("sim: %v %v: %+v does not survive the wire: %v", m.typ, kindNames[m.kind], m.body, err))
	}
	m.body = body
}
