// Package osd implements the logic of an OSD: the daemon that keeps copies of objects on one disk.
//
//	messages ──▶ sender's run and epoch ──▶ admission ──▶ PG machines (package pg)
//	osdmaps  ──▶ stored ──▶ in force ──▶ each PG, epoch by epoch │ leases, up_thru, pg_temp, reservations:
//	ticks    ──▶ pings, failure reports, beacons, boot           ▼ combined for all PGs
//	                                                          effects
//
// The PG machines replicate and recover objects. This package does the rest: it boots and stops the OSD, stores osdmaps, watches other
// OSDs, limits the operations of clients, and combines requests of many PGs into one message.
//
// # Parts
//
// Core passes events on, and runs the PGs:
//
//	core.go, start.go, stop.go   the parts and how they are connected; reading the store; the orderly end
//	messages.go, clients.go      dispatch of messages and results; the way of a client's operation to its PG
//	epochs.go, pgs.go            what a new osdmap means for the PGs, which process every epoch
//	effects.go                   what PGs request from each other and from the OSD
//	tick.go, rest.go             the timer, which an idle OSD sets less often
//	inspect.go, numbers.go       read-only access for tests and simulations; the answer to "osd stats"
//
// All other work is done by parts. Each is a type with its own state, and none has a pointer to Core. They share an env (env.go), which has the time,
// the phase, the gid and the osdmap in force, and collects the effects.
//
//	monitors         monitors.go                       which monitor gets the next request
//	pgSet            pgset.go                          the PGs that are here
//	maps             maps.go                           stores osdmaps, puts them into force, trims them
//	mapServer        serve.go                          passes osdmaps on
//	fetcher          fetch.go, outdated.go             fetches osdmaps; notices monitors whose maps are too old
//	heartbeats       beat.go, neighbours.go, paths.go  which OSDs to ping, and the pings (protocol 15)
//	                 report.go, drift.go               failure reports; differences between the rates of clocks
//	portTester       reach.go                          tries the ports of an OSD that wants to boot again
//	commits          commits.go                        commit times of the disk
//	leases           leases.go                         one message with the leases of all PGs, for each peer
//	asks             asks.go                           up_thru and pg_temp for all PGs
//	reservations     reservations.go                   limits for recovery and scrub
//	gate             admit.go, keys.go, usage.go       what a sender may do, valid tickets, and what clients did
//	waiting          waiting.go                        messages that wait for a newer osdmap
//	ops              ops.go, slow.go, served.go        requests in progress: limits, slow ones, statistics
//	lifecycle        boot.go, stop.go                  the phases, from joining to the goodbye
//	                 flap.go, moved.go                 reasons to wait before the OSD boots
//	clusterSettings  configure.go, settings.go         settings from the monitors
//	beacons          beacon.go                         reports the state of the OSD and its PGs to the leader
//	commands         command.go                        commands of operators
//
// super.go and kept.go describe what the OSD stores besides objects.
//
// # Start and end
//
// Mkfs returns the transaction that prepares an empty store for an OSD.
//
// A Core starts with its first event, usually core.StoreStats, and ends after core.Stop. Before its first core.Rename it only requests osdmaps, and
// informs the monitors if it has to wait.
package osd
