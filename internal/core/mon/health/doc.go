// Package health implements the cluster's health checks. Each check is a function from a softstate.View to a check,
// which states the problem, what it means and what to do. docs/reference/health.md lists the checks.
//
//	softstate.View ──▶ Checker ──▶ status.Health ──▶ Watch ──▶ cluster log lines, expired mutes
//
// To add a check, write its function in the file for its subject, call it in findFaults, add its code to status.Codes,
// and add cases to TestChecks. It also needs a script in internal/cli/testdata/health.yaml, and an entry in
// docs/reference/health.md.
//
// # Files
//
//	checker.go               runs all checks and derives the overall status
//	watch.go, mute.go        problems being raised and cleared; muted checks
//	mon.go, osd.go           daemon checks
//	mon_stray.go             monitors whose state comes from another log
//	clock.go, scrub.go       clocks that are off; overdue scrubs
//	heartbeat.go, cutoff.go  network checks, between OSDs and from clients
//	slowping.go              slow round trips, and the read leases that they break
//	noout.go                 OSDs and buckets with their own noout flag
//	gateway.go               the clocks of S3 gateways
//	disk.go, full.go         disk and quota checks
//	full_advice.go           how to make space on an OSD
//	pool.go, pg.go, slow.go  pool, PG and slow operation checks
//	quota.go, shards.go, snap.go quota checks; advice on erasure pools and snapshots
//	failed.go, rejected.go   replicas whose store has rejected a transaction; objects that a member rejects
//	pair.go                  advice for blocked pools of two replicas
//	stalled.go               recovery and backfill that make no progress
//	assurance.go             sentences that reassure, and the facts that they depend on
//	unreadable.go            objects that are unfound or corrupt
//	lost_object.go           their names, and how to replace them
//	restore.go               pools that a restore has not filled completely
//	lockout.go               advice for OSDs whose keys the monitors do not know
//	kept.go                  obsolete data whose removal is not proven
//	memory.go                OSDs with more PGs than their memory allows
//	orphans.go, mismatch.go  objects outside any PG; backfills that end with the wrong number of objects
//	splitbrain.go            rejected directories that may hold acknowledged writes
//	rule.go, weight.go       CRUSH rules that are not satisfied; weights that no longer fit
//	sharedhost.go            replicas that separate take steps put on one host
//	site.go                  disks that have moved to another machine
//	loopback.go              advice for OSDs that advertise a loopback or lost address
//	advice.go                steps of advice, with their commands and the facts that clients need to adapt them
//	deployment.go            advice whose commands depend on the tool that runs the daemons
//	text.go                  message conventions and formatting
package health
