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

// pools returns the named pool, or all pools if the name is empty.
func (q *request) pools(name string) []status.Pool {
	if name == "" {
		return ask[status.Pools](q, "pool ls", nil).Pools
	}
	return ask[status.Pools](q, "pool get", Args{"name": name}).Pools
}

// pool returns the pool that the argument "pool" names.
func (q *request) pool() status.Pool { return append(q.pools(q.args["pool"]), status.Pool{})[0] }

func lsPools(q *request) Reply {
	pools := q.pools("")
	return Reply{
		JSON: each(pools, func(p status.Pool) object { return object{"poolnum": p.ID, "poolname": p.Name} }),
		Text: lines(pools, func(p status.Pool) string { return fmt.Sprintf("%d %s", p.ID, p.Name) }),
	}
}

func poolList(q *request) Reply {
	if !q.isSet("detail", "detail") {
		return listed(each(q.pools(""), func(p status.Pool) string { return p.Name }))
	}
	_, pools, _ := q.dump()
	return Reply{Text: lines(pools, poolLine), JSON: each(pools, func(p object) object {
		p = maps.Clone(p)
		p["pool_id"] = p["pool"]
		delete(p, "pool")
		return p
	})}
}

// poolLine formats one pool's line in the text output of "osd dump".
func poolLine(p object) string {
	kind := "replicated"
	if profile := p["erasure_code_profile"]; profile != "" {
		kind = fmt.Sprint("erasure profile ", profile)
	}
	line := fmt.Sprintf("pool %v '%v' %s size %v min_size %v crush_rule %v object_hash rjenkins pg_num %v pgp_num %v",
		p["pool"], p["pool_name"], kind, p["size"], p["min_size"], p["crush_rule"], p["pg_num"], p["pg_placement_num"])
	unless := func(label, key string, usual any) {
		if fmt.Sprint(p[key]) != fmt.Sprint(usual) {
			line += fmt.Sprintf(" %s %v", label, p[key])
		}
	}
	unless("pg_num_target", "pg_num_target", p["pg_num"])
	unless("pgp_num_target", "pg_placement_num_target", p["pg_placement_num"])
	line += fmt.Sprintf(" autoscale_mode %v last_change %v", p["pg_autoscale_mode"], p["last_change"])
	unless("flags", "flags_names", "")
	unless("max_bytes", "quota_max_bytes", 0)
	unless("max_objects", "quota_max_objects", 0)
	line += fmt.Sprint(" stripe_width ", p["stripe_width"])
	if apps, _ := p["application_metadata"].(object); len(apps) > 0 {
		line += " application " + commas(slices.Sorted(maps.Keys(apps)))
	}
	return line
}

// poolIO returns the client I/O by pool. The map is empty if the client may not read it.
func (q *request) poolIO() map[osdmap.PoolID]*status.PoolIO {
	byPool := make(map[osdmap.PoolID]*status.PoolIO)
	for _, io := range askIfAble[status.PoolsIO](q, "pool io").Pools {
		byPool[io.ID] = &io
	}
	return byPool
}

// poolStats reports each pool's recovery and client traffic.
func poolStats(q *request) Reply {
	traffic, pgs := q.poolIO(), q.pgs()
	var texts []string
	stats := each(q.pools(q.args["pool_name"]), func(p status.Pool) object {
		recovery, io := object{}, object{}
		phrases := addRecovery(recovery, &pgs.sum(p.Name).Sum)
		if t := traffic[p.ID]; t != nil && t.Rate != (status.IO{}) {
			phrases = append(phrases, "client io "+addClientIO(io, t.Rate)[0])
		} else if t == nil && pgs.status.IO != (status.IO{}) {
			phrases = append(phrases, "client io is not available per pool; for the total: zeph status")
		}
		texts = append(texts, fmt.Sprintf("pool %s id %d\n  %s\n", p.Name, p.ID, cmp.Or(strings.Join(phrases, "\n  "), "nothing is going on")))
		return object{"pool_name": p.Name, "pool_id": p.ID, "recovery": recovery, "recovery_rate": object{}, "client_io_rate": io}
	})
	return Reply{JSON: stats, Text: listed(texts).Text}
}

// poolGet returns one property of a pool, or all of them.
func poolGet(q *request) Reply {
	p := q.pool()
	values := object{
		"size": p.Size, "min_size": p.MinSize, "pg_num": p.PGNum, "pgp_num": p.PGPNum, "crush_rule": p.Rule, "pg_autoscale_mode": cmp.Or(p.Autoscale, "off"),
	}
	flags := strings.Fields("hashpspool nodelete nopgchange nosizechange noscrub nodeep-scrub")
	for _, flag := range flags {
		values[flag] = slices.Contains(p.Flags, flag)
	}
	names := slices.Concat(strings.Fields("size min_size pg_num pgp_num crush_rule"), flags, []string{"pg_autoscale_mode"})
	if p.K > 0 {
		values["erasure_code_profile"], values["allow_ec_overwrites"], values["fast_read"] = p.Profile, true, 0
		names = append(names, "allow_ec_overwrites", "erasure_code_profile", "fast_read")
	}
	if name := q.choice("var", strings.Join(names, " ")+" all"); name != "" && name != "all" {
		names = []string{name}
	}
	reply := object{"pool": p.Name, "pool_id": p.ID}
	for _, name := range names {
		reply[name] = values[name]
	}
	return Reply{JSON: reply, Text: lines(names, func(name string) string { return fmt.Sprint(name, ": ", values[name]) })}
}

