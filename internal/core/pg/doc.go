// Package pg is the state machine of one placement group (PG) on one OSD: events in, effects out. It makes all replicas
// of the PG agree on a single history of writes despite failures.
//
//	           ┌────────────────────── every new interval ──────────────────────┐
//	           ▼                                                                │
//	stop ─▶ Peering{ GetInfo ─▶ GetLog ─▶ WaitUpThru } ─▶ Activating ─▶ Active or Peered
//	           │       │                                                        │ recovery, backfill
//	           │       ├ no member of an older interval replies: Down           ▼
//	           │       ├ no replica is complete and current: Incomplete         Clean
//	           │       └ other OSDs should be acting: WaitActing (pg_temp)
//	           ├─▶ Replica: acting, or a backfill target
//	           └─▶ Stray: neither; kept until the primary requests its removal
//
// An interval is a range of epochs in which the same OSDs serve the PG, one of them as primary. An incarnation is one
// run of an OSD, identified by its gid.
//
// Numbers such as 5.2 refer to rules in docs/internals/protocol.md, and labels such as H9 refer to hazards in
// test/mutants/hazards.md.
//
// # Where to start
//
// These files take a write, a failure and a join through a replicated PG. Read them in this order, with
// docs/internals/tour.md as a guide. The other files add features, such as scrub, snapshots and erasure coding.
//
//	pg.go              the PG type, which dispatches each event
//	queue.go           each object's queue of operations, which is also its lock
//	write_start.go     the checks before a write gets a version
//	write.go           orders a write, sends it to the replicas and replies
//	replicated.go      what each replica of a replicated pool stores
//	local.go           this OSD's replica, and the transactions that change it
//	subwrite.go        a replica applies a write and acknowledges it
//	read.go            serves a read
//	lease.go           the right to serve reads
//	interval.go        a new map ends an interval and starts the next
//	peering.go         the phases in which a new primary takes over
//	replica.go         a replica's side of peering
//	witness.go         whose replies the primary has to wait for
//	peering_choose.go  picks the authoritative log and the acting set
//	log.go             merges that log into a replica
//	lease_bounds.go    waits out the leases of earlier primaries
//	recovery.go        copies the objects that a replica has missed
//	backfill.go        copies a whole PG to a new replica
//	pace_load.go       classifies the clients' load
//	turns.go           lets recovery and clients take turns
//	pace_batch.go      sizes a backfill batch
//
// # Parts
//
// The PG type processes each osdmap, and dispatches events to the role that this OSD has in the current interval. Each
// role consists of components, called parts:
//
//	PG ─┬─ primary ─┬─ peering    chooses the authoritative log and the acting set
//	    │           ├─ lease      the right to serve reads
//	    │           ├─ history    records when the PG became active and clean
//	    │           ├─ queue      client operations, with its writer, lister and trimmer
//	    │           ├─ watchers   watches and notifies, in memory only
//	    │           ├─ recovery   missing objects, with its backfill, reverter, pace and reservations
//	    │           └─ scrubber   compares the replicas, with its reservations
//	    ├─ replica ─── subWriter, recoveryReplica, scrubReplica, and grants of reservations
//	    └─ leaseBounds            leases that other incarnations may hold; outlives intervals
//
// The parts share three values: the env (clock, settings, map, and the host, which collects effects), the localReplica
// (info, log, missing objects) and, on a primary, the group (the other replicas). All other state is private to one
// part; TestPartsKeepTheirState enforces this. The parts of a primary call each other through the interfaces in
// parts.go. When a new interval starts, the role and all of its parts are recreated. Files are named after their part,
// and *_replica.go implements its non-primary side.
//
// # Pool types
//
// Wherever replicated and erasure-coded pools differ, a part calls its backend (backend.go). For a replicated pool,
// every such call ends in replicated.go, so the erasure*.go files can be skipped on a first reading.
//
// # Lost data
//
// Package internal/fallback decides what an unfound object falls back to. testimony.go and revert_evidence.go gather
// its input, and revert.go executes the decision.
//
// # Storage
//
// Only the PG writes to its part of the store:
//
//	info    wire.PGInfo: history, intervals, and the bounds of the log
//	log     wire.PGEntry by version
//	rows    missing/VERSION   objects that are in the log but not in this replica
//	rows    dup/VERSION       results of requests whose log entries were trimmed
//	rows    staged/…          the slices of a change that does not fit in one transaction
//	objects the clients' objects
//
// # Merging logs
//
// Each replica merges its own log. The primary sends the authoritative entries that the replica may be missing; the
// replica finds the newest entry common to both logs and replies with its set of missing objects. There is no
// equivalent of Ceph's GetMissing phase, because the acknowledgement of the activation carries that information.
package pg
