package cephreply

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func clusterStatus(q *request) Reply {
	s, mons := ask[status.Status](q, "status", nil), ask[status.MonList](q, "mon dump", nil)
	ranks, names := quorumOf(mons)
	return Reply{JSON: object{
		"fsid": s.FSID, "health": healthObject(&s.Health, false), "election_epoch": s.Mons.Term, "quorum": ranks, "quorum_names": names,
		"monmap": object{"epoch": mons.Version, "min_mon_release_name": releaseName, "num_mons": len(mons.Mons)},
		"osdmap": osdCounts(s),
		"pgmap":  pgSummary(s),
		"fsmap":  object{"epoch": 1, "by_rank": []any{}, "up:standby": 0},
		// In Zeph, the monitor leader does the job of Ceph's mgr.
		"mgrmap":          object{"available": s.Mons.Leader != "", "num_standbys": 0, "modules": []any{}, "services": object{}},
		"servicemap":      object{"epoch": 1, "modified": "0.000000", "services": object{}},
		"progress_events": object{},
	}}
}

func fsid(q *request) Reply {
	id := ask[status.Status](q, "status", nil).FSID
	return Reply{JSON: object{"fsid": id}, Text: sprintf("%s", id)}
}

// pgsIn counts the PGs whose state includes the given component, such as "degraded".
func pgsIn(s *status.Status, word string) (n int) {
	for _, state := range s.PGs.States {
		if hasState(state.State, word) {
			n += state.Count
		}
	}
	return n
}

// pgSummary returns Ceph's pgmap section. Like Ceph, it omits counters that are zero because the cluster is healthy or
// idle.
func pgSummary(s *status.Status) object {
	sum := object{
		"pgs_by_state": each(s.PGs.States, func(n status.StateCount) object { return object{"state_name": cephState(n.State), "count": n.Count} }),
		"num_pgs":      s.PGs.Total, "num_pools": s.Data.Pools, "num_objects": s.Data.Objects, "data_bytes": s.Data.StoredBytes,
		"bytes_used": s.Data.UsedBytes, "bytes_avail": s.Data.AvailBytes, "bytes_total": s.Data.SizeBytes,
	}
	unknown := pgsIn(s, "unknown")
	for name, n := range map[string]int{"unknown_pgs_ratio": unknown, "inactive_pgs_ratio": s.PGs.Total - unknown - pgsIn(s, "active")} {
		if n > 0 {
			sum[name] = status.Share(uint64(n), uint64(s.PGs.Total))
		}
	}
	addActivity(sum, s)
	return sum
}

// addActivity adds the cluster's recovery and client I/O figures to the JSON summary sum, and returns the same figures
// as phrases for the plain-text output.
func addActivity(sum object, s *status.Status) []string {
	phrases := addClientIO(sum, s.IO)
	phrases = append(phrases, addRecovery(sum, &statSum{
		Objects: s.Data.Objects, Copies: s.PGs.Copies, Degraded: s.PGs.Degraded, Misplaced: s.PGs.Misplaced, Unfound: s.PGs.Unfound,
	})...)
	rate := uint64(0)
	for _, m := range s.Moving {
		rate += m.Rate
	}
	if rate > 0 {
		sum["recovering_bytes_per_sec"], phrases = rate, append(phrases, size(rate)+"/s recovering")
	}
	return phrases
}

// addClientIO adds the nonzero client I/O rates to the JSON summary sum. It also returns them as one phrase for the
// plain-text output, or nil if there is no I/O.
func addClientIO(sum object, io status.IO) []string {
	if io == (status.IO{}) {
		return nil
	}
	phrase := ""
	if io.ReadBytes > 0 || io.ReadOps > 0 {
		sum["read_bytes_sec"], phrase = io.ReadBytes, size(io.ReadBytes)+"/s rd, "
	}
	if io.WriteBytes > 0 || io.WriteOps > 0 {
		sum["write_bytes_sec"], phrase = io.WriteBytes, phrase+size(io.WriteBytes)+"/s wr, "
	}
	sum["read_op_per_sec"], sum["write_op_per_sec"] = io.ReadOps, io.WriteOps
	return []string{phrase + count(io.ReadOps+io.WriteOps) + " op/s"}
}

// addRecovery adds the nonzero counts of degraded, misplaced and unfound objects to the JSON summary sum, and returns
// the same counts as phrases for the plain-text output.
func addRecovery(sum object, s *statSum) (phrases []string) {
	add := func(name string, n, total uint64) {
		if n > 0 {
			sum[name+"_objects"], sum[name+"_total"], sum[name+"_ratio"] = n, total, status.Share(n, total)
			phrases = append(phrases, fmt.Sprintf("%d/%d objects %s (%s%%)", n, total, name, fixed(percent(n, total), 3)))
		}
	}
	add("degraded", s.Degraded, s.Copies)
	add("misplaced", s.Misplaced, s.Copies)
	add("unfound", s.Unfound, s.Objects)
	return phrases
}

