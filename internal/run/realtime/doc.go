// Package realtime runs one core (an event-driven state machine that does no I/O) in real time. It connects the core to
// a messenger, a store and, for monitors, a replicated log.
//
//	                 ┌──────────── World ────────────┐
//	messenger ──▶ decode ──▶ mailbox ──▶ loop ──▶ core.Step
//	store  ── outcomes ─────▶   │         │ effects, in order
//	log ────── applied ─────▶   │         ▼
//	timers ───── due ───────────┘   messenger, store, readers, log, slog
//
// Only the loop uses the core. It has its own goroutine, but while it is idle, a goroutine that has just queued an
// event may run it instead (see borrow.go). In each iteration the loop dequeues a bounded batch of events and then
// reads the clock once. It passes the events to the core and executes the resulting effects in order.
//
// The loop never blocks on the network, the store or the log: their results come back as events. Message bodies are
// decoded on the goroutines that read the sessions. Pings are handled there too, and the reply reports how long the
// loop and the disk have been busy with their current work. A hung daemon therefore still replies to heartbeats, and
// its replies reveal the hang.
//
// # Connections
//
// A core.Dest carries the endpoints of a peer, by name, as in the osdmap. An OSD connects to another OSD at
// cluster.control, cluster.data and so on. All other connections to an OSD use its public endpoints, and connections to
// a monitor use its control, bulk and hints endpoints. There is one link for each entity and class. Sending to a
// different incarnation of the entity, or to a different endpoint, replaces the link. A message that names no
// particular incarnation (gid 0) uses the existing link, because two links to the same peer would keep closing each
// other's sessions. A message to a peer without a known endpoint goes back over a session that the peer has opened, if
// there is one.
//
// # Memory
//
// A received message counts against its sender's credit until the core has completed the request or processed the
// one-way message, so the messenger's limits also bound what is queued for the core. An OSD has one memory budget for
// these messages and for the data that it reads for its peers: see memory.go. Bulk data is not copied between the
// socket, the core and the store.
//
// # Speed
//
// Small requests are limited by system calls, wake-ups and garbage collection. Besides borrowing the loop, these help:
//
//   - All messages for one peer in a turn go out in one system call (messenger.Turn). A client with several operations
//     in flight yields once before a turn, so that they share one.
//   - Payloads of 4 KiB or more use pooled buffers, and package daemon gives the heap extra room to grow.
//   - A large read that the client verifies goes out with sendfile, after a reader goroutine has loaded it into the
//     page cache. An encrypted session instead reads, verifies, encrypts and writes one slice at a time.
//
// A GOMAXPROCS above the number of cores speeds up concurrent writes, but slows down reads and single writes.
// Profile-guided optimization makes no measurable difference.
//
// # Shutdown
//
// Run stops when the core asks to exit, when the store fails, or after its context is done. In the last case the core
// gets core.Stop and has a limited time to shut down gracefully. Kill stops Run abruptly, like a crash. Run returns
// once all its goroutines have exited. It does not close the store, which belongs to the caller.
//
// # Files
//
//   - world.go, config.go, run.go: the World, its configuration, and the messengers of each incarnation of the daemon
//   - loop.go, borrow.go, mailbox.go, timers.go, clock.go: the loop that owns the core, its queue, timers and time
//   - alarm.go, boottime.go: cheap wakeups, and a clock that includes time spent suspended
//   - receive.go, send.go, links.go, listener.go, probe.go, monmap.go, tap.go: messages, connections and
//     subscriptions
//   - admit.go, report.go: which messages a peer may send; reports, which have no flow control
//   - storage.go, readers.go, readbudget.go, memory.go: transactions, reads, and the memory that messages and
//     reads share
//   - replies.go, readturns.go: the memory for replies to clients, and the reads that wait for it
//   - backlog.go: waiting for slow links
//   - cachedreads.go: reads that the store's cache can serve at once
//   - measured.go: how long effects take, for traced requests
//   - replog.go, monaddrs.go: the member of the replicated log, and where the other monitors are
//   - monsearch.go: how OSDs and clients find a monitor that is not in their monmap
//   - lookups.go: logging failed name lookups
//   - auth.go, ticket.go, open.go, strict.go, keyrings.go, newkeys.go: keys, tickets and keyring files
//   - cluster.go, cluster_parse.go, yaml.go: the cluster file
package realtime
