package messenger

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Config describes a messenger: its identity, the endpoints that it listens on, and the functions that receive messages
// and events.
type Config struct {
	Entity wire.Entity
	GID    wire.GID    // identifies this incarnation; never 0
	FSID   osdmap.UUID // the cluster's id; if zero (not known yet), daemons of any cluster are accepted
	// Copy is the id that the daemons of a cloned cluster use among themselves instead of FSID. It is zero if the
	// cluster is not a clone.
	Copy      osdmap.UUID
	Transport Transport

	// Listen maps endpoint names to addresses such as "tcp://127.0.0.1:7100". An endpoint name is the name of a traffic
	// class, or one of the constants Hints and Reports. Clients leave it empty.
	Listen map[string]string

	// Handler receives each message that arrives, and must release it. It runs on the goroutine that reads the session,
	// so it must not block. If it is nil, all requests are rejected.
	Handler func(*Message)

	// OnReport is like Handler, but receives the messages that arrive at the Reports endpoint. If it is nil, Handler
	// receives them.
	OnReport func(*Message)

	// OnPeer receives an event when a session opens or closes. It runs on the goroutine that delivers the session's
	// messages, so events are ordered with respect to messages. It must not block. If it is nil, events are dropped.
	OnPeer func(PeerEvent)

	// OnBacklog is called repeatedly while a session's messages wait for a slow link that is making progress, and when
	// the peer calls Session.ReportDelayed. It may run on any goroutine, must not block, and may be nil.
	OnBacklog func(*Session)

	// AfterBurst lets the receiver process messages as a batch. It runs on the reading goroutine of a data-class
	// session, after that goroutine has delivered messages or replies and before it reads or waits again. idle is true
	// if no more input is expected right now. AfterBurst must not block, and may be nil.
	AfterBurst func(idle bool)

	// Lazy makes a link reconnect only when it has a message to send. Otherwise a link reconnects as soon as its
	// session closes.
	Lazy bool

	// Auth authenticates this process to its peers, and decides which peers must authenticate. If it is nil, neither
	// side authenticates.
	Auth *Party

	Limits Limits
	// Budget bounds the received bytes and can be shared with other messengers. If it is nil, the messenger creates a
	// private budget from Limits.
	Budget *Budget
	// Replies bounds the bytes that are queued for clients, and can be shared too. If it is nil, only Limits apply.
	Replies  *ReplyBudget
	Software string // name and version, sent to peers in the hello
	// WireLog receives each message as a JSON line. If it is nil, the file named by ZEPH_WIRE_LOG is used, if that
	// variable is set.
	WireLog io.Writer
	// Tap lets clients inspect messages, and may be shared between messengers. If it is nil, the messenger uses a tap
	// that has no readers.
	Tap    *Tap
	Log    *slog.Logger // nil disables logging
	Poison bool         // overwrite released memory, so that tests detect use after release
}

// Names of the endpoints that do not belong to a traffic class.
const (
	Hints   = "hints"   // PUB: a daemon publishes notifications here
	Reports = "reports" // PULL: a daemon collects best-effort one-way messages here
)

// Limits bound how much memory peers and a slow network can consume, and how long the messenger waits for them. Zero
// fields take their defaults.
type Limits struct {
	// Hello is the timeout for each step of opening a session. For inbound connections the timeout is 5 times as long,
	// provided that fewer than Limits.Strangers connections are waiting to complete their hello. An OSD waits just as
	// long for a welcome. The default is 2 s.
	Hello time.Duration
	// Stall is the stall timeout. A peer that has data pending is disconnected unless it transfers 4 KiB within this
	// time. The default is 5 s.
	Stall     time.Duration
	Linger    time.Duration // how long Close keeps sending queued messages; default 200 ms
	RedialMin time.Duration // minimum delay before a link redials; default 20 ms
	// RedialMax is the maximum delay before a link redials. Delays are random, with an upper bound that doubles on each
	// attempt until it reaches this value. The default is 500 ms.
	RedialMax time.Duration
	// Strangers is the maximum number of connections per endpoint whose peers have not sent a hello yet. At the limit,
	// a new connection either replaces an old one or waits. The default is 2048.
	Strangers int
	// Clients is the maximum number of sessions with clients. At the limit, a new session replaces one that is idle, or
	// is rejected as busy. The default is no limit.
	Clients int
	// Subscribers is the maximum number of hint subscribers. At the limit, a new subscriber replaces the oldest. The
	// default is 16384.
	Subscribers int
	// HintBytes limits each subscriber's queue. When the queue is full, the oldest hint is dropped. The default is
	// 1 MiB.
	HintBytes int
	// ReportBytes limits the report queue for each peer. When the queue is full, the oldest report is dropped. The
	// default is 1 MiB.
	ReportBytes int

	Class [wire.NumClasses]ClassLimits
}

