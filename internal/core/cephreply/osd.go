package cephreply

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// osdCounts counts OSDs as in Ceph's osdmap section.
func osdCounts(s *status.Status) object {
	return object{
		"epoch": s.Epoch, "num_osds": s.OSDs.Total, "num_up_osds": s.OSDs.Up, "num_in_osds": s.OSDs.In, "num_remapped_pgs": pgsIn(s, "remapped"),
	}
}

func osdStat(q *request) Reply {
	s := ask[status.Status](q, "status", nil)
	text := fmt.Sprintf("%d osds: %d up, %d in; epoch: e%d", s.OSDs.Total, s.OSDs.Up, s.OSDs.In, s.Epoch)
	if n := pgsIn(s, "remapped"); n > 0 {
		text += fmt.Sprintf("; %d remapped pgs", n)
	}
	if len(s.Flags) > 0 {
		text += "\nflags " + commas(s.Flags)
	}
	return Reply{JSON: osdCounts(s), Text: sprintf("%s", text)}
}

func osdList(q *request) Reply {
	ids := []int32{}
	if m := q.osdmap(); m != nil {
		for id := range m.OSDs() {
			ids = append(ids, int32(id))
		}
	}
	return listed(ids)
}

// osd looks up an OSD by its name or number.
func (q *request) osd(name string) *status.OSD {
	id := q.osdID(name)
	for _, o := range ask[status.OSDList](q, "osd ls", nil).OSDs {
		if o.ID == id {
			return &o
		}
	}
	q.noOSD(ENOENT, id)
	return new(status.OSD)
}

// locationOf returns the names of an OSD's ancestor buckets, keyed by bucket type.
func locationOf(o *status.OSD) map[string]string {
	location := make(map[string]string)
	for _, at := range o.Location {
		kind, name, _ := strings.Cut(at, "=")
		location[kind] = name
	}
	return location
}

func osdFind(q *request) Reply {
	o := q.osd(q.args["id"])
	location := locationOf(o)
	return Reply{JSON: object{
		"osd": o.ID, "addrs": addrVector(o.Addrs["public.data"]), "osd_fsid": o.Store, "host": location["host"], "crush_location": location,
	}}
}

// dump returns the osdmap in Ceph's format, and its pools and OSDs.
func (q *request) dump() (all object, pools, osds []object) {
	m := q.osdmap()
	if m == nil {
		return nil, nil, nil
	}
	all = decode[object](m.Dump())
	objects := func(key string) []object { return each(all[key].([]any), func(o any) object { return o.(object) }) }
	pools = objects("pools")
	modes := make(map[string]string) // autoscale modes are not part of the osdmap
	for _, p := range ask[status.Pools](q, "pool ls", nil).Pools {
		modes[fmt.Sprint(p.ID)] = p.Autoscale
	}
	for _, p := range pools {
		p["pg_autoscale_mode"] = cmp.Or(modes[fmt.Sprint(p["pool"])], "off")
	}
	for _, p := range askIfAble[status.ErasureProfiles](q, "osd erasure-code-profile ls").Profiles {
		all["erasure_code_profiles"].(object)[p.Name] = profileValues(p)
	}
	osds = objects("osds")
	// Per-OSD and per-bucket flags have no history, so report them only for the current epoch.
	if q.number("epoch", 0) == 0 {
		all["crush_node_flags"] = q.groupFlags(osds)
	}
	return all, pools, osds
}

// groupFlags appends each OSD's individual flags to its "state" list in an "osd dump" reply, and returns the flags that
// are set on CRUSH buckets, keyed by bucket name.
func (q *request) groupFlags(osds []object) object {
	buckets := object{}
	for _, g := range askIfAble[status.Flags](q, "flag ls").Groups {
		at := slices.IndexFunc(osds, func(o object) bool { return fmt.Sprint("osd.", o["osd"]) == g.Name })
		if at < 0 {
			buckets[g.Name] = g.Flags
			continue
		}
		state := append(osds[at]["state"].([]any), each(g.Flags, func(flag string) any { return flag })...)
		slices.SortFunc(state, func(x, y any) int { return cmp.Compare(x.(string), y.(string)) })
		osds[at]["state"] = state
	}
	return buckets
}