func percent(part, whole uint64) status.Decimal { return 100 * status.Share(part, whole) }

// cephHealth returns the overall status and the checks. Ceph has no HEALTH_UNKNOWN, so that state becomes a warning
// with its own check.
func cephHealth(h *status.Health) (string, []status.Check) {
	if h.Status != status.Unknown {
		return h.Status, h.Checks
	}
	summary := fmt.Sprintf("the new leader is waiting for reports from %d osds", len(h.Waiting))
	waiting := status.Check{Code: "OSD_NO_REPORT", Severity: status.Warn, Summary: summary, Count: len(h.Waiting)}
	return status.Warn, append([]status.Check{waiting}, h.Checks...)
}

func healthObject(h *status.Health, detail bool) object {
	state, all := cephHealth(h)
	checks := object{}
	for _, c := range all {
		check := object{"severity": c.Severity, "summary": object{"message": c.Summary, "count": max(c.Count, len(c.Detail), 1)}, "muted": c.Muted}
		if detail {
			check["detail"] = each(c.Detail, func(line string) object { return object{"message": line} })
		}
		checks[c.Code] = check
	}
	mutes := each(h.Mutes, func(m status.Mute) object {
		mute := object{"code": m.Code, "sticky": m.Sticky}
		if m.UntilMS != 0 {
			mute["ttl"] = m.UntilMS.Timestamp()
		}
		return mute
	})
	return object{"status": state, "checks": checks, "mutes": mutes}
}

func health(q *request) Reply {
	detail, h := q.isSet("detail", "detail"), ask[status.Health](q, "health", nil)
	return Reply{JSON: healthObject(h, detail), Text: func() string {
		text, checks := cephHealth(h)
		if loud := only(checks, func(c status.Check) bool { return !c.Muted }); len(loud) > 0 {
			text += " " + strings.Join(each(loud, func(c status.Check) string { return c.Summary }), "; ")
		}
		if len(h.Mutes) > 0 {
			text += " (muted: " + strings.Join(each(h.Mutes, func(m status.Mute) string { return m.Code }), " ") + ")"
		}
		if !detail {
			return text
		}
		for _, c := range checks {
			muted := ""
			if c.Muted {
				muted = "(MUTED) "
			}
			level := map[string]string{status.Err: "ERR", status.Warn: "WRN"}[c.Severity]
			text += fmt.Sprintf("\n%s[%s] %s: %s", muted, level, c.Code, c.Summary)
			for _, line := range slices.Concat(c.Detail, each(c.Next, func(next string) string { return "next: " + next })) {
				text += "\n    " + line
			}
		}
		return text
	}}
}

// space is the combined capacity and usage of a set of OSDs, in bytes.
type space struct{ size, used, avail uint64 }

func (s *space) add(o *status.OSDUse) {
	s.size, s.used, s.avail = s.size+o.SizeBytes, s.used+o.UsedBytes, s.avail+o.AvailBytes
}

func (s space) object() object {
	return object{
		"total_bytes": s.size, "total_avail_bytes": s.avail, "total_used_bytes": s.used, "total_used_raw_bytes": s.used,
		"total_used_raw_ratio": status.Share(s.used, s.size),
	}
}

func (s space) row(name string) []any {
	return []any{name, size(s.size), size(s.avail), size(s.used), size(s.used), fixed(percent(s.used, s.size), 2)}
}

