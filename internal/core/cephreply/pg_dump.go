package cephreply

import (
	"maps"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// pgDump returns the sections that the argument "dumpcontents" selects.
func pgDump(q *request) Reply {
	contents := q.list("dumpcontents", "all summary sum pools osds pgs pgs_brief")
	if len(contents) == 0 || slices.Contains(contents, "all") {
		contents = []string{"all"}
	}
	t := q.pgs()
	dump, texts := object{"pg_ready": t.Known}, []func() string(nil)
	for _, name := range contents {
		section := t.section(q, name)
		if name == "all" || name == "summary" || name == "sum" {
			section.JSON = object{"pg_map": section.JSON}
		}
		maps.Copy(dump, section.JSON.(object))
		texts = append(texts, section.Text)
	}
	return Reply{JSON: dump, Text: lines(texts, func(text func() string) string { return text() })}
}

func pgDumpJSON(q *request) Reply { return Reply{JSON: pgDump(q).JSON} }

const sumHeadings = "OBJECTS|MISSING_ON_PRIMARY|DEGRADED|MISPLACED|UNFOUND|BYTES|OMAP_BYTES*|OMAP_KEYS*|LOG|DISK_LOG"

// sumRow returns a name followed by the cells for sumHeadings.
func sumRow(name any, s *statSum, log uint64) []any {
	return []any{name, s.Objects, unmeasured, s.Degraded, s.Misplaced, s.Unfound, s.Bytes, unmeasured, unmeasured, log, log}
}

// section returns one part of a dump. Its JSON is an object.
func (t *pgTable) section(q *request, name string) Reply {
	switch name {
	case "all":
		all, texts := object{}, []func() string(nil)
		for name := range strings.FieldsSeq("sum pgs pools osds") {
			section := t.section(q, name)
			maps.Copy(all, section.JSON.(object))
			texts = append(texts, section.Text)
		}
		return Reply{JSON: all, Text: lines(texts, func(text func() string) string { return text() + "\n" })}
	case "pgs_brief":
		return Reply{JSON: object{"pg_stats": each(t.PGs, brief)}, Text: func() string { return briefTable(t.PGs) }}
	case "pgs":
		pgs := each(t.PGs, t.full)
		return Reply{JSON: object{"pg_stats": pgs}, Text: func() string {
			const headings = "PG_STAT<|" + sumHeadings + "|STATE|STATE_STAMP|VERSION|REPORTED|UP|UP_PRIMARY|ACTING|ACTING_PRIMARY|" +
				"LAST_SCRUB|SCRUB_STAMP|LAST_DEEP_SCRUB|DEEP_SCRUB_STAMP|SNAPTRIMQ_LEN"
			return table(headings, each(pgs, func(p fullPG) []any {
				return append(sumRow(p.ID, &p.Sum, p.Log), p.State, p.Changed, p.Version, p.Reported, osdSet(p.Up), int32(p.UpPrimary),
					osdSet(p.Acting), int32(p.Primary), unmeasured, p.Scrubbed, unmeasured, p.Deep, 0)
			}))
		}}
	case "pools":
		sums := each(t.pools, func(p status.Pool) *pgSum {
			s := t.sum(p.Name)
			s.Pool, s.PGs = p.ID, p.PGNum
			return s
		})
		rows := each(sums, func(s *pgSum) []any { return sumRow(s.Pool, &s.Sum, s.Log) })
		return Reply{JSON: object{"pool_stats": sums}, Text: sprintf("%s", table("POOLID<|"+sumHeadings, rows))}
	case "osds":
		return osdStats(q)
	}
	s, all := t.sum(""), ask[status.OSDDF](q, "osd df", nil).All
	osds := usage(&all)
	osds["num_osds"] = t.status.OSDs.Total
	stamp := t.status.TimeMS.Timestamp()
	return Reply{
		JSON: object{"version": t.status.Epoch, "stamp": stamp, "last_osdmap_epoch": t.status.Epoch, "pg_stats_sum": s, "osd_stats_sum": osds},
		Text: sprintf("version %d\nstamp %s\nlast_osdmap_epoch %[1]d\n%[3]s", t.status.Epoch, stamp,
			table("PG_STAT<|"+sumHeadings, [][]any{sumRow("sum", &s.Sum, s.Log)})),
	}
}

// usage returns the JSON fields that appear both in per-OSD statistics and in the total for all OSDs.
func usage(o *status.OSDUse) object {
	return object{
		"kb": o.SizeBytes >> 10, "kb_used": o.UsedBytes >> 10, "kb_avail": o.AvailBytes >> 10, "num_pgs": o.PGs, "num_osds": 1,
		"statfs": object{"total": o.SizeBytes, "available": o.AvailBytes},
	}
}

func osdStats(q *request) Reply {
	osds, peers := make(map[osdmap.OSDID]status.OSD), make(map[osdmap.OSDID][]osdmap.OSDID)
	for _, o := range ask[status.OSDList](q, "osd ls", nil).OSDs {
		osds[o.ID], peers[o.ID] = o, []osdmap.OSDID{}
	}
	for _, h := range ask[status.Heartbeats](q, "heartbeat matrix", nil).OSDs {
		peers[h.OSD] = append(peers[h.OSD], h.Peer)
	}
	var rows [][]any
	stats := each(ask[status.OSDDF](q, "osd df", nil).OSDs, func(u status.OSDUse) object {
		stat, o := usage(&u), osds[u.ID]
		maps.Copy(stat, object{"osd": u.ID, "up_from": o.UpFrom, "hb_peers": peers[u.ID], "perf_stat": perfStat(&o)})
		rows = append(rows, []any{
			int32(u.ID), size(u.UsedBytes), size(u.AvailBytes), size(u.UsedBytes), size(u.SizeBytes), osdSet(peers[u.ID]), u.PGs, u.Primary,
		})
		return stat
	})
	return Reply{JSON: object{"osd_stats": stats}, Text: sprintf("%s", table("OSD_STAT<|USED|AVAIL|USED_RAW|TOTAL|HB_PEERS|PG_SUM|PRIMARY_PG_SUM", rows))}
}
