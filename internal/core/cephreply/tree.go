package cephreply

import (
	"fmt"
	"maps"
	"math/big"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// withOSDs returns the nodes of the OSDs that match, along with their ancestor buckets.
func withOSDs(nodes []node, matches func(id int32) bool) []node {
	nodes = only(nodes, func(n node) bool { return slices.ContainsFunc(n.osds, matches) })
	kept := make(map[int32]bool)
	for _, n := range nodes {
		kept[n.id] = true
	}
	for i, n := range nodes {
		nodes[i].osds, nodes[i].children = only(n.osds, matches), only(n.children, func(id int32) bool { return kept[id] })
	}
	return nodes
}

// osdState returns an OSD's status word, reweight and primary affinity.
func (h *hierarchy) osdState(id int32) (word string, reweight, affinity status.Decimal) {
	o, exists := h.m.OSD(osdmap.OSDID(id))
	switch {
	case !exists:
		return "DNE", 0, 0
	case o.Destroyed:
		word = "destroyed"
	case o.Up:
		word = "up"
	default:
		word = "down"
	}
	return word, status.OfWeight(o.Weight), status.OfWeight(o.PrimaryAffinity)
}

// osdTree returns the buckets and OSDs. If states are given, it includes only matching OSDs and their ancestors.
func osdTree(q *request) Reply {
	h, bucket := q.hierarchy(), q.args["bucket"]
	nodes, strays := h.all(false), h.strays()
	if bucket != "" {
		nodes, strays = h.from(q, bucket), nil
	}
	if states := q.list("states", "up down in out destroyed"); len(states) > 0 {
		matches := func(id int32) bool {
			word, reweight, _ := h.osdState(id)
			has := map[string]bool{word: true, "in": reweight > 0, "out": reweight == 0}
			return !slices.ContainsFunc(states, func(state string) bool { return !has[state] })
		}
		nodes, strays = withOSDs(nodes, matches), withOSDs(strays, matches)
	}
	var rows [][]any
	describe := func(n node) object {
		o, row := h.object(n), []any{n.id, n.class, fixed(n.weight, 5), n.label()}
		if n.id >= 0 {
			word, reweight, affinity := h.osdState(n.id)
			exists := 1
			if word == "DNE" {
				exists = 0
			}
			maps.Copy(o, object{"exists": exists, "status": word, "reweight": reweight, "primary_affinity": affinity})
			row = append(row, word, fixed(reweight, 5), fixed(affinity, 5))
		}
		rows = append(rows, row)
		return o
	}
	tree := object{"nodes": each(nodes, describe)}
	if bucket == "" {
		tree["stray"] = each(strays, describe)
	}
	return Reply{JSON: tree, Text: func() string { return table("ID|CLASS|WEIGHT|TYPE NAME<|STATUS|REWEIGHT|PRI-AFF", rows) }}
}

// dfNodes returns the nodes that the arguments of "osd df" select, and the selected OSDs that are in no bucket.
func dfNodes(q *request, h *hierarchy) (nodes, strays []node) {
	by, filter := q.choice("filter_by", "class name"), q.args["filter"]
	inClass := func(id int32) bool { return slices.Contains(h.Devices, device{id, filter}) }
	switch isClass := slices.ContainsFunc(h.Devices, func(d device) bool { return d.Class == filter }); {
	case filter == "" && by != "":
		q.fail(EINVAL, "osd df: the %s is missing", by)
	case filter == "":
		return h.all(false), h.strays()
	case isClass && by != "name":
		return withOSDs(h.all(false), inClass), nil
	case by == "class":
		q.fail(ENOENT, "no OSD has the device class %q; to list the classes: zeph osd tree", filter)
	}
	return h.from(q, filter), nil
}

func osdDF(q *request) Reply {
	h, asTree := q.hierarchy(), q.choice("output_method", "plain tree") == "tree"
	nodes, strays := dfNodes(q, h)
	use := make(map[int32]*status.OSDUse)
	for _, o := range ask[status.OSDDF](q, "osd df", nil).OSDs {
		use[int32(o.ID)] = &o
	}
	spaceOf := func(osds ...int32) (s space) {
		for _, id := range osds {
			if use[id] != nil {
				s.add(use[id])
			}
		}
		return s
	}
	osds := osdsIn(slices.Concat(nodes, strays))
	total := spaceOf(osds...)
	average := percent(total.used, total.size)
	relative := func(s space) status.Decimal { return status.Share(uint64(percent(s.used, s.size)), uint64(average)) }
	var rows [][]any
	describe := func(n node) object {
		o, s := h.object(n), spaceOf(n.osds...)
		maps.Copy(o, object{
			"reweight": -1, "kb": s.size >> 10, "kb_used": s.used >> 10, "kb_avail": s.avail >> 10,
			"utilization": percent(s.used, s.size), "var": relative(s), "pgs": 0,
		})
		row := []any{
			n.id, n.class, fixed(n.weight, 5), "-", size(s.size), size(s.used), size(s.avail), fixed(percent(s.used, s.size), 2), fixed(relative(s), 2), "-", "",
		}
		if u := use[n.id]; u != nil {
			word, reweight, _ := h.osdState(n.id)
			o["reweight"], o["pgs"], o["status"] = reweight, u.PGs, word
			row[3], row[9], row[10] = fixed(reweight, 5), u.PGs, word
		}
		if asTree {
			row = append(row, n.label())
		}
		rows = append(rows, row)
		return o
	}
	headings := "ID|CLASS|WEIGHT|REWEIGHT|SIZE|RAW USE|AVAIL|%USE|VAR|PGS|STATUS"
	if asTree {
		headings += "|TYPE NAME<"
	} else {
		nodes = only(nodes, func(n node) bool { return n.id >= 0 })
		slices.SortStableFunc(nodes, func(x, y node) int { return int(x.id - y.id) })
		nodes = slices.CompactFunc(nodes, func(x, y node) bool { return x.id == y.id })
	}
	spaces := only(each(osds, func(id int32) space { return spaceOf(id) }), func(s space) bool { return s.size > 0 })
	least, most, deviation := status.Decimal(0), status.Decimal(0), status.Decimal(0)
	if ratios := each(spaces, relative); len(ratios) > 0 {
		least, most = slices.Min(ratios), slices.Max(ratios)
		deviation = rootMeanSquare(each(spaces, func(s space) status.Decimal { return percent(s.used, s.size) - average }))
	}
	report := object{"nodes": each(nodes, describe), "stray": each(strays, describe), "summary": object{
		"total_kb": total.size >> 10, "total_kb_used": total.used >> 10, "total_kb_avail": total.avail >> 10,
		"average_utilization": average, "min_var": least, "max_var": most, "dev": deviation,
	}}
	return Reply{JSON: report, Text: func() string {
		sum := []any{"", "", "", "TOTAL", size(total.size), size(total.used), size(total.avail), fixed(average, 2)}
		return fmt.Sprintf("%s\nMIN/MAX VAR: %s/%s  STDDEV: %s", table(headings, append(rows, sum)), fixed(least, 2), fixed(most, 2), fixed(deviation, 2))
	}}
}

// rootMeanSquare returns the root mean square of values, which must not be empty. Each value must be within ±100, so
// that its square fits in an int64.
func rootMeanSquare(values []status.Decimal) status.Decimal {
	mean := int64(0)
	for _, v := range values {
		mean += int64(v*v) / int64(len(values))
	}
	return status.Decimal(new(big.Int).Sqrt(big.NewInt(mean)).Int64())
}