func df(q *request) Reply {
	detail := q.isSet("detail", "detail")
	d, osds := ask[status.DF](q, "df", nil), ask[status.OSDDF](q, "osd df", nil)
	byClass := make(map[string]space)
	for _, o := range osds.OSDs {
		if o.Class != "" {
			sum := byClass[o.Class]
			sum.add(&o)
			byClass[o.Class] = sum
		}
	}
	classes, raw := object{}, [][]any(nil)
	for _, class := range slices.Sorted(maps.Keys(byClass)) {
		classes[class], raw = byClass[class].object(), append(raw, byClass[class].row(class))
	}
	total := space{d.SizeBytes, d.UsedBytes, d.AvailBytes}
	stats := total.object()
	stats["num_osds"] = len(osds.OSDs)
	var traffic map[osdmap.PoolID]*status.PoolIO
	replicas := make(map[osdmap.PoolID]uint64)
	if detail {
		traffic = q.poolIO()
		for _, p := range q.pools("") {
			replicas[p.ID] = uint64(p.Size)
		}
	}
	pools := each(d.Pools, func(p status.PoolUse) object {
		use := object{
			"stored": p.StoredBytes, "objects": p.Objects, "kb_used": (p.UsedBytes + 1023) >> 10, "bytes_used": p.UsedBytes,
			"percent_used": p.Used, "max_avail": p.MaxAvail,
		}
		if t := traffic[p.ID]; t != nil {
			n := t.Total
			maps.Copy(use, object{"rd": n.ReadOps, "rd_bytes": n.ReadBytes, "wr": n.WriteOps, "wr_bytes": n.WriteBytes})
		}
		if detail {
			data, n, k := p.StoredBytes-p.OmapBytes, replicas[p.ID], uint64(max(p.K, 1))
			maps.Copy(use, object{
				"stored_data": data, "stored_omap": p.OmapBytes, "data_bytes_used": n * data / k,
				"omap_bytes_used": n * p.OmapBytes, "avail_raw": n * p.MaxAvail / k,
				"quota_objects": p.QuotaCount, "quota_bytes": p.QuotaBytes, "stored_raw": p.UsedBytes,
				"dirty": 0, "compress_bytes_used": 0, "compress_under_bytes": 0, // there are no cache tiers and no compression
			})
		}
		return object{"name": p.Name, "id": p.ID, "stats": use}
	})
	return Reply{JSON: object{"stats": stats, "stats_by_class": classes, "pools": pools}, Text: func() string {
		headings := "POOL<|ID|PGS|STORED|OBJECTS|USED|%USED|MAX AVAIL"
		if detail {
			headings += "|QUOTA OBJECTS|QUOTA BYTES"
		}
		return "--- RAW STORAGE ---\n" + table("CLASS<|SIZE|AVAIL|USED|RAW USED|%RAW USED", append(raw, total.row("TOTAL"))) +
			"\n\n--- POOLS ---\n" + table(headings, each(d.Pools, func(p status.PoolUse) []any {
			row := []any{p.Name, p.ID, p.PGs, size(p.StoredBytes), p.Objects, size(p.UsedBytes), fixed(100*p.Used, 2), size(p.MaxAvail)}
			if detail {
				row = append(row, quota(p.QuotaCount, count), quota(p.QuotaBytes, size))
			}
			return row
		}))
	}}
}

// logLevels lists Ceph's log levels in order of increasing severity, and logPriorities maps them to the labels that
// Ceph prints.
var (
	logLevels     = []string{"debug", "info", "sec", "warn", "error"}
	logPriorities = map[string]string{"info": "[INF]", "warn": "[WRN]", "error": "[ERR]"}
)

func logLast(q *request) Reply {
	last, least := q.number("num", 20), slices.Index(logLevels, q.choice("level", strings.Join(logLevels, " ")))
	channel := cmp.Or(q.choice("channel", "* cluster audit"), "cluster")
	log := only(ask[status.LogLines](q, "log", Args{"last": fmt.Sprint(math.MaxInt32)}).Lines, func(l status.LogLine) bool {
		return slices.Index(logLevels, l.Level) >= least && (channel == "*" || channel == l.Channel)
	})
	log = log[max(0, len(log)-int(last)):]
	return Reply{
		JSON: each(log, func(l status.LogLine) object {
			return object{
				"name": l.Who, "stamp": l.TimeMS.Timestamp(), "seq": l.Seq, "channel": l.Channel, "priority": logPriorities[l.Level], "message": l.Text,
			}
		}),
		Text: lines(log, func(l status.LogLine) string {
			text := strings.ReplaceAll(l.Text, "\n", " ")
			return fmt.Sprintf("%s %s (%[2]s) %d : %s %s %s", l.TimeMS.Timestamp(), l.Who, l.Seq, l.Channel, logPriorities[l.Level], text)
		}),
	}
}

// balancerStatus reports the balancer's state. Zeph's balancer has no stored plans.
func balancerStatus(q *request) Reply {
	b := ask[status.Balancer](q, "balancer status", nil)
	return Reply{JSON: object{
		"active": b.Active, "mode": b.Mode, "plans": []string{}, "last_optimize_started": ctime(b.PlannedMS),
		"optimize_result": b.Reason, "no_optimization_needed": b.State == status.BalancerResting,
	}}
}

// authList lists the entities without their keys, which the monitors do not send in bulk.
func authList(q *request) Reply {
	return Reply{JSON: object{"auth_dump": each(ask[status.AuthList](q, "auth ls", nil).Entities, func(e status.AuthEntity) object {
		return object{"entity": e.Entity, "caps": e.Caps}
	})}}
}
