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
// run of an OSD, identified by its gid. Identifiers in this package use "copy" for replica, "run" for incarnation and
// "damaged" for corrupt.
//
// Numbers such as 5.2 refer to rules in docs/internals/protocol.md, and labels such as H9 refer to hazards in
// scripts/mutants/hazards.md.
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
//	    │           ├─ scrubber   compares the replicas, with its reservations
//	    │           ├─ gatherer   erasure-coded pools: collects shards for reads and recovery
//	    │           └─ settler    erasure-coded pools: decides when writes can no longer be undone
//	    ├─ replica ─── subWriter, subReader, recoveryReplica, scrubReplica, and grants of reservations
//	    └─ leaseBounds            leases that other incarnations may hold; outlives intervals
//
// The parts share three values: the host (clock, settings, map, effects), the localCopy (info, log, missing objects)
// and, on a primary, the group (the other replicas). All other state is private to one part; TestPartsKeepTheirState
// enforces this. The parts of a primary call each other through the interfaces in parts.go. When a new interval starts,
// the role and all of its parts are recreated.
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
//
// # Files
//
//	pg.go               PG, Step, and event dispatch
//	interval.go         startup, new maps and interval changes
//	remove.go           removal of a replica
//	split.go            splits a replica in two when pg_num increases
//	corrupt.go          corrupt records in pools of size 1
//	damaged.go          replicas that are unreadable or have lost data
//	failed.go           replicas whose store has rejected a transaction
//	event.go            events that the OSD passes to a PG, and effects that it executes
//	settings.go         configuration and defaults
//	due.go              when the next tick is needed
//	primary.go          the primary: wires up its parts and dispatches events to them
//	parts.go            the interfaces between these parts
//	replica.go          a non-primary replica: its side of peering, and its parts
//	absent.go           replies from an OSD that does not have the PG
//
// Shared by the parts:
//
//	host.go             clock, map and effects: messages, transactions, reads, timers
//	staged.go           changes that are too large for one transaction
//	past.go             compacts the past intervals
//	acting.go           which OSDs serve in an interval
//	copy.go             the local replica, and how a write is applied to it
//	log.go              its log, and how two logs are merged
//	divergent.go        what a merge does to the objects of divergent entries
//	trim.go             how far the log is trimmed, and in which slices
//	logindex.go         the newest entry of an object, and checks of the store against it
//	results.go          request results, used to deduplicate resends
//	missing.go          the set of missing objects
//	image.go            loads a replica from the store
//	group.go            the other replicas, as the primary sees them
//	witness.go          which members can vouch for a past interval, even after an unclean stop
//	unsure.go           replicas that may have silently lost objects
//	keyrange.go         ranges of objects, for scrub and backfill
//	space.go            free space in stores, for all PGs of an OSD
//	times.go            latency breakdown of traced requests
//	simhooks.go         simulation hooks: rare-state counters and buggify
//
// The parts themselves. Files ending in _replica.go implement the non-primary side:
//
//	peering*.go         the phases before activation; choosing the log and acting set; the resulting PG state
//	activate*.go        activation of the members, in pages
//	history.go          last_epoch_started and last_epoch_clean, and the removal of strays
//	lease*.go           the primary's lease; the bounds that every replica keeps
//	queue*.go           per-object queues of client operations, and their deadlines
//	write*.go           writes on the primary, until all replicas have them; space accounting
//	subwrite.go         writes on the other replicas
//	read.go, list.go    reads and listings
//	snap*.go            snapshots: cloning before a write, reads at a snapshot, trimming
//	rollback*.go        restoring an object from a snapshot
//	steps.go            the steps of a write; the steps of a read are in readsteps.go
//	watch*.go           watches and notifies
//	recovery*.go        scheduling, pulls, pushes, partial transfers; repair of corrupt objects; full stores
//	bundle*.go          recovery of many small objects at once
//	temp.go             temporary objects, in which large objects are assembled
//	unfound.go          objects that no replica has
//	revert*.go          what takes their place, with or without an operator
//	backfill*.go        rebuilds replicas that cannot be recovered from the log
//	pace.go             rate limit for recovery and backfill
//	reserve*.go         reservations, for recovery, backfill and scrubs
//	scrub*.go           compares all replicas chunk by chunk; chunk sizes, schedule, commands, repairs
//
// Erasure-coded pools:
//
//	shard.go            the local replica as a shard: settling and undoing writes
//	peering_end.go      where the authoritative log ends; peering again
//	peering_shards.go   shard numbers
//	settle.go           writes in doubt, and when the PG may serve
//	write_shards.go     encodes a write for each shard
//	gather*.go          collects and decodes shards on the primary; its memory limit
//	subread.go          reads of shards on the other replicas
//	recovery_shard.go   rebuilds shards; undecodable objects
//	scrub_shard.go      checks the parity
//
// Reporting:
//
//	state.go            the PG state, using Ceph's names
//	stats*.go           statistics for the monitors; the size of the omaps
//	observe.go          read-only accessors for the OSD and the simulator
//	waits.go            what a slow request waits for
//	commands.go         operator commands
//	query.go            the reply to "pg query"
package pg
