// Package objecter is the core of a client. It keeps the osdmap, finds the OSD that serves an object, sends operations to it,
// and sends them again where that is safe. (Ceph's client has a part with the same name.)
//
//	events from the caller                        effects for the caller
//	Write, Read         on one object             Done      the result; each operation gets exactly one
//	Traced              a Write or Read whose time is measured
//	List                objects of one PG         Waiting   what an operation waits for
//	MonCommand          to the monitors           NewMap    there is a newer osdmap
//	OSDCommand          to an OSD or a PG's primary
//	LookUp, GetMap      a pool, the osdmap
//	Cancel              give up an operation
//
// An operation passes through these states. A new map can move it from any state to any other:
//
//	          no budget           budget
//	event ──▶ queued ───────────▶ sent ──── answer ────────────▶ Done
//	  │                           ▲  │
//	  └─▶ waiting ── new map ─────┘  └─ retry, reset, 5 s of silence, new interval ──▶ sent again
//	      (paused, full, down, no map)
//
// # Guarantees
//
// A write is executed at most once. Every send of it has the same request id. If an earlier send may have been executed, the
// next one is marked as a resend (protocol 9.3). The floor is chosen at the first send. It is chosen again if all sends so far
// were answered with "nothing happened".
//
// Done claims no more than is known:
//
//	Err is nil         the write is durable on all copies that count
//	Err is ErrUnknown  it may have happened, or may still happen
//	any other error    it has not happened, and will not
//
// Only a refusal of the last send ends an operation. An earlier send may have reached a primary that has been replaced, while
// the last one was executed.
//
// Operations that are under way at the same time have no order, not even on one object. If the order matters, wait for Done
// before the next operation, or put the steps into one Write.
//
// # Limits
//
// The number and the bytes of operations that were sent and not answered are limited. Further ones wait in a queue. If that is
// full, an operation ends at once with core.ErrQueueFull. Operations that wait for the cluster need no budget, but count for
// the length of the queue.
//
// # Files
//
//	objecter.go, event.go  the core, its events and effects
//	op.go                  an operation, from its begin to its end
//	route.go               where an operation has to be sent, by the map
//	send.go, answer.go     sends, answers, and what follows from them
//	limit.go               texts for steps that are too large
//	budget.go, timer.go    limits of what is under way; one timer for everything
//	maps.go, monmap.go     which daemon to ask for the osdmap (see package mapsync); the list of monitors
//	cutoff.go              OSDs that only this client cannot reach
package objecter
