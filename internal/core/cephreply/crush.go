package cephreply

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// hierarchy is an osdmap together with its CRUSH map. The CRUSH map is parsed from Ceph's format, so that it includes
// the shadow buckets of the device classes.
type hierarchy struct {
	m   *osdmap.Map
	raw json.RawMessage

	Devices []device
	Buckets []struct {
		ID     int32
		Name   string
		TypeID int    `json:"type_id"`
		Type   string `json:"type_name"`
		Weight crush.Weight
		Items  []item
	}
	Rules      []object
	Tunables   object
	WeightSets object `json:"choose_args"`
}

type item struct {
	ID     int32
	Weight crush.Weight
}

type device struct {
	ID    int32
	Class string
}

// hierarchy returns the CRUSH hierarchy of the latest osdmap, or an empty hierarchy if the request has failed.
func (q *request) hierarchy() *hierarchy {
	m := q.osdmap()
	if m == nil {
		return new(hierarchy)
	}
	raw := m.Crush().Dump()
	h := decode[hierarchy](raw)
	h.m, h.raw = m, raw
	names := make(map[int32]string)
	for _, b := range h.Buckets {
		names[b.ID] = b.Name
	}
	for _, b := range h.Buckets { // Ceph's order: buckets by name, and OSDs by id
		slices.SortFunc(b.Items, func(x, y item) int { return cmp.Or(strings.Compare(names[x.ID], names[y.ID]), cmp.Compare(x.ID, y.ID)) })
	}
	return &h
}

// node is a bucket or an OSD at one position in the hierarchy.
type node struct {
	id                int32
	name, kind, class string
	typeID, depth     int
	weight            status.Decimal
	children          []int32
	osds              []int32 // the OSDs at or below the node
}

// walk returns the subtrees rooted at the buckets for which isTop returns true, in pre-order.
func (h *hierarchy) walk(isTop func(id int32, name string) bool) (nodes []node) {
	buckets, classes := make(map[int32]int), make(map[int32]string)
	for i, b := range h.Buckets {
		buckets[b.ID] = i
	}
	for _, d := range h.Devices {
		classes[d.ID] = d.Class
	}
	var visit func(id int32, weight crush.Weight, depth int) []int32
	visit = func(id int32, weight crush.Weight, depth int) []int32 {
		n := osdNode(id, classes[id])
		n.weight, n.depth = status.OfWeight(weight), depth
		at := len(nodes)
		nodes = append(nodes, n)
		if id < 0 {
			b := &h.Buckets[buckets[id]]
			_, n.class, _ = strings.Cut(b.Name, "~")
			n.name, n.kind, n.typeID, n.children, n.osds = b.Name, b.Type, b.TypeID, []int32{}, nil
			for _, item := range b.Items {
				n.children, n.osds = append(n.children, item.ID), append(n.osds, visit(item.ID, item.Weight, depth+1)...)
			}
			nodes[at] = n
		}
		return n.osds
	}
	for _, id := range slices.Sorted(maps.Keys(buckets)) {
		if b := &h.Buckets[buckets[id]]; isTop(b.ID, b.Name) {
			visit(b.ID, b.Weight, 0)
		}
	}
	return nodes
}

func osdNode(id int32, class string) node {
	return node{id: id, name: fmt.Sprint("osd.", id), kind: "osd", class: class, osds: []int32{id}}
}

// all returns the nodes of every tree, optionally with the shadow trees of the device classes.
func (h *hierarchy) all(shadow bool) []node {
	hasParent := make(map[int32]bool)
	for _, b := range h.Buckets {
		for _, item := range b.Items {
			hasParent[item.ID] = true
		}
	}
	return h.walk(func(id int32, name string) bool { return !hasParent[id] && (shadow || !strings.Contains(name, "~")) })
}

// from returns the named bucket or OSD and its descendants.
func (h *hierarchy) from(q *request, name string) []node {
	nodes := h.walk(func(_ int32, bucket string) bool { return bucket == name })
	if len(nodes) == 0 {
		nodes = only(h.all(false), func(n node) bool { return n.name == name })
		nodes = nodes[:min(1, len(nodes))]
	}
	if len(nodes) == 0 {
		q.fail(ENOENT, "%q is not a bucket or an OSD; to list them: zeph osd tree", name)
	}
	return nodes
}

