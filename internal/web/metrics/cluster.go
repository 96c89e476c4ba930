package metrics

import (
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

var (
	healthStatus = gauge("zeph_health_status", "Health of the cluster: 0 ok, 1 warning, 2 error, 3 unknown.")
	healthDetail = gauge("zeph_health_detail", "An active health check: 1, or 0 if it is muted.", "name", "severity")
	mapEpoch     = gauge("zeph_osdmap_epoch", "Epoch of the newest osdmap.")
	monTerm      = gauge("zeph_mon_term", "Term of the leading monitor; it increases with each election.")
	flag         = gauge("zeph_flag", "Whether a cluster flag, such as noout, is set: 1 yes, 0 no.", "name")
	backupAge    = gauge("zeph_backup_age_seconds", "Time since the last complete backup; absent if there is none.")

	degraded    = gauge("zeph_num_objects_degraded", "Object replicas that are missing.")
	misplaced   = gauge("zeph_num_objects_misplaced", "Object replicas that are not yet where CRUSH maps them.")
	unfound     = gauge("zeph_num_objects_unfound", "Objects whose newest version is not on any OSD that is up.")
	damaged     = gauge("zeph_num_objects_inconsistent", "Objects with corrupt or differing replicas.")
	recoverLeft = gauge("zeph_recovery_left_bytes", "Bytes still to be copied by recovery and backfill.")

	monQuorum   = gauge("zeph_mon_quorum_status", "Whether a monitor responds to the leader: 1 yes, 0 no.", "zeph_daemon")
	monMetadata = gauge("zeph_mon_metadata", "The address of a monitor; always 1.", "zeph_daemon", "public_addr")

	poolPGs  = gauge("zeph_pool_pgs", "PGs in a pool.", "pool")
	pgStates = gauge("zeph_pg_state", "PGs in a pool whose state contains a word, such as active.", "pool", "state")

	poolObjects  = gauge("zeph_pool_objects", "Objects in a pool, including the chunks of striped objects.", "pool")
	poolStored   = gauge("zeph_pool_stored_bytes", "Size of the objects and omaps in a pool, each counted once.", "pool")
	poolAvail    = gauge("zeph_pool_max_avail_bytes", "Bytes that can still be stored in a pool before an OSD fills up.", "pool")
	clusterBytes = gauge("zeph_cluster_bytes", "Size of all OSDs.")
	clusterUsed  = gauge("zeph_cluster_used_bytes", "Used space of all OSDs.")
)

// cluster emits the cluster-wide metrics.
func (out output) cluster(s *status.Status) {
	out.set(healthStatus, float64(slices.Index([]string{status.OK, status.Warn, status.Err, status.Unknown}, s.Health.Status)))
	for i := range s.Health.Checks {
		c := &s.Health.Checks[i]
		value := 1.0
		if c.Muted {
			value = 0
		}
		out.set(healthDetail, value, c.Code, c.Severity)
	}
	out.set(mapEpoch, float64(s.Epoch))
	out.set(monTerm, float64(s.Mons.Term))
	for _, name := range osdmap.FlagNames() {
		out.set(flag, number(slices.Contains(s.Flags, name)), name)
	}
	if s.BackupAge != nil {
		out.set(backupAge, float64(*s.BackupAge))
	}
	out.set(degraded, float64(s.PGs.Degraded))
	out.set(misplaced, float64(s.PGs.Misplaced))
	out.set(unfound, float64(s.PGs.Unfound))
	out.set(damaged, float64(s.PGs.Damaged))
	var left uint64
	for i := range s.Moving {
		left += s.Moving[i].LeftBytes
	}
	out.set(recoverLeft, float64(left))
}

func (out output) mons(l *status.MonList) {
	for i := range l.Mons {
		m := &l.Mons[i]
		out.set(monQuorum, number(m.Heard), "mon."+m.Name)
		out.set(monMetadata, 1, "mon."+m.Name, m.Addrs["control"])
	}
}

// pgWords lists the PG states that are exported even when their count is zero, so that graphs and alerts always find
// the series.
var pgWords = []string{
	"active", "peered", "peering", "activating", "down", "incomplete", "unknown", "stale", "clean", "wait", "laggy",
	"recovering", "recovery_wait", "recovery_unfound", "undersized", "degraded", "remapped", "backfilling", "backfill_wait",
	"backfill_toofull", "recovery_toofull", "scrubbing", "deep", "repair", "inconsistent",
}

// pgs emits PG counts by pool and state.
func (out output) pgs(l *status.PGList) {
	type poolState struct{ pool, state string }
	counts := map[poolState]int{} // stays small even with many PGs, because most PGs in a pool share the same state
	for i := range l.PGs {
		counts[poolState{l.PGs[i].Pool, l.PGs[i].State}]++
	}
	pools := map[string]int{}
	words := map[poolState]int{}
	for in, n := range counts {
		if pools[in.pool] == 0 {
			for _, word := range pgWords {
				words[poolState{in.pool, word}] += 0
			}
		}
		pools[in.pool] += n
		for word := range strings.SplitSeq(in.state, "+") {
			words[poolState{in.pool, word}] += n
		}
	}
	for pool, n := range pools {
		out.set(poolPGs, float64(n), pool)
	}
	for of, n := range words {
		out.set(pgStates, float64(n), of.pool, of.state)
	}
}

// space emits the metrics for used and available space.
func (out output) space(d *status.DF) {
	out.set(clusterBytes, float64(d.SizeBytes))
	out.set(clusterUsed, float64(d.UsedBytes))
	for i := range d.Pools {
		p := &d.Pools[i]
		out.set(poolObjects, float64(p.Objects), p.Name)
		out.set(poolStored, float64(p.StoredBytes), p.Name)
		out.set(poolAvail, float64(p.MaxAvail), p.Name)
	}
}