// quota formats a limit, where 0 means none.
func quota(limit uint64, format func(uint64) string) string {
	if limit == 0 {
		return "N/A"
	}
	return format(limit)
}

func poolQuota(q *request) Reply {
	p := q.pool()
	use := append(only(ask[status.DF](q, "df", nil).Pools, func(u status.PoolUse) bool { return u.ID == p.ID }), status.PoolUse{})[0]
	return Reply{
		JSON: object{
			"pool_name": p.Name, "pool_id": p.ID, "quota_max_objects": p.QuotaCount, "quota_max_bytes": p.QuotaBytes,
			"current_num_objects": use.Objects, "current_num_bytes": use.StoredBytes,
		},
		Text: sprintf("quotas for pool '%s':\n  max objects: %s\n  max bytes  : %s", p.Name,
			quota(p.QuotaCount, func(n uint64) string {
				return fmt.Sprintf("%s objects  (current num objects: %d objects)", count(n), use.Objects)
			}),
			quota(p.QuotaBytes, func(n uint64) string {
				return fmt.Sprintf("%s  (current num bytes: %d bytes)", size(n), use.StoredBytes)
			})),
	}
}

func poolApplications(q *request) Reply {
	pool, app := q.args["pool"], q.args["app"]
	byPool := make(map[string]object)
	for _, p := range q.pools(pool) {
		byPool[p.Name] = (object{})
		if p.Application != "" {
			byPool[p.Name][p.Application] = object{}
		}
	}
	switch {
	case app != "" && byPool[pool][app] == nil:
		return q.fail(ENOENT, "pool %q has no application %q", pool, app)
	case app != "":
		return Reply{JSON: byPool[pool][app]}
	case pool != "":
		return Reply{JSON: byPool[pool]}
	}
	return Reply{JSON: byPool}
}

// radosPools lists the pools. Like "rados lspools", it prints plain text regardless of the requested format.
func radosPools(q *request) Reply { return Reply{Text: poolList(q).Text} }

// radosDF reports the space used by each pool, including all replicas. In JSON output, the totals are in KiB.
func radosDF(q *request) Reply {
	d, pgs, traffic := ask[status.DF](q, "df", nil), q.pgs(), q.poolIO()
	if q.args["pool"] != "" {
		id := q.pool().ID
		d.Pools = only(d.Pools, func(p status.PoolUse) bool { return p.ID == id })
	}
	var rows [][]any
	pools := each(d.Pools, func(p status.PoolUse) object {
		s := pgs.sum(p.Name).Sum
		pool := object{
			"name": p.Name, "id": p.ID, "size_bytes": p.UsedBytes, "size_kb": (p.UsedBytes + 1023) >> 10, "num_objects": p.Objects,
			"num_object_clones": p.Clones, "num_object_copies": s.Copies, "num_objects_unfound": s.Unfound, "num_objects_degraded": s.Degraded,
			"compress_bytes_used": 0, "compress_under_bytes": 0,
		}
		io := []any{unmeasured, unmeasured, unmeasured, unmeasured}
		if t := traffic[p.ID]; t != nil {
			n := t.Total
			io = []any{n.ReadOps, size(n.ReadBytes), n.WriteOps, size(n.WriteBytes)}
			pool["read_ops"], pool["read_bytes"] = n.ReadOps, n.ReadBytes
			pool["write_ops"], pool["write_bytes"] = n.WriteOps, n.WriteBytes
		}
		counts := []any{p.Name, size(p.UsedBytes), p.Objects, p.Clones, s.Copies, unmeasured, s.Unfound, s.Degraded}
		rows = append(rows, slices.Concat(counts, io, []any{size(0), size(0)}))
		return pool
	})
	return Reply{
		JSON: object{
			"pools": pools, "total_objects": d.Objects, "total_used": d.UsedBytes >> 10, "total_avail": d.AvailBytes >> 10, "total_space": d.SizeBytes >> 10,
		},
		Text: sprintf("%s\n\ntotal_objects    %d\ntotal_used       %s\ntotal_avail      %s\ntotal_space      %s",
			table("POOL_NAME<|USED|OBJECTS|CLONES|COPIES|MISSING_ON_PRIMARY|UNFOUND|DEGRADED|RD_OPS|RD|WR_OPS|WR|USED COMPR|UNDER COMPR", rows),
			d.Objects, size(d.UsedBytes), size(d.AvailBytes), size(d.SizeBytes)),
	}
}
