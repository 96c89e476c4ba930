// Package osd implements the logic of an OSD, the daemon that stores object replicas on one disk.
//
//	messages ──▶ sender's gid and epoch ──▶ admission ──▶ PG machines (package pg)
//	osdmaps  ──▶ stored ──▶ activated ─▶ each PG, epoch by epoch │ leases, up_thru, pg_temp, reservations:
//	ticks    ──▶ pings, failure reports, beacons, boot           ▼ combined for all PGs
//	                                                          effects
//
// The PG state machines replicate and recover objects. This package does the rest: it boots and stops the OSD, stores
// osdmaps, monitors other OSDs, throttles client operations, and batches the requests of many PGs into single messages.
//
// # Where to start
//
// These files take a write and a failure through an OSD. Read them in this order, with docs/internals/tour.md as a
// guide.
//
//	core.go        the Core type, which dispatches each event
//	messages.go    compares a sender's epoch with the OSD's own
//	clients.go     admits a client's operation
//	pgs.go         passes events to a PG
//	peers.go       chooses the peers to ping
//	beat.go        pings them, and recognizes a failure
//	report.go      reports that failure to the monitors
//	maps.go        stores a new osdmap before the OSD acts on it
//
// # Parts
//
// Core dispatches events and drives the PGs:
//
//	core.go, start.go, stop.go   the parts and their wiring; loading the store; graceful shutdown
//	messages.go, clients.go      dispatch of messages and results; routing a client operation to its PG
//	shards.go                    serves the clients that fetch shards themselves
//	watch.go                     passes watches and notifies to their PG
//	epochs.go, pgs.go            applying new osdmaps to the PGs, which process every epoch
//	split.go                     splits PGs after their pool's pg_num has increased
//	effects.go                   what PGs request from each other and from the OSD
//	tick.go, rest.go             the timer, which fires less often on an idle OSD
//	config.go, shipped.go        the configuration, and the one that zeph-osd runs
//	top.go, diskload.go          reports for "zeph top"
//	inspect.go, numbers.go       read-only access for tests and simulations; the reply to "osd stats"
//
// All other work is done by components called parts. Each part is a type with its own state and no pointer to Core. The
// parts share an env (env.go), which holds the time, the phase, the gid and the current osdmap, and collects their
// effects.
//
//	monitors         monitors.go                       which monitor gets the next request
//	pgSet            pgset.go                          the local PGs
//	gaps             gaps.go                           what is proven about the epochs that the OSD has skipped
//	maps             maps.go                           stores, activates and trims osdmaps
//	mapServer        serve.go                          serves osdmaps to peers
//	fetcher          fetch.go, outdated.go             fetches osdmaps; detects monitors with stale maps
//	heartbeats       peers.go, neighbours.go, ring.go  which OSDs to ping (protocol 15)
//	heartbeats       beat.go, paths.go                 the pings
//	heartbeats       report.go, late.go, drift.go      failure reports; this OSD's own lateness; clock drift
//	portTester       reach.go                          probes the ports of an OSD that wants to boot again
//	commits          commits.go                        disk commit latency
//	leases           leases.go                         batches all PGs' leases into one message per peer
//	leases           space.go                          tells idle primaries how full the store is
//	asks             asks.go                           up_thru and pg_temp for all PGs
//	reservations     reservations.go                   limits for recovery and scrub
//	gate             admit.go, keys.go, usage.go       authorization, ticket validity, usage counts
//	waiting          waiting.go                        messages that wait for a newer osdmap
//	ops              ops.go, slow.go, served.go        requests in progress: limits, slow requests, statistics
//	lifecycle        boot.go, stop.go                  the phases, from joining to shutdown
//	lifecycle        flap.go, moved.go                 reasons to wait before the OSD boots
//	clusterSettings  configure.go, settings.go         settings from the monitors
//	beacons          beacon.go                         reports the state of the OSD and its PGs to the leader
//	commands         command.go                        operator commands
//
// super.go and kept.go describe what the OSD stores besides objects.
//
// # Startup and shutdown
//
// Mkfs returns the transaction that prepares an empty store for an OSD.
//
// A Core starts on its first event, usually core.StoreStats, and exits after core.Stop. It announces each new gid by
// emitting core.Rename. Before the first Rename, its only messages are requests for osdmaps and notices that tell the
// monitors that it is waiting to boot.
package osd