func osdDump(q *request) Reply {
	all, pools, osds := q.dump()
	return Reply{JSON: all, Text: func() string {
		header := strings.Fields(`epoch fsid created modified flags crush_version full_ratio backfillfull_ratio nearfull_ratio
			require_min_compat_client min_compat_client require_osd_release`)
		line := func(key string) string { return fmt.Sprint(key, " ", all[key]) }
		text := slices.Concat(each(header, line), each(pools, poolLine), []string{line("max_osd")}, each(osds, osdLine))
		for _, key := range []string{"pg_upmap", "pg_upmap_items", "pg_temp"} {
			for _, entry := range all[key].([]any) {
				osds, _ := entry.(object)["osds"].([]any)
				moves, _ := entry.(object)["mappings"].([]any)
				for _, move := range moves {
					osds = append(osds, move.(object)["from"], move.(object)["to"])
				}
				text = append(text, fmt.Sprintf("%s %v [%s]", key, entry.(object)["pgid"], commas(osds)))
			}
		}
		return strings.Join(text, "\n")
	}}
}

// osdLine formats one OSD's line in the text output of "osd dump".
func osdLine(o object) string {
	word := func(key, set, unset string) string {
		return map[string]string{"1": set, "0": unset}[fmt.Sprint(o[key])]
	}
	return fmt.Sprintf("osd.%v %s %s weight %v up_from %v up_thru %v down_at %v last_clean_interval [%v,%v) v2:%v v2:%v %s %v",
		o["osd"], word("up", "up  ", "down"), word("in", "in ", "out"), o["weight"], o["up_from"], o["up_thru"], o["down_at"],
		o["last_clean_begin"], o["last_clean_end"], o["public_addr"], o["cluster_addr"], commas(o["state"].([]any)), o["uuid"])
}

func osdInfo(q *request) Reply {
	_, _, osds := q.dump()
	if q.args["id"] == "" {
		return Reply{JSON: osds, Text: lines(osds, osdLine)}
	}
	id := q.osdID(q.args["id"])
	if osds = only(osds, func(o object) bool { return fmt.Sprint("osd.", o["osd"]) == id.String() }); len(osds) == 0 {
		return q.noOSD(EINVAL, id)
	}
	return Reply{JSON: osds[0], Text: lines(osds, osdLine)}
}

func maxOSD(q *request) Reply {
	m := q.osdmap()
	if m == nil {
		return Reply{}
	}
	return Reply{JSON: object{"epoch": m.Epoch(), "max_osd": m.MaxOSD()}, Text: sprintf("max_osd = %d in epoch %d", m.MaxOSD(), m.Epoch())}
}

// osdStatus prints the same table as Ceph's status module, which has no JSON form. The I/O rate columns have no values,
// because Zeph does not measure rates per OSD.
func osdStatus(q *request) Reply {
	osds := ask[status.OSDDF](q, "osd df", nil).OSDs
	if bucket := q.args["bucket"]; bucket != "" {
		below := osdsIn(q.hierarchy().from(q, bucket))
		osds = only(osds, func(o status.OSDUse) bool { return slices.Contains(below, int32(o.ID)) })
	}
	_, _, dumped := q.dump()
	states := make(map[string]string)
	for _, o := range dumped {
		states[fmt.Sprint("osd.", o["osd"])] = commas(o["state"].([]any))
	}
	return Reply{Text: sprintf("%s", table("ID|HOST<|USED|AVAIL|WR OPS|WR DATA|RD OPS|RD DATA|STATE<", each(osds, func(o status.OSDUse) []any {
		return []any{
			int32(o.ID), o.Host, shortSize(o.UsedBytes), shortSize(o.AvailBytes), unmeasured, unmeasured, unmeasured, unmeasured, states[o.ID.String()],
		}
	})))}
}

// perfStat returns an OSD's latencies. In Zeph a commit includes applying the write, so the commit and apply latencies
// are equal.
func perfStat(o *status.OSD) object {
	ms, ns := (o.CommitUS+500)/1000, o.CommitUS*1000
	return object{"commit_latency_ms": ms, "apply_latency_ms": ms, "commit_latency_ns": ns, "apply_latency_ns": ns}
}

func osdPerf(q *request) Reply {
	infos, rows := []object{}, [][]any(nil)
	for _, o := range ask[status.OSDList](q, "osd ls", nil).OSDs {
		perf := perfStat(&o)
		infos = append(infos, object{"id": o.ID, "perf_stats": perf})
		rows = append(rows, []any{int32(o.ID), perf["commit_latency_ms"], perf["apply_latency_ms"]})
	}
	return Reply{
		JSON: object{"pg_ready": ask[status.Status](q, "status", nil).Known, "osdstats": object{"osd_perf_infos": infos}},
		Text: sprintf("%s", table("osd|commit_latency(ms)|apply_latency(ms)", rows)),
	}
}

