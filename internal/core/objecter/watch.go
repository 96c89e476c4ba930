package objecter

import (
	"errors"
	"fmt"
	stdmaps "maps" // this package has a type named maps
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// Watch waits for the next events of a watch, and renews its lease (protocol 24). Done.Body is a []WatchEvent, which is
// empty if the lease was renewed without any events. The caller handles the events and then sends the next Watch. An
// error ends the watch.
type Watch struct {
	Token   core.Token
	Object  Object
	State   *WatchState   // the caller must not use it until the operation is done
	Close   bool          // remove the watch instead of renewing it
	Timeout time.Duration // ignored for a renewal, which waits until the lease expires
}

// Notify sends a payload to the watchers of an object. Done.Body is a *wire.NotifyReply, which is set even if the
// notify timed out while waiting for the watchers.
type Notify struct {
	Token   core.Token
	Object  Object
	Payload []byte // the caller must not modify it afterwards
	Timeout time.Duration
}

// ListWatchers lists the watchers of an object. Done.Body is a *wire.WatchersReply.
type ListWatchers struct {
	Token   core.Token
	Object  Object
	Timeout time.Duration
}

// WatchEventKind is the kind of a WatchEvent.
type WatchEventKind uint8

// The kinds of events.
const (
	WatchStarted  WatchEventKind = iota + 1 // the watch is in effect, for the first time or after a lapse
	WatchNotified                           // a notify has arrived, which the caller must pass to WatchState.Acknowledge
	WatchChanged                            // the object has a different version
	WatchLapsed                             // the lease has expired, so events may be missed until the next WatchStarted
)

// String returns the kind's name.
func (k WatchEventKind) String() string {
	return [...]string{"none", "started", "notified", "changed", "lapsed"}[k]
}

// WatchEvent is a notify, a change to the watched object, or a change in the state of the watch.
type WatchEvent struct {
	Kind    WatchEventKind
	Version wire.PGVersion // newest known version of the object; zero if it does not exist
	Notify  wire.Asker     // identifies the notify, for WatchNotified
	From    string         // name of the notifier
	Payload []byte
}

// WatchState is the state that a watch keeps between operations. The zero value is a watch that has not started.
type WatchState struct {
	cookie  uint64
	started bool          // the watch has been in effect at some time
	until   time.Duration // when the lease expires; 0 before the start and once a lapse has been reported
	version wire.PGVersion

	ack   wire.Asker // the notify that the next request acknowledges
	reply []byte     // the reply to that notify

	notifiers map[wire.GID]*notifier
	prunedAt  time.Duration // when expired notifiers were last dropped
}

// notifier records which of one client's notifies a watch has handled, in order to recognize resends (protocol 24.6).
type notifier struct {
	floor   uint64            // notifies with a lower request id have completed
	replies map[uint64][]byte // replies to the handled notifies at or above floor, by request id
	until   time.Duration     // when this record may be dropped
}

const (
	// watchLease is the lease duration as measured by the client, shortened by 1% in case its clock runs slow.
	watchLease = wire.WatchLease - wire.WatchLease/100

	// rememberNotifier is how long a notifier is remembered after its notify has timed out, in case a resend is delayed.
	rememberNotifier = 10 * time.Minute
)

// Cookie returns the number that distinguishes this watch from the client's other watches.
func (s *WatchState) Cookie() uint64 { return s.cookie }

// IsValid reports whether the watch's lease is in effect at the given time.
func (s *WatchState) IsValid(now core.Time) bool { return !now.After(s.until) }

// Acknowledge records that a notify has been handled. The next Watch operation sends the reply.
func (s *WatchState) Acknowledge(notify wire.Asker, reply []byte) {
	s.ack, s.reply = notify, reply
	s.notifiers[notify.GID].replies[notify.Request] = reply
}

// newWatchOp returns the operation for a Watch, Notify or ListWatchers event, and its timeout.
func newWatchOp(ev core.Event) (*op, time.Duration) {
	on := func(token core.Token, k kind, what string, obj Object) *op {
		return &op{token: token, kind: k, what: what, pool: obj.Pool, obj: obj.placed(), snap: obj.Snap}
	}
	switch ev := ev.(type) {
	case Watch:
		op, s := on(ev.Token, watch, "watch", ev.Object), ev.State
		op.body, op.bulk = &wire.Watch{Version: s.version, Start: s.until == 0, Ack: s.ack, Close: ev.Close}, s.reply
		op.watch = s
		return op, ev.Timeout
	case Notify:
		op := on(ev.Token, notify, "notify", ev.Object)
		op.bulk = ev.Payload
		return op, ev.Timeout
	}
	list := ev.(ListWatchers)
	return on(list.Token, listWatchers, "list watchers", list.Object), list.Timeout
}

// isAboutWatchers reports whether k is a watch, a notify or a listing of watchers. These operations are exempt from the
// in-flight budget: watches and notifies wait for other operations, which they could otherwise block.
func (k kind) isAboutWatchers() bool { return k == watch || k == notify || k == listWatchers }

// beginWatchOp prepares an operation that has just been assigned its id and deadline.
func (o *Objecter) beginWatchOp(op *op) {
	s := op.watch
	switch op.kind {
	case notify:
		o.notifies = append(o.notifies, op.id)
	case watch:
		if s.cookie == 0 {
			s.cookie = op.id
		}
		if body := op.body.(*wire.Watch); !body.Start && !body.Close {
			op.deadline = s.until
		}
	}
}

// watchMessage returns the type and body of an operation's request.
func (o *Objecter) watchMessage(op *op, target wire.Target, timeout wire.Millis) (wire.Type, any) {
	switch op.kind {
	case watch:
		body := *op.body.(*wire.Watch)
		body.Target, body.Timeout, body.Cookie = target, timeout, op.watch.cookie
		return wire.TypeWatch, &body
	case notify:
		// Shorten the OSD's timeout further, so that its reply, which has the watchers' results, arrives before the
		// client's deadline. The OSD notices a timeout only at its next tick.
		timeout -= min(timeout/4, millis(margin))
		return wire.TypeNotify, &wire.Notify{Target: target, Timeout: timeout, Floor: o.notifies[0]}
	}
	return wire.TypeWatchers, &wire.Watchers{Target: target, Timeout: timeout}
}

// finishWatchOp converts the outcome of an operation into the result for the caller.
func (o *Objecter) finishWatchOp(op *op, d Done) Done {
	switch {
	case op.kind == notify:
		o.notifies = slices.DeleteFunc(o.notifies, func(id uint64) bool { return id == op.id })
		if reply, ok := d.Body.(*wire.NotifyReply); ok && reply.Waits != "" {
			d.Err = fmt.Errorf("%w: %w; it waited %s", ErrUnknown, ErrTimeout, reply.Waits)
		}
	case op.kind == watch && !op.body.(*wire.Watch).Close:
		if op.loggedOut && op.watch.started && o.now.After(op.deadline) {
			// report a timeout, which is not fatal, because the monitors may still issue a new ticket
			d.Err = ErrTimeout
		}
		events, err := op.watch.conclude(o.now, op.repliedSend, &d)
		return Done{Body: events, Err: err}
	}
	return d
}

// conclude updates the watch with the outcome of a request that was sent at the given time.
func (s *WatchState) conclude(now core.Time, sent time.Duration, d *Done) ([]WatchEvent, error) {
	reply, ok := d.Body.(*wire.WatchReply)
	switch {
	case d.Err != nil && !(s.started && errors.Is(d.Err, ErrTimeout)):
		return nil, d.Err
	case s.until != 0 && now.After(s.until):
		s.until = 0
		return []WatchEvent{{Kind: WatchLapsed, Version: s.version}}, nil
	case !ok || now.After(sent+watchLease):
		return nil, nil
	}
	var events []WatchEvent
	if s.until == 0 {
		events = append(events, WatchEvent{Kind: WatchStarted, Version: reply.Version})
	} else if reply.Version != s.version {
		events = append(events, WatchEvent{Kind: WatchChanged, Version: reply.Version})
	}
	// Count the lease from when the request was sent, because the primary may have replied at any time since then
	// (protocol 24.3).
	s.started, s.until, s.version = true, sent+watchLease, reply.Version
	s.ack, s.reply = wire.Asker{}, nil
	if reply.Notify == (wire.Asker{}) {
		return events, nil
	}
	from := s.noteNotifier(now, reply)
	if earlier, handled := from.replies[reply.Notify.Request]; handled || reply.Notify.Request < from.floor {
		s.ack, s.reply = reply.Notify, earlier
		return events, nil
	}
	return append(events, WatchEvent{
		Kind: WatchNotified, Version: s.version, Notify: reply.Notify, From: reply.From, Payload: d.Bulk,
	}), nil
}

// noteNotifier updates and returns the record of a notify's sender.
func (s *WatchState) noteNotifier(now core.Time, reply *wire.WatchReply) *notifier {
	if s.notifiers == nil {
		s.notifiers = map[wire.GID]*notifier{}
	}
	if now.After(s.prunedAt + time.Minute) {
		s.prunedAt = now.Mono
		stdmaps.DeleteFunc(s.notifiers, func(_ wire.GID, n *notifier) bool { return now.After(n.until) })
	}
	n := s.notifiers[reply.Notify.GID]
	if n == nil {
		n = &notifier{replies: map[uint64][]byte{}}
		s.notifiers[reply.Notify.GID] = n
	}
	n.until = max(n.until, now.Mono+reply.Left.Duration()+rememberNotifier)
	if reply.Floor > n.floor {
		n.floor = reply.Floor
		stdmaps.DeleteFunc(n.replies, func(id uint64, _ []byte) bool { return id < n.floor })
	}
	return n
}
