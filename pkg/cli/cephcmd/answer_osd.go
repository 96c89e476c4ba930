package cephcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/clustercmd"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/mapinput"
	"zeph/pkg/cli/render"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

var cephOSDStat = &cephAnswer{json: answerFrom("status", func(s *status.Status) any { return osdCounts(s) })}

var cephOSDList = &cephAnswer{plain: linesOf[int32], json: answerFrom("osd ls", func(l *status.OSDList) any {
	ids := []int32{}
	for _, o := range l.OSDs {
		ids = append(ids, int32(o.ID))
	}
	return ids
})}

// cephOSDTree returns the buckets and OSDs. If states are given, it includes only matching OSDs and their ancestors.
var cephOSDTree = &cephAnswer{json: func(ctx context.Context, q cephQuestion) (any, error) {
	t, err := clustercmd.AskOSDTree(ctx, q, q.given["STATE"])
	if err != nil {
		return nil, err
	}
	types, err := typeIDs(ctx, q)
	if err != nil {
		return nil, err
	}
	nodes, stray := []object{}, []object{}
	for _, n := range t.Nodes {
		nodes = append(nodes, treeObject(&n, types))
	}
	for _, n := range t.Stray {
		stray = append(stray, treeObject(&n, types))
	}
	return object{"nodes": nodes, "stray": stray}, nil
}}

// cephOSDsBelow lists the OSDs under a bucket.
var cephOSDsBelow = &cephAnswer{plain: linesOf[int32], json: func(ctx context.Context, q cephQuestion) (any, error) {
	t, err := clustercmd.AskSubtree(ctx, q, q.given["BUCKET"][0], nil)
	if err != nil {
		return nil, err
	}
	ids := []int32{}
	for _, n := range t.Nodes {
		if n.ID >= 0 {
			ids = append(ids, n.ID)
		}
	}
	return ids, nil
}}

// typeIDs maps bucket type names to their ids, such as 1 for host.
func typeIDs(ctx context.Context, c app.Commander) (map[string]crush.TypeID, error) {
	m, err := c.Map(ctx)
	if err != nil {
		return nil, err
	}
	ids := make(map[string]crush.TypeID)
	for _, t := range m.Crush().Types {
		ids[t.Name] = t.ID
	}
	return ids, nil
}

func treeObject(n *status.TreeNode, types map[string]crush.TypeID) object {
	node := object{"id": n.ID, "name": n.Name, "type": n.Type, "type_id": types[n.Type]}
	if n.Type != "osd" {
		node["children"] = n.Children
		return node
	}
	maps.Copy(node, object{
		"device_class": n.Class, "crush_weight": n.CrushWeight, "depth": n.Depth, "exists": 1, "status": n.Status, "reweight": n.Reweight,
		"primary_affinity": n.PrimaryAffinity,
	})
	return node
}

var cephOSDDF = &cephAnswer{json: func(ctx context.Context, q cephQuestion) (any, error) {
	d, err := clustercmd.AskOSDDF(ctx, q, strings.Join(q.given["FILTER"], ""))
	if err != nil {
		return nil, err
	}
	average := percent(d.All.UsedBytes, d.All.SizeBytes)
	nodes := []object{}
	least, most, squares := math.Inf(1), 0.0, 0.0
	for _, o := range d.OSDs {
		used, relative := percent(o.UsedBytes, o.SizeBytes), 0.0
		if average > 0 {
			relative = used / average
		}
		if o.SizeBytes > 0 {
			least, most = min(least, relative), max(most, relative)
			squares += (used - average) * (used - average)
		}
		state := "down"
		if o.Up {
			state = "up"
		}
		nodes = append(nodes, object{
			"id": o.ID, "name": o.ID.String(), "type": "osd", "type_id": 0, "device_class": o.Class, "crush_weight": o.CrushWeight, "depth": 0,
			"reweight": o.Reweight, "kb": o.SizeBytes >> 10, "kb_used": o.UsedBytes >> 10, "kb_avail": o.AvailBytes >> 10,
			"utilization": used, "var": relative, "pgs": o.PGs, "status": state,
		})
	}
	return object{"nodes": nodes, "stray": []any{}, "summary": object{
		"total_kb": d.All.SizeBytes >> 10, "total_kb_used": d.All.UsedBytes >> 10, "total_kb_avail": d.All.AvailBytes >> 10,
		"average_utilization": average, "min_var": min(least, most), "max_var": most, "dev": math.Sqrt(squares / float64(max(len(nodes), 1))),
	}}, nil
}}

func percent(part, whole uint64) float64 {
	if whole == 0 {
		return 0
	}
	return 100 * float64(part) / float64(whole)
}

var cephOSDPerf = &cephAnswer{json: answerFrom("osd ls", func(l *status.OSDList) any {
	infos := []object{}
	for _, o := range l.OSDs {
		ms := (o.CommitUS + 500) / 1000
		infos = append(infos, object{"id": o.ID, "perf_stats": object{
			"commit_latency_ms": ms, "apply_latency_ms": ms, "commit_latency_ns": o.CommitUS * 1000, "apply_latency_ns": o.CommitUS * 1000,
		}})
	}
	return object{"osdstats": object{"osd_perf_infos": infos}}
})}