// ClassLimits bound one class of traffic, in bytes.
type ClassLimits struct {
	Message int // maximum message size, including the header
	Outbox  int // maximum bytes queued for one session; beyond that, Send returns ErrQueueFull
	Reserve int // additional queue space for replies and for messages with Reserved set
	Window  int // flow control window: maximum bytes per session received but not yet released
	Receive int // maximum bytes held for all client sessions, and separately for all daemon sessions
	Send    int // maximum bytes queued across all sessions

	// Overdraft is how far a session's reservations for replies may exceed the peer's Reserve, for small calls and for
	// Message.Spare. The peer's Outbox must cover it. The default is 0.
	Overdraft int
}

const (
	kib = 1 << 10
	mib = 1 << 20
)

// DefaultLimits returns the limits that apply when Limits is zero.
func DefaultLimits() Limits {
	data := ClassLimits{
		Message: wire.MaxDataFrame, Outbox: 96 * mib, Reserve: 96 * mib, Window: 64 * mib, Receive: 256 * mib, Send: 512 * mib,
	}
	return Limits{
		Hello: wire.HelloTimeout, Stall: wire.StallTimeout, Linger: 200 * time.Millisecond,
		RedialMin: 20 * time.Millisecond, RedialMax: 500 * time.Millisecond,
		Strangers: 2048, Subscribers: 16 << 10, HintBytes: mib, ReportBytes: mib,
		Class: [wire.NumClasses]ClassLimits{
			wire.Control:   {Message: wire.MaxControlFrame, Outbox: 16 * mib, Reserve: 16 * mib, Window: 8 * mib, Receive: 64 * mib, Send: 128 * mib},
			wire.Data:      data,
			wire.Bulk:      data,
			wire.Heartbeat: {Message: wire.MaxHeartbeatFrame, Outbox: 64 * kib, Reserve: 64 * kib, Window: 64 * kib, Receive: 4 * mib, Send: 8 * mib},
		},
	}
}

// withDefaults returns the limits with each zero field replaced by its default.
func (l Limits) withDefaults() Limits {
	d := DefaultLimits()
	l.Hello = cmp.Or(l.Hello, d.Hello)
	l.Stall = cmp.Or(l.Stall, d.Stall)
	l.Linger = cmp.Or(l.Linger, d.Linger)
	l.RedialMin = cmp.Or(l.RedialMin, d.RedialMin)
	l.RedialMax = cmp.Or(l.RedialMax, d.RedialMax)
	l.Strangers = cmp.Or(l.Strangers, d.Strangers)
	l.Subscribers = cmp.Or(l.Subscribers, d.Subscribers)
	l.HintBytes = cmp.Or(l.HintBytes, d.HintBytes)
	l.ReportBytes = cmp.Or(l.ReportBytes, d.ReportBytes)
	for i := range l.Class {
		c, d := &l.Class[i], d.Class[i]
		c.Message = cmp.Or(c.Message, d.Message)
		c.Outbox = cmp.Or(c.Outbox, d.Outbox)
		c.Reserve = cmp.Or(c.Reserve, d.Reserve)
		c.Window = cmp.Or(c.Window, d.Window)
		c.Receive = cmp.Or(c.Receive, d.Receive)
		c.Send = cmp.Or(c.Send, d.Send)
	}
	return l
}

// Validate returns an error listing every problem with the configuration.
func (c *Config) Validate() error {
	var errs []error
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if c.Entity.Kind() == 0 {
		wrong("entity %q: expected TYPE.ID, such as osd.3", c.Entity)
	}
	if c.GID == 0 {
		wrong("the gid must not be 0")
	}
	if c.Transport == nil {
		wrong("no transport is set")
	}
	if err := c.Auth.validate(c.Entity, c.GID); err != nil {
		errs = append(errs, err)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Listen)) {
		if _, ok := endpointPattern(name); !ok {
			wrong("unknown endpoint %q: expected the name of a class, %s or %s", name, Hints, Reports)
		}
	}
	l := c.Limits.withDefaults()
	for class, limits := range l.Class {
		for _, n := range []int{limits.Message, limits.Outbox, limits.Reserve, limits.Window, limits.Receive, limits.Send} {
			if n < 2*wire.HeaderSize {
				wrong("limits of class %v: %d bytes is too small for a message, expected at least %d", wire.Class(class), n, 2*wire.HeaderSize)
			}
		}
		if limits.Overdraft < 0 {
			wrong("limits of class %v: the overdraft must not be negative", wire.Class(class))
		}
	}
	if min(l.Hello, l.Stall, l.Linger, l.RedialMin, l.RedialMax) < 0 || min(l.Strangers, l.Clients, l.Subscribers, l.HintBytes, l.ReportBytes) < 0 {
		wrong("limits must not be negative")
	}
	return errors.Join(errs...)
}

// endpointPattern returns the socket pattern that the named endpoint listens with. The second result is false if the
// name is unknown.
func endpointPattern(name string) (Pattern, bool) {
	if _, ok := endpointClass(name); ok {
		return Router, true
	}
	switch name {
	case Hints:
		return Pub, true
	case Reports:
		return Pull, true
	}
	return 0, false
}

func endpointClass(name string) (wire.Class, bool) {
	for c := range wire.NumClasses {
		if c.String() == name {
			return c, true
		}
	}
	return 0, false
}
