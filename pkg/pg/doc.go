// Package pg is the state machine of one placement group (PG) on one OSD: events in, effects out. It makes all copies of the
// PG agree on one history of writes, whatever fails.
//
//	           ┌────────────────────── every new interval ──────────────────────┐
//	           ▼                                                                │
//	stop ─▶ Peering{ GetInfo ─▶ GetLog ─▶ WaitUpThru } ─▶ Activating ─▶ Active or Peered
//	           │       │                                                        │ recovery, backfill
//	           │       ├ no member of an older interval answers: Down           ▼
//	           │       ├ no copy is complete and new enough: Incomplete         Clean
//	           │       └ other OSDs should be acting: WaitActing (pg_temp)
//	           ├─▶ Replica: acting, or a backfill target
//	           └─▶ Stray: neither. It is kept until the primary asks for its removal.
//
// An interval is a range of epochs in which the same OSDs serve the PG. In each interval one OSD is the primary.
//
// Numbers such as 5.2 are rules in docs/internals/protocol.md, those such as H9 are hazards in docs/internals/hazards.md.
//
// # Parts
//
// PG follows the maps, and passes events to its role in the present interval. A role consists of parts:
//
//	PG ─┬─ primary ─┬─ peering    which history counts, and which OSDs serve
//	    │           ├─ lease      the right to serve reads
//	    │           ├─ history    what the PG has reached: active, clean
//	    │           ├─ queue      operations of clients, with its writer and lister
//	    │           ├─ recovery   missing objects, with its backfill, pace and reservations
//	    │           └─ scrubber   comparison of the copies, with its reservations
//	    ├─ replica ─── subWriter, recoveryReplica, scrubReplica, and a grant for each kind of reservation
//	    └─ leaseBounds            leases that other runs may hold; they outlast intervals
//
// Three values are shared: the host (clock, settings, map, effects), the localCopy (info, log, missing objects), and on a primary
// the group (the other copies). Everything else is private to one part, which TestPartsKeepTheirState checks. The parts of a
// primary call each other through the interfaces in parts.go. A new interval replaces the role with all of its parts.
//
// # Storage
//
// Only the PG writes to its part of the store:
//
//	info    wire.PGInfo: history, intervals, and how far the log reaches
//	log     wire.PGEntry by version
//	rows    missing/VERSION   objects that are in the log, but not in the copy
//	        dup/VERSION       results of requests whose log entries were trimmed
//	objects those of clients
//
// # Merging logs
//
// Each copy merges its log itself. The primary sends it the authoritative entries that it may lack. The copy finds the newest
// entry that both logs have, and answers with the objects that it misses. So there is no phase like Ceph's GetMissing: the
// acknowledgement of an activation contains that information.
//
// # Files
//
//	pg.go               PG, Step, and the dispatch of events
//	interval.go         start, new maps, and the beginning and end of intervals
//	remove.go           removal of a copy
//	corrupt.go          corrupt records in pools of size 1
//	damaged.go          copies that cannot be read, or have lost data
//	event.go            events that the OSD passes to a PG, and effects that it carries out
//	settings.go         configuration and defaults
//	due.go              when the next tick is needed
//	primary.go          the primary: connects its parts, and passes events to them
//	parts.go            the interfaces between these parts
//	replica.go          any other copy: its answers in peering, and its parts
//	absent.go           answers of an OSD that has no copy
//
// What the parts share:
//
//	host.go             clock, map and effects: messages, transactions, reads, timers
//	acting.go           which OSDs serve in an interval
//	copy.go             the copy on this OSD, and how a write is applied to it
//	log.go              its log, and how two logs are merged
//	logindex.go         the newest entry of an object, and checks of the store against it
//	results.go          results of requests, which answer resends
//	missing.go          the set of missing objects
//	image.go            reads a copy from the store
//	group.go            the other copies, as the primary sees them
//	witness.go          which members can vouch for a past interval, also after an unclean stop
//	unsure.go           copies that may have lost objects without a trace
//	keyrange.go         ranges of objects, for scrub and backfill
//	space.go            free space in stores, for all PGs of an OSD
//	times.go            where the time of a traced request goes
//	simhooks.go         counts of rare states, and random unusual behaviour, for simulations
//
// The parts. A file that ends in _replica.go has the side of the other copies:
//
//	peering*.go         the phases before activation; the choice of log and acting; what follows for the PG
//	activate.go         activation of the members
//	history.go          last_epoch_started and last_epoch_clean, and the removal of strays
//	lease*.go           the primary's lease; the bounds that every copy keeps
//	queue*.go           operations of clients wait here, by object; their deadlines
//	write*.go           writes on the primary, until all copies have them; their space
//	subwrite.go         writes on the other copies
//	read.go, list.go    reads and listings
//	steps.go            the steps of a write; readsteps.go has those of a read
//	recovery*.go        which objects are copied next; pulls, pushes, parts of objects; damaged objects
//	unfound.go          objects that no copy has
//	backfill*.go        fills copies that cannot be recovered by log
//	pace.go             the rate of recovery and backfill
//	reserve*.go         reservations, for recovery, backfill and scrubs
//	scrub*.go           compares all copies, chunk by chunk; size of chunks, schedule, commands, repairs
//
// What the PG shows:
//
//	state.go            the state in Ceph's words
//	stats.go            statistics for the monitors
//	observe.go          questions that the OSD and simulations ask, and that change nothing
//	waits.go            what a slow request waits for
//	commands.go         commands of operators
//	query.go            the answer to "pg query"
package pg