var cephOSDDump = &cephAnswer{plain: osdDumpText, json: func(ctx context.Context, q cephQuestion) (any, error) {
	epoch := osdmap.Epoch(0)
	if given := q.given["EPOCH"]; len(given) > 0 {
		var err error
		if epoch, err = cmdline.ParseEpoch(given[0]); err != nil {
			return nil, err
		}
	}
	m, err := mapinput.MapAt(ctx, q, epoch)
	if err != nil {
		return nil, err
	}
	return json.RawMessage(m.Dump()), nil
}}

var cephOSDFind = &cephAnswer{plain: alwaysJSON, json: func(ctx context.Context, q cephQuestion) (any, error) {
	o, err := askOSD(ctx, q, q.given["OSD"][0])
	if err != nil {
		return nil, err
	}
	place := object{}
	for _, at := range o.Location {
		kind, name, _ := strings.Cut(at, "=")
		place[kind] = name
	}
	addr := strings.TrimPrefix(o.Addrs["public.data"], "tcp://")
	return object{"osd": o.ID, "addrs": object{"addrvec": []object{{"type": "v2", "addr": addr, "nonce": 0}}}, "osd_fsid": o.Store, "host": place["host"], "crush_location": place}, nil
}}

var cephDF = &cephAnswer{plain: dfText, json: func(ctx context.Context, q cephQuestion) (any, error) {
	d, err := app.Ask[status.DF](ctx, q, "df", nil)
	if err != nil {
		return nil, err
	}
	osds, err := app.Ask[status.OSDDF](ctx, q, "osd df", nil)
	if err != nil {
		return nil, err
	}
	space := func(size, used, avail uint64) object {
		return object{
			"total_bytes": size, "total_avail_bytes": avail, "total_used_bytes": used, "total_used_raw_bytes": used,
			"total_used_raw_ratio": percent(used, size) / 100,
		}
	}
	byClass := make(map[string][3]uint64)
	for _, o := range osds.OSDs {
		if o.Class != "" {
			sum := byClass[o.Class]
			byClass[o.Class] = [3]uint64{sum[0] + o.SizeBytes, sum[1] + o.UsedBytes, sum[2] + o.AvailBytes}
		}
	}
	classes := object{}
	for class, sum := range byClass {
		classes[class] = space(sum[0], sum[1], sum[2])
	}
	if d.Pools, err = onlyPool(q, d.Pools, func(p status.PoolUse) string { return p.Name }); err != nil {
		return nil, err
	}
	pools := []object{}
	for _, p := range d.Pools {
		pools = append(pools, object{"name": p.Name, "id": p.ID, "stats": object{
			"stored": p.StoredBytes, "objects": p.Objects, "kb_used": (p.UsedBytes + 1023) >> 10, "bytes_used": p.UsedBytes, "percent_used": p.Used,
			"max_avail": p.MaxAvail, "quota_objects": p.QuotaCount, "quota_bytes": p.QuotaBytes, "stored_raw": p.UsedBytes, "pgs": p.PGs,
		}})
	}
	stats := space(d.SizeBytes, d.UsedBytes, d.AvailBytes)
	stats["num_osds"] = len(osds.OSDs)
	return object{"stats": stats, "stats_by_class": classes, "pools": pools}, nil
}}

// cephOSDMap shows where an object is.
var cephOSDMap = &cephAnswer{json: func(ctx context.Context, q cephQuestion) (any, error) {
	m, err := app.Ask[status.PGMap](ctx, q, "pg map", app.Arguments{"pool": q.given["POOL"][0], "object": q.given["OBJECT"][0], "namespace": strings.Join(q.given["NAMESPACE"], "")})
	if err != nil {
		return nil, err
	}
	return object{
		"epoch": m.Epoch, "pool": m.Pool, "pool_id": m.PoolID, "objname": m.Object, "raw_pgid": fmt.Sprintf("%d.%x", m.PoolID, m.Hash), "pgid": m.PG,
		"up": m.Up, "up_primary": m.UpPrimary, "acting": m.Acting, "acting_primary": m.Primary,
	}, nil
}}

var cephConfig = &cephAnswer{json: answerFrom("config ls", func(c *status.Config) any {
	all := []object{}
	for _, s := range c.Settings {
		if s.Who != "default" {
			all = append(all, object{"section": s.Who, "name": s.Name, "value": s.Value, "level": "advanced", "can_update_at_runtime": true, "mask": ""})
		}
	}
	return all
})}

// cephConfigGet returns one setting of a daemon, or all of them.
var cephConfigGet = &cephAnswer{json: func(ctx context.Context, q cephQuestion) (any, error) {
	name := strings.Join(q.given["SETTING"], "")
	c, err := app.Ask[status.Config](ctx, q, "config get", app.Arguments{"who": here("DAEMON", q.given["DAEMON"][0]), "name": here("SETTING", name)})
	if err != nil {
		return nil, err
	}
	all := object{}
	for _, s := range c.Settings {
		all[s.Name] = object{"value": s.Value, "section": s.Who, "can_update_at_runtime": true}
	}
	if name != "" && len(c.Settings) == 1 {
		return c.Settings[0].Value, nil
	}
	return all, nil
}, plain: func(answer any) string {
	if value, ok := answer.(string); ok {
		return render.Plain(value)
	}
	var lines []string
	all := answer.(object)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		lines = append(lines, name+" = "+strconv.Quote(all[name].(object)["value"].(string)))
	}
	return strings.Join(lines, "\n")
}}
