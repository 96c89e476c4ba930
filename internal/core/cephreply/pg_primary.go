package cephreply

import (
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// askPrimary sends a command to the primary of the PG that the argument "pgid" names.
func askPrimary[T any](q *request, name string) *T {
	return ask[T](q, name, Args{"to_pg": q.args["pgid"]})
}

// pgQuery implements "pg query". It combines the PG's live state, fetched from its primary, with the primary's last
// report to the monitors.
func pgQuery(q *request) Reply {
	t := q.pgs()
	stats, p := t.full(t.pg(q)), askPrimary[status.Query](q, "pg query")
	stats.ID = "" // Ceph's reply has the PG id outside the stats object
	state := object{"name": "Started/Primary/Peering"}
	if hasState(p.State, "active") || hasState(p.State, "peered") {
		state["name"] = "Started/Primary/Active"
	}
	if len(p.Why) > 0 {
		state["comment"] = strings.Join(p.Why, "; ")
	}
	if len(p.Blocked) > 0 {
		state["peering_blocked_by"] = each(p.Blocked, func(id osdmap.OSDID) object { return object{"osd": id} })
	}
	return Reply{JSON: object{
		"state": cephState(p.State), "epoch": p.Epoch, "up": p.Up, "acting": p.Acting, "snap_trimq": "[]", "snap_trimq_len": 0, "recovery_state": []object{state},
		"info": object{"pgid": p.PG, "last_update": stats.Version, "stats": stats, "history": object{
			"same_interval_since": stats.Mapped, "last_epoch_clean": stats.Clean, "last_scrub_stamp": stats.Scrubbed, "last_deep_scrub_stamp": stats.Deep,
		}},
	}}
}

// head is the snapshot id of an object's current version.
const head = -2

// snapOf returns the value that identifies a clone in Ceph's replies. If the object is not a clone, it returns its
// second argument. Ceph identifies a clone by snapshot id, but that id is not available here, so the object version
// that the clone preserves is used instead.
func snapOf(clone string, otherwise any) any {
	if clone == "" {
		return otherwise
	}
	return clone
}

func pgUnfound(q *request) Reply {
	reported, u := q.pgs().pg(q), askPrimary[status.Unfound](q, "pg unfound list")
	n := uint64(len(u.Objects))
	if u.More {
		n = max(n, reported.Unfound)
	}
	if n == 0 {
		u.Asked, u.ToAsk = nil, nil
	}
	withStatus := func(ids []osdmap.OSDID, text string) []object {
		return each(ids, func(id osdmap.OSDID) object {
			return object{"osd": strings.TrimPrefix(id.String(), "osd."), "status": text}
		})
	}
	return Reply{JSON: object{
		"num_unfound": n, "more": u.More, "available_might_have_unfound": true,
		"might_have_unfound": append(withStatus(u.Asked, "already probed"), withStatus(u.ToAsk, "osd is down")...),
		"objects": each(u.Objects, func(o status.UnfoundOne) object {
			return object{"oid": object{"oid": o.Name, "namespace": o.Namespace, "key": "", "snapid": snapOf(o.Clone, head)}, "need": o.Need, "have": o.Prior}
		}),
	}}
}

func inconsistentPGs(q *request) Reply {
	pgs := only(q.pgs().selected(q, holds), func(p status.PG) bool { return hasState(p.State, "inconsistent") })
	ids := Reply{JSON: each(pgs, func(p status.PG) string { return p.PG })}
	ids.Text = sprintf("%s", ids.Format("json"))
	return ids
}

// inconsistentObjects lists the findings of a PG's last scrub. It uses Zeph's error names, not Ceph's.
func inconsistentObjects(q *request) Reply {
	p, found := q.pgs().pg(q), askPrimary[status.Inconsistent](q, "pg list-inconsistent")
	return Reply{JSON: object{"epoch": p.Interval, "inconsistents": each(found.Objects, func(o status.InconsistentOne) object {
		all := []string{}
		shards := each(o.Copies, func(c status.CopyState) object {
			all = append(all, c.Errors...)
			return object{"osd": c.OSD, "primary": c.OSD == p.Primary, "errors": append([]string{}, c.Errors...)}
		})
		slices.Sort(all)
		return object{
			"object": object{"name": o.Name, "nspace": o.Namespace, "locator": "", "snap": snapOf(o.Clone, "head")},
			"errors": []string{}, "union_shard_errors": slices.Compact(all), "shards": shards,
		}
	})}}
}