func osdBlockedBy(q *request) Reply {
	l, blocked := ask[status.PGList](q, "pg dump", nil), make(map[osdmap.OSDID]int)
	for _, p := range l.PGs {
		for _, id := range p.Blocked {
			blocked[id]++
		}
	}
	ids := slices.Sorted(maps.Keys(blocked))
	infos := each(ids, func(id osdmap.OSDID) object { return object{"id": id, "num_blocked": blocked[id]} })
	return Reply{
		JSON: object{"pg_ready": l.Known, "osd_blocked_by": object{"osd_blocked_by_infos": infos}},
		Text: sprintf("%s", table("osd|num_blocked", each(ids, func(id osdmap.OSDID) []any { return []any{int32(id), blocked[id]} }))),
	}
}

func objectMap(q *request) Reply {
	m := ask[status.PGMap](q, "pg map", Args{"pool": q.args["pool"], "object": q.args["object"], "namespace": q.args["nspace"]})
	name, raw := m.Object, fmt.Sprintf("%d.%x", m.PoolID, m.Hash)
	if m.Namespace != "" {
		name = m.Namespace + "/" + name
	}
	return Reply{
		JSON: object{
			"epoch": m.Epoch, "pool": m.Pool, "pool_id": m.PoolID, "objname": name, "raw_pgid": raw, "pgid": m.PG,
			"up": withHoles(m.Up), "up_primary": m.UpPrimary, "acting": withHoles(m.Acting), "acting_primary": m.Primary,
		},
		Text: sprintf("osdmap e%d pool '%s' (%d) object '%s' -> pg %s (%s) -> up (%s, p%d) acting (%s, p%d)",
			m.Epoch, m.Pool, m.PoolID, name, raw, m.PG, osdSet(m.Up), m.UpPrimary, osdSet(m.Acting), m.Primary),
	}
}

func osdOkToStop(q *request) Reply {
	ok := ask[status.OkToStop](q, "osd ok-to-stop", Args{"ids": q.args["ids"]})
	bad := make(map[string]bool)
	for _, risk := range ok.Bad {
		bad[risk.PG] = true
	}
	lists := make(map[string][]string)
	for _, p := range ask[status.PGList](q, "pg dump", nil).PGs {
		switch {
		case bad[p.PG]:
			lists["bad_become_inactive"] = append(lists["bad_become_inactive"], p.PG)
			if !hasState(p.State, "active") {
				lists["bad_already_inactive"] = append(lists["bad_already_inactive"], p.PG)
			}
		case ok.OK && slices.ContainsFunc(ok.OSDs, func(id osdmap.OSDID) bool { return slices.Contains(p.Acting, id) }):
			key := "ok_become_degraded"
			if hasState(p.State, "degraded") {
				key = "ok_become_more_degraded"
			}
			lists[key] = append(lists[key], p.PG)
		}
	}
	report := object{"ok_to_stop": ok.OK, "osds": ok.OSDs, "num_ok_pgs": max(0, ok.PGs-len(ok.Bad)), "num_not_ok_pgs": len(ok.Bad)}
	for key, pgs := range lists {
		report[key] = pgs
	}
	reply := Reply{JSON: report, Text: func() string { return Reply{JSON: report}.Format("json") }}
	if ok.Unknown != "" && !ok.OK {
		reply.Err = &Error{EAGAIN, "cannot tell yet: " + ok.Unknown}
	} else if !ok.OK {
		reply.Err = &Error{EBUSY, fmt.Sprintf("unsafe to stop osd(s) at this time (%d PGs are or would become offline)", len(ok.Bad))}
	}
	return reply
}

// safeToDestroy implements "osd safe-to-destroy". If an OSD is still needed, the command fails in the plain output
// format but succeeds in JSON, as in Ceph.
func safeToDestroy(q *request) Reply {
	lists := map[string][]osdmap.OSDID{"safe_to_destroy": {}, "active": {}, "missing_stats": {}, "stored_pgs": {}}
	pgs := ask[status.PGList](q, "pg dump", nil).PGs
	var unsafe *Error
	for _, id := range q.osdIDs("ids") {
		key := "safe_to_destroy"
		switch safe := ask[status.SafeToDestroy](q, "osd safe-to-destroy", Args{"ids": id.String()}); {
		case safe.Safe:
		case len(safe.Bad) == 0:
			key, unsafe = "missing_stats", &Error{EAGAIN, "cannot tell yet: " + safe.Unknown}
		default:
			key = "stored_pgs"
			if slices.ContainsFunc(pgs, func(p status.PG) bool { return holds(&p, id) }) {
				key = "active"
			}
			unsafe = &Error{EBUSY, fmt.Sprintf("%v is still needed; to see why: zeph osd safe-to-destroy %d", id, id)}
		}
		lists[key] = append(lists[key], id)
	}
	if q.args["format"] == "plain" {
		return Reply{Err: unsafe}
	}
	return Reply{JSON: lists}
}
