package wire

import "time"

// Limits for watch and notify.
const (
	MaxNotifyPayload = 64 << 10 // payload of a notify, in bytes
	MaxNotifyReply   = 4 << 10  // a watcher's reply to a notify, in bytes
	MaxWatchers      = 100      // watchers of one object
	MaxOSDWatchers   = 10_000   // watchers on one OSD
)

// WatchLease is how long a watch stays valid without renewal. It is not configurable, because a new primary must know
// how long the leases granted by its predecessors last.
const WatchLease = 5 * time.Second

// Watch registers or renews a watch on an object. The primary replies as soon as it has a notify or a changed version
// to report, and otherwise within a second. The bulk data is the watcher's reply to the notify identified by Ack.
type Watch struct {
	Target
	Timeout Millis    `cbor:"5,keyasint,omitzero"` // how long the request may wait; 0: the OSD's default
	Cookie  uint64    `cbor:"6,keyasint"`          // distinguishes the watches of one gid
	Version PGVersion `cbor:"7,keyasint,omitzero"` // the version that the watcher saw last; zero: no object
	// The watcher holds no lease and has not seen any version, so the reply must include the current version.
	Start bool  `cbor:"8,keyasint,omitzero"`
	Ack   Asker `cbor:"9,keyasint,omitzero"`  // the notify that the watcher acknowledges; zero: none
	Close bool  `cbor:"10,keyasint,omitzero"` // removes the watch instead of renewing it
}

// WatchReply grants a lease on a watch, measured from when the request was sent. Every reply repeats a pending notify
// until the watcher acknowledges it. The bulk data is the notify's payload.
type WatchReply struct {
	Version PGVersion `cbor:"1,keyasint,omitzero"` // the object's version; zero: it does not exist
	Notify  Asker     `cbor:"2,keyasint,omitzero"` // identifies the notify; zero: there is none
	From    string    `cbor:"3,keyasint,omitzero"` // name of the notifier, such as client.admin
	Floor   uint64    `cbor:"4,keyasint,omitzero"` // copied from Notify.Floor
	Left    Millis    `cbor:"5,keyasint,omitzero"` // time until the notify times out
}

// Notify sends its bulk data to all watchers of an object. A resend has the same request id.
type Notify struct {
	Target
	Timeout Millis `cbor:"5,keyasint,omitzero"` // how long to wait for the watchers; 0: the OSD's default
	// All of the sender's notifies with a lower request id have completed, so watchers need not remember them.
	Floor uint64 `cbor:"6,keyasint,omitzero"`
}

// NotifyReply is the result of a Notify.
type NotifyReply struct {
	Watchers []Watcher `cbor:"1,keyasint,omitempty"`
	Waits    string    `cbor:"2,keyasint,omitzero"` // what the notify was waiting for when it timed out; empty: success
}

// Watchers lists the watchers of an object.
type Watchers struct {
	Target
	Timeout Millis `cbor:"5,keyasint,omitzero"` // how long the request may wait; 0: the OSD's default
}

// WatchersReply is the result of a Watchers request.
type WatchersReply struct {
	Watchers []Watcher `cbor:"1,keyasint,omitempty"`
}

// Watcher identifies a watch. A watcher listed in a NotifyReply has acknowledged the notify unless Lapsed or Late is
// set.
type Watcher struct {
	Client string `cbor:"1,keyasint"` // name of the client, such as client.admin
	GID    GID    `cbor:"2,keyasint"`
	Cookie uint64 `cbor:"3,keyasint"`
	Reply  []byte `cbor:"4,keyasint,omitempty"` // sent with the acknowledgement
	Lapsed bool   `cbor:"5,keyasint,omitzero"`  // the watch expired before it acknowledged the notify
	Late   bool   `cbor:"6,keyasint,omitzero"`  // the notify timed out before the watcher acknowledged it
}

// WatchTarget returns the object of a Watch, Notify or Watchers request, or nil for any other body.
func WatchTarget(body any) *Target {
	switch b := body.(type) {
	case *Watch:
		return &b.Target
	case *Notify:
		return &b.Target
	case *Watchers:
		return &b.Target
	}
	return nil
}

// CheckNotifyPayload returns an error if a payload of n bytes is too large for a notify.
func CheckNotifyPayload(n int) *Error {
	if n > MaxNotifyPayload {
		return TooLarge.Errorf("the payload has %d bytes, and the limit is %d; store larger data in an object",
			n, MaxNotifyPayload)
	}
	return nil
}

// CheckNotifyReply returns an error if a watcher's reply of n bytes is too large.
func CheckNotifyReply(n int) *Error {
	if n > MaxNotifyReply {
		return TooLarge.Errorf("the reply to a notify has %d bytes, and the limit is %d", n, MaxNotifyReply)
	}
	return nil
}
