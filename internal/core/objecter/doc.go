// Package objecter is the core of a client. It tracks the osdmap, finds the OSD that serves an object, sends operations
// to it, and resends them when that is safe. It is named after the corresponding part of Ceph's client.
//
//	events from the caller                        effects for the caller
//	Write, Read         on one object             Done      the result; each operation gets exactly one
//	Traced              a Write or Read whose time is measured
//	List                objects of one PG         Waiting   what an operation waits for
//	MonCommand          to the monitors           NewMap    there is a newer osdmap
//	OSDCommand          to an OSD or a PG's primary
//	LookUp, GetMap      a pool, the osdmap
//	Watch, Notify       events of an object; ListWatchers
//	Cancel              abandon an operation
//
// An operation passes through these states. A new map can move it from any state to any other:
//
//	          no budget           budget
//	event ──▶ queued ───────────▶ sent ──── reply ─────────────▶ Done
//	  │                           ▲  │
//	  └─▶ waiting ── new map ─────┘  └─ retry, reset, 5 s of silence, new interval ──▶ resent
//	      (paused, full, down, no map)
//
// # Where to start
//
// These files take a write through the client. Read them in this order, with docs/internals/tour.md as a guide.
//
//	objecter.go  the Objecter type, which dispatches each event
//	op.go        starts an operation, and gives it a request id
//	route.go     finds its PG and primary in the osdmap
//	send.go      sends it, and sends it again
//	answer.go    decides what a reply means for the caller
//
// # Guarantees
//
// A write is executed at most once. Every attempt carries the same request id, and is marked as a resend if an earlier
// attempt may have been executed (protocol 9.3). Each write also has a floor, which is the lowest version that its
// result can have. The floor is chosen at the first attempt, and chosen again if every attempt so far is known to have
// had no effect.
//
// The error in Done tells the caller exactly what is known about the outcome:
//
//	Err is nil         the write is durable on all acting replicas
//	Err is ErrUnknown  it may have happened, or may still happen
//	any other error    it has not happened, and will not
//
// A rejection, or a success that has changed nothing, completes a write only if it is known to be the reply to the
// latest attempt, because otherwise that attempt may still be executed.
//
// Concurrent operations are unordered, even on the same object. If the order matters, wait for Done before starting the
// next operation, or put the steps in one Write.
//
// # Limits
//
// The number and total size of in-flight operations are limited, and further operations wait in a queue. If the queue
// is full, an operation fails immediately with core.ErrQueueFull. Operations that are blocked by the cluster's state do
// not count toward the in-flight limits, but do count toward the queue length. Those that wait at an OSD, in a PG
// that is not active, do count. The room for listings and attributes is therefore mostly exempt from the size limit.
//
// # Files
//
//	objecter.go, event.go  the core, its events and effects
//	op.go                  the lifecycle of an operation
//	route.go               where the map says to send an operation
//	send.go, answer.go     sending requests and handling replies
//	fence.go               telling a late reply from the reply to a resend
//	shards.go              reads that fetch the shards of an erasure-coded object from their OSDs
//	limit.go               error messages for steps that are too large
//	budget.go, timer.go    limits on operations in flight; one timer for everything
//	slowlink.go, window.go longer default timeouts, and less data in flight, on a slow link
//	maps.go, monmap.go     which daemon to ask for the osdmap (see package mapsync); the list of monitors
//	newcluster.go          what happens if a new cluster takes the monitors' addresses
//	watch.go               watches, their leases, and notifies
//	cutoff.go              OSDs that only this client cannot reach
//	unreachable.go         failing operations early during an outage
package objecter
