// Package softstate holds the monitor leader's soft state, meaning the in-memory state built from daemon reports, and
// the read-only view of the cluster that is derived from it.
//
//	beacons, reports ──▶ State ──┐
//	                             ├──▶ View ──▶ the leader's plans, health checks, queries
//	maps, settings, cluster log ─┘
//
// Soft state is not replicated. It lasts for one term, and a new leader starts without it (protocol 15.5).
//
// A View is a plain value that does not depend on a running monitor or a clock. Its methods compute results that
// several callers share, such as when an OSD will be marked out, so that the leader's decisions match what the operator
// is shown.
//
// Times are monotonic (time.Duration) unless their type is osdmap.UnixMilli.
//
// # Files
//
//	state.go, view.go                 the two main types
//	osd.go, heartbeat.go, failure.go  OSDs: their beacons, their pings, and reports about them
//	silent.go, autoout.go             which OSDs send no beacons; when those that are down are marked out
//	pg.go, cleanepochs.go             PGs: their states, and which maps they still need
//	pg_counts.go                      a PG's counts while its primary is missing objects
//	holding.go, needed.go             which OSDs are known to have a PG's data, and which down OSDs it needs
//	orphans.go                        the objects that OSDs keep outside any PG
//	splitbrain.go                     rejected directories that may hold acknowledged writes
//	confirmed.go                      when health and status may call the data safe
//	switchover.go                     PGs that are peering only because of a planned change
//	fullness.go, counts.go            statistics: how full disks and pools are; sums for the whole cluster
//	obsolete.go, volume.go            OSDs that are full of deleted objects; OSDs that share a file system
//	traffic.go, meter.go, cause.go    rates of clients and recovery, and why data moves
//	quota.go, stall.go, progress.go   quota use; why recovery has stalled
//	mon.go, outdated.go               the other monitors; evidence that the state was rolled back
//	clock.go                          the median of the monitors' clocks; clocks that are off
//	witness.go                        the OSDs that have confirmed a disaster recovery
//	lockout.go                        the OSDs whose keys the monitors do not know
//	features.go, noout.go             the features of daemons and clients; noout flags of OSDs and buckets
//	cutoff.go, gateway.go             OSDs that clients cannot reach; S3 gateways whose clocks are far off
//	mappings.go, shortage.go, tree.go derived from the map: mappings, unplaceable replicas, an OSD's buckets
//	misfit.go, weight.go              why a rule is not satisfied; CRUSH weights that no longer fit their disks
//	sharedhost.go                     replicas that separate take steps put on one host
//	deployment.go                     the tools that run daemons, and the names of Compose's services
//	site.go                           OSDs whose disks have moved to another machine
//	balance.go, resize.go             the balancer's input; the next step in resizing a pool
//	rescue.go, scrub.go               incomplete replicas, which may not fit; scrubs that end without a result
package softstate
