package core

import (
	"fmt"
	"time"

	"zeph/pkg/osdmap"
)

// Core is the logic of one daemon or client. Step handles one event and returns the effects to execute, in order. The
// caller may use the slice until the next Step.
type Core interface {
	Step(now Time, ev Event) []Effect
}

// Event is an input to a core. This package defines the common kinds; each core adds its own.
type Event any

// Effect is an action that a core asks its world (the runtime that hosts it) to execute.
type Effect any

// Time is the time at which an event reaches a core.
type Time struct {
	Mono time.Duration    // monotonic time since an origin chosen by the runtime; advances during suspend
	Wall osdmap.UnixMilli // wall clock; for display and timestamps only, because it may jump
}

// After reports whether t is at or after the given monotonic time.
func (t Time) After(at time.Duration) bool { return t.Mono >= at }

// Next returns the time at which periodic work with the given interval is next due. The result is a multiple of the
// interval, between half an interval and one and a half intervals from now. Rounding to a multiple aligns the periodic
// work of all daemons on a machine, so that idle processes wake up less often.
func (t Time) Next(every time.Duration) time.Duration { return (t.Mono + every*3/2) / every * every }

// Token identifies a call, transaction, read or proposal that is in flight. The event that completes it carries the
// same token. A core uses each token once.
type Token struct {
	PG osdmap.PGID // the PG that issued the token; zero for the core itself
	N  uint64
}

// String formats the token for traces.
func (t Token) String() string {
	if t.PG == (osdmap.PGID{}) {
		return fmt.Sprint(t.N)
	}
	return fmt.Sprintf("%v/%d", t.PG, t.N)
}

// Continue is an effect that is delivered back to the core as an event, after the events that are already queued. Cores
// use it to split long-running work into short steps.
type Continue struct {
	Token Token
}

// SetTimer requests a Fired event with the same key, no earlier than At. It does not cancel other timers: several
// timers may share a key, and the core ignores the ones that it no longer needs.
type SetTimer struct {
	Key any           // comparable; printed in traces
	At  time.Duration // monotonic
}

// Fired reports that a timer has expired. It may be delivered long after the expiry.
type Fired struct {
	Key any
}

// Log is a line of the daemon's log: a constant message, followed by alternating keys and values.
type Log struct {
	Level   Level
	Message string
	Args    []any
}

// Level is the severity of a log line. The values are the same as in log/slog.
type Level int

// Log levels.
const (
	Debug Level = -4 // per-message detail
	Info  Level = 0  // state changes
	Warn  Level = 4  // faults that the daemon has handled
	Error Level = 8  // faults that need an operator
)

// Exit terminates the daemon. A nil Err means success.
type Exit struct {
	Err error
}
