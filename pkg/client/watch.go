package client

import (
	"bytes"
	"context"
	"iter"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/pkg/wire"
)

// EventKind is the kind of an Event.
type EventKind = objecter.WatchEventKind

// The kinds of events that Watch yields.
const (
	// Started means that the watch is in effect. It is the first event, and follows each Lapsed once the client has
	// reconnected. On this event, the caller should read or reread any state that it tracks through the watch.
	Started = objecter.WatchStarted
	// Notified delivers the payload of a Notify.
	Notified = objecter.WatchNotified
	// Changed means that the object was written or removed. Several changes may be reported as one.
	Changed = objecter.WatchChanged
	// Lapsed means that the watch was not renewed in time. Notifies and changes until the next Started may be missed.
	Lapsed = objecter.WatchLapsed
)

// Event is a notify, a change to the watched object, or a change in the state of the watch.
type Event struct {
	Kind     EventKind
	Version  Version    // newest version of the object that the watcher knows; zero if the object does not exist
	Cookie   uint64     // identifies the watch within its client
	From     string     // for Notified: name of the notifier, such as client.admin
	NotifyID wire.Asker // for Notified: the notifier's gid and request id
	Payload  []byte     // for Notified

	reply []byte
}

// Reply sets the data that the notifier receives with the acknowledgement. It must be called in the loop iteration that
// received the event. It returns ErrTooLarge if data exceeds 4 KiB, and ErrDenied if the event's kind is not Notified.
func (e *Event) Reply(data []byte) error {
	if e.Kind != Notified {
		return wire.Denied.Errorf("only a notify can be replied to, and this event is %q", e.Kind)
	}
	if err := wire.CheckNotifyReply(len(data)); err != nil {
		return err
	}
	e.reply = bytes.Clone(data)
	return nil
}

// Watcher identifies a watch. In the result of Notify, it also says how the watcher responded.
type Watcher = wire.Watcher

// unwatchTimeout limits how long the client waits to unregister a watch. Giving up is safe, because the watch expires
// anyway.
const unwatchTimeout = time.Second

// Watch yields the events of an object, which need not exist, until the loop exits or an error occurs. If ctx is done,
// its error is yielded last. Once started, the watch survives outages of any length.
//
// Each notify is yielded at most once, and is acknowledged when the loop body finishes. The watch is renewed only
// between iterations, so an iteration that takes more than 3 s may cause a Lapsed event.
func (p Pool) Watch(ctx context.Context, name string) iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		err := checkName(name)
		if err == nil {
			err = p.watch(ctx, name, yield)
		}
		if err != nil {
			yield(nil, p.wrap("watch", name, err))
		}
	}
}

// watch yields events. It returns nil when the caller's loop exits.
func (p Pool) watch(ctx context.Context, name string, yield func(*Event, error) bool) error {
	state := new(objecter.WatchState)
	send := func(ctx context.Context, closing bool) (objecter.Done, error) {
		return p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
			return objecter.Watch{Token: tok, Object: p.object(name), State: state, Close: closing, Timeout: timeout}
		})
	}
	defer func() {
		if state.Cookie() != 0 { // a request was made, so the primary may have registered the watch
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unwatchTimeout)
			defer cancel()
			send(ctx, true)
		}
	}()
	for {
		d, err := send(ctx, false)
		if err != nil {
			return err
		}
		for _, e := range d.Body.([]objecter.WatchEvent) {
			ev := &Event{
				Kind: e.Kind, Version: e.Version, Cookie: state.Cookie(),
				From: e.From, NotifyID: e.Notify, Payload: e.Payload,
			}
			more := yield(ev, nil)
			if e.Kind == Notified {
				state.Acknowledge(e.Notify, ev.reply)
			}
			if !more {
				return nil
			}
		}
	}
}

// Notify sends a payload of up to 64 KiB to the watchers of an object, and waits for their acknowledgements. If it
// returns no error, each watcher has either acknowledged the payload or knows that its watch has lapsed. After a
// timeout, the error wraps ErrUnknown and the result marks the watchers that did not respond in time.
//
// During the first 5 s after the object's PG has peered, Notify delivers the payload but waits out that period before
// returning, because more watchers may still reconnect.
func (p Pool) Notify(ctx context.Context, name string, payload []byte) ([]Watcher, error) {
	if err := checkName(name); err != nil {
		return nil, p.wrap("notify", name, err)
	}
	d, err := p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
		// Copy the payload, because an earlier attempt may still be queued for sending after Notify has returned.
		return objecter.Notify{Token: tok, Object: p.object(name), Payload: bytes.Clone(payload), Timeout: timeout}
	})
	var watchers []Watcher
	if reply, ok := d.Body.(*wire.NotifyReply); ok {
		watchers = reply.Watchers
	}
	if err != nil {
		return watchers, p.wrap("notify", name, err)
	}
	return watchers, nil
}

// Watchers lists the watchers of an object. A client that has crashed stays in the list for about 5 s.
func (p Pool) Watchers(ctx context.Context, name string) ([]Watcher, error) {
	if err := checkName(name); err != nil {
		return nil, p.wrap("list watchers of", name, err)
	}
	d, err := p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
		return objecter.ListWatchers{Token: tok, Object: p.object(name), Timeout: timeout}
	})
	if err != nil {
		return nil, p.wrap("list watchers of", name, err)
	}
	return d.Body.(*wire.WatchersReply).Watchers, nil
}
