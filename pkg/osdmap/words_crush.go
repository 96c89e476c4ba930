package osdmap

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"zeph/pkg/crush"
)

// crushMap adds the differences between the CRUSH maps. Bucket weights are derived from device weights, so they are not
// reported separately.
func (w *words) crushMap() {
	old, now := w.before.crush, w.after.crush
	if sameCrush(old, now) {
		return
	}
	const thing = "crush map"
	if old == nil || now == nil {
		w.happened(thing, "existence", "", "exists", "created")
		return
	}
	found := len(w.all)
	w.hierarchy(positionsOf(old), positionsOf(now))
	for _, d := range now.Devices {
		if was, ok := old.Device(d.ID); ok {
			w.value(now.ItemName(d.ID), "device class", was.Class, d.Class)
		}
	}
	w.rules(old, now)
	if old.Tunables != now.Tunables {
		w.happened(thing, "tunables", old.Tunables.Profile(), now.Tunables.Profile(), "changed its tunables")
	}
	if !reflect.DeepEqual(old.ChooseArgs, now.ChooseArgs) {
		w.happened(thing, "weight sets", "", "", "changed its weight sets")
	}
	if len(w.all) == found {
		w.happened(thing, "details", "", "", "changed in details, such as ids or the order of items")
	}
}

// position is the place of a device or bucket in the hierarchy.
type position struct {
	thing  string       // name of the device or bucket, such as "host h1"
	parent string       // name of the parent bucket; empty if there is none
	weight crush.Weight // weight within the parent bucket
}

// positionsOf returns the positions of all buckets, except shadow buckets, and of the devices in them.
func positionsOf(m *crush.Map) map[crush.ItemID]position {
	all := make(map[crush.ItemID]position)
	name := func(id crush.ItemID) string {
		if b, ok := m.Bucket(id); ok {
			return m.TypeName(b.Type) + " " + m.ItemName(id)
		}
		return m.ItemName(id)
	}
	for i := range m.Buckets {
		b := &m.Buckets[i]
		if b.IsShadow() {
			continue
		}
		if _, held := all[b.ID]; !held {
			all[b.ID] = position{thing: name(b.ID)}
		}
		for _, it := range b.Items {
			if all[it.ID].parent == "" {
				all[it.ID] = position{name(it.ID), name(b.ID), it.Weight}
			}
		}
	}
	return all
}

// sortedItems returns the bucket ids in creation order, followed by the device ids.
func sortedItems(all map[crush.ItemID]position) []crush.ItemID {
	return slices.SortedFunc(maps.Keys(all), func(a, b crush.ItemID) int {
		if a.IsBucket() && b.IsBucket() {
			return int(b - a)
		}
		return int(a - b)
	})
}

func (w *words) hierarchy(old, now map[crush.ItemID]position) {
	for _, id := range sortedItems(old) {
		if _, kept := now[id]; !kept {
			w.happened(old[id].thing, "position", old[id].parent, "", "removed from the hierarchy")
		}
	}
	for _, id := range sortedItems(now) {
		is := now[id]
		was, existed := old[id]
		switch {
		case !existed && is.parent == "":
			w.happened(is.thing, "position", "", "", "added")
		case !existed:
			w.happened(is.thing, "position", "", is.parent, "added to "+is.parent)
		case was.parent == is.parent:
		case is.parent == "":
			w.happened(is.thing, "position", was.parent, "", "moved out of "+was.parent)
		case was.parent == "":
			w.happened(is.thing, "position", "", is.parent, "moved to "+is.parent)
		default:
			w.happened(is.thing, "position", was.parent, is.parent, fmt.Sprintf("moved from %s to %s", was.parent, is.parent))
		}
		if existed {
			w.value(is.thing, "name", was.thing, is.thing)
		}
		if existed && id.IsDevice() && was.weight != is.weight {
			w.value(is.thing, "CRUSH weight", short(was.weight), short(is.weight))
		}
	}
}

func (w *words) rules(old, now *crush.Map) {
	for _, r := range old.Rules {
		if _, kept := now.Rule(r.ID); !kept {
			w.happened("rule "+r.Name, "existence", "exists", "", "removed")
		}
	}
	for _, r := range now.Rules {
		was, existed := old.Rule(r.ID)
		switch {
		case !existed:
			w.happened("rule "+r.Name, "existence", "", "exists", "created")
		case was.Name != r.Name:
			w.value("rule "+r.Name, "name", was.Name, r.Name)
		case was.Type != r.Type || !slices.Equal(was.Steps, r.Steps):
			w.happened("rule "+r.Name, "steps", "", "", "changed")
		}
	}
}
