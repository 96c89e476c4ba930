// Package resource computes how long hardware takes, for the simulator. A resource is a server with a rate and a queue:
// a disk, one direction of a network card or rack uplink, or a host's cores.
//
//	sender's CPU → card out → uplink out → uplink in → card in → receiver's CPU
//
// The package schedules no events. A caller reserves work at the current time, and is told when it will be done.
//
// A connection sends a large message in slices. Each slice queues at all resources of its route at once, and the next
// one starts when the last of them has served it. The slowest resource thus sets the time, as in a pipeline, and
// connections that compete for a resource take turns. On links, small messages overtake the slices of other
// connections, as they would under fair queueing, so that a heartbeat does not wait for recovery.
package resource