// strays returns the OSDs that are in no bucket.
func (h *hierarchy) strays() (nodes []node) {
	if h.m == nil {
		return nil
	}
	placed := osdsIn(h.all(false))
	for id := range h.m.OSDs() {
		if _, found := slices.BinarySearch(placed, int32(id)); !found {
			nodes = append(nodes, osdNode(int32(id), ""))
		}
	}
	return nodes
}

// osdsIn returns the sorted ids of the OSDs among nodes.
func osdsIn(nodes []node) []int32 {
	ids := each(only(nodes, func(n node) bool { return n.id >= 0 }), func(n node) int32 { return n.id })
	slices.Sort(ids)
	return slices.Compact(ids)
}

// object returns the JSON fields of a node that are common to all of Ceph's tree commands.
func (h *hierarchy) object(n node) object {
	o := object{"id": n.id, "name": n.name, "type": n.kind, "type_id": n.typeID}
	if n.class != "" {
		o["device_class"] = n.class
	}
	if n.depth > 0 && len(h.WeightSets) == 0 {
		o["pool_weights"] = object{}
	}
	if n.id < 0 {
		o["children"] = n.children
	} else {
		o["crush_weight"], o["depth"] = n.weight, n.depth
	}
	return o
}

// label returns the indented text for the column TYPE NAME.
func (n *node) label() string {
	if n.id >= 0 {
		return strings.Repeat("    ", n.depth) + n.name
	}
	return strings.Repeat("    ", n.depth) + n.kind + " " + n.name
}

func crushTree(q *request) Reply {
	h := q.hierarchy()
	nodes := h.all(q.isSet("shadow", "--show-shadow"))
	return Reply{JSON: object{"nodes": each(nodes, h.object), "stray": []object{}}, Text: func() string {
		return table("ID|CLASS|WEIGHT|TYPE NAME<", each(nodes, func(n node) []any { return []any{n.id, n.class, fixed(n.weight, 5), n.label()} }))
	}}
}

func crushDump(q *request) Reply     { return Reply{JSON: q.hierarchy().raw} }
func crushTunables(q *request) Reply { return Reply{JSON: q.hierarchy().Tunables} }
func osdsBelow(q *request) Reply     { return listed(osdsIn(q.hierarchy().from(q, q.args["name"]))) }

// crushChildren lists the items of a bucket. As in Ceph, an OSD lists itself.
func crushChildren(q *request) Reply {
	nodes := q.hierarchy().from(q, q.args["node"])
	nodes = only(nodes, func(n node) bool { return n.depth == 1 || (n.id >= 0 && len(nodes) == 1) })
	return listed(each(nodes, func(n node) string { return n.name }))
}

func classes(q *request) Reply {
	names := each(only(q.hierarchy().Devices, func(d device) bool { return d.Class != "" }), func(d device) string { return d.Class })
	slices.Sort(names)
	return Reply{JSON: slices.Compact(names)}
}

func classOSDs(q *request) Reply {
	devices := only(q.hierarchy().Devices, func(d device) bool { return d.Class == q.args["class"] })
	return listed(each(devices, func(d device) int32 { return d.ID }))
}

func deviceClasses(q *request) Reply {
	h := q.hierarchy()
	devices := each(q.osdIDs("ids"), func(id osdmap.OSDID) device {
		if i := slices.IndexFunc(h.Devices, func(d device) bool { return d.ID == int32(id) }); i >= 0 {
			return h.Devices[i]
		}
		if h.m != nil && !h.m.Exists(id) {
			q.noOSD(ENOENT, id)
		}
		return device{ID: int32(id)}
	})
	return Reply{
		JSON: each(devices, func(d device) object { return object{"osd": d.ID, "device_class": d.Class} }),
		Text: lines(devices, func(d device) string {
			if len(devices) == 1 {
				return d.Class
			}
			return fmt.Sprintf("osd.%d %s", d.ID, d.Class)
		}),
	}
}

func ruleNames(q *request) Reply {
	return listed(each(q.hierarchy().Rules, func(r object) any { return r["rule_name"] }))
}

func rules(q *request) Reply {
	name := q.args["name"]
	found := only(q.hierarchy().Rules, func(r object) bool { return name == "" || r["rule_name"] == name })
	switch {
	case name == "":
		return Reply{JSON: found}
	case len(found) == 0:
		return q.fail(ENOENT, "rule %q does not exist; to list the rules: zeph crush rule ls", name)
	}
	return Reply{JSON: found[0]}
}
