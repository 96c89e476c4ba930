// Package core defines the interface of a core, which is the logic of a monitor, an OSD or a client written as a state
// machine. A core receives events in order and returns effects for each one. The environment that runs the core, called
// its world, executes those effects in order.
//
//	           events                                      effects
//	messages   Received, SessionReset, Unreachable         Send, Call, Reply, Fail, Drop, Publish
//	calls      Answered                                    Call
//	store      Durable, ReadDone                           Submit, Read, Hurry, Measure
//	time       Fired                                       SetTimer
//	log        Leading, Applied, Proposed                  Propose, Barrier, ChangeMembers
//	itself     Continue                                    Continue
//	operator   Stop, and events of each core's package     Log, Ready, Rename, Exit
//
// A core has no clock, socket, disk or goroutine. Its random numbers derive from a seed, and it never depends on Go's
// map iteration order, so the same events produce the same effects on every machine.
//
// There are two worlds, or runtimes. Package realtime runs a core with a real clock, ZeroMQ and a disk, and package sim
// runs it from a queue of events in virtual time. Both provide the following guarantees and no others:
//
//   - Messages of one session arrive in order, each at most once. After SessionReset no message of that session
//     arrives. A Send may be lost when its session closes, or when a queue is full.
//   - A Call completes exactly once, with Answered. After ErrDown, ErrQueueFull and ErrTooLarge the request was not
//     sent. After any other error that is not a *wire.Error, the other side may have executed it.
//   - The core must complete each Received request exactly once, with Reply, Fail or Drop.
//   - Transactions become durable in the order in which they were submitted, and their Durable events arrive in that
//     order. A Read sees at least the transactions whose Durable events arrived before the Read was requested.
//   - A timer never fires early, and may fire arbitrarily late. It cannot be cancelled: the core ignores a timer that
//     it no longer needs.
//   - The time given to Step never decreases.
package core
