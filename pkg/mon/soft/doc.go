// Package soft has the soft state of the monitor that leads, and the read-only view of the cluster that is made from it.
//
//	beacons, reports ──▶ State ──┐
//	                             ├──▶ View ──▶ the leader's plans, health checks, answers to queries
//	maps, settings, cluster log ─┘
//
// The monitors do not agree on soft state. It belongs to one term, and a new leader starts without it (protocol 15.5).
//
// A View is a plain value: it needs no leader, core or clock. Its methods are the questions that several readers ask, such as
// when an OSD will be marked out. So the leader acts on the same answer that an operator is shown.
//
// Times are monotonic (time.Duration) unless their type is osdmap.UnixMilli.
//
// # Files
//
//	state.go, view.go                 the two main types
//	osd.go, heartbeat.go, failure.go  OSDs: their beacons, their pings, and reports about them
//	silent.go, autoout.go             which OSDs send no beacons; when those that are down are marked out
//	pg.go, cleanepochs.go             PGs: their states, and which maps they still need
//	fullness.go, counts.go            statistics: how full disks and pools are; sums for the whole cluster
//	traffic.go, meter.go, cause.go    rates of clients and recovery, and why data moves
//	mon.go, outdated.go               the other monitors; proof that their state is old
//	cutoff.go                         OSDs that clients cannot reach
//	mappings.go, shortage.go, tree.go computed from the map: mappings, copies without an OSD, buckets above an OSD
package soft
