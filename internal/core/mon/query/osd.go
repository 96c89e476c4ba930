package query

import (
	"cmp"
	"slices"
	"strings"

	"zeph/internal/core/balance"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// OSDList returns each OSD's entry in the map and its commit latency.
func OSDList(v *softstate.View) *status.OSDList {
	list := &status.OSDList{OSDs: describeOSDs(v.Map)}
	for i := range list.OSDs {
		o := &list.OSDs[i]
		o.CommitUS = v.CommitOf(o.ID).Microseconds()
		if s := v.OSDs[o.ID]; s != nil && o.Up {
			o.Software = s.Beacon.Software
		}
	}
	return list
}

func describeOSDs(m *osdmap.Map) []status.OSD {
	shapes := []status.OSD{}
	at := new(softstate.Tree).Of(m.Crush())
	for id, o := range m.OSDs() {
		s := status.OSD{
			ID: id, Up: o.Up, In: o.Weight > 0, State: stateOf(&o), Reweight: status.OfWeight(o.Weight), Affinity: status.OfWeight(o.PrimaryAffinity),
			Store: o.Store.String(), GID: wire.GID(o.GID).String(), UpFrom: o.UpFrom, UpThru: o.UpThru, DownAt: o.DownAt, LostAt: o.LostAt,
			Goodbye: o.Goodbye, Destroyed: o.Destroyed, AutoOut: o.OldWeight != 0, Location: at.Location(id), Addrs: map[string]string{},
		}
		for _, ad := range o.Addrs {
			s.Addrs[ad.Name] = ad.Addr
		}
		shapes = append(shapes, s)
	}
	return shapes
}

func stateOf(o *osdmap.OSD) string {
	switch {
	case o.Destroyed:
		return "destroyed"
	case o.Up && o.Weight > 0:
		return "up+in"
	case o.Up:
		return "up+out"
	case o.Weight > 0:
		return "down+in"
	}
	return "down+out"
}

// OSDTree returns the CRUSH hierarchy with the state of its OSDs.
func OSDTree(v *softstate.View) *status.OSDTree {
	m := v.Map
	c := m.Crush()
	r := &status.OSDTree{Nodes: []status.TreeNode{}, Stray: []status.TreeNode{}}
	var walk func(id crush.ItemID, w crush.Weight, depth int)
	walk = func(id crush.ItemID, w crush.Weight, depth int) {
		if id.IsDevice() {
			r.Nodes = append(r.Nodes, osdNode(m, osdmap.OSDID(id), w, depth))
			return
		}
		b, _ := c.Bucket(id)
		n := status.TreeNode{ID: int32(id), Name: b.Name, Type: c.TypeName(b.Type), Depth: depth, CrushWeight: status.OfWeight(w), Children: []int32{}}
		items := slices.Clone(b.Items)
		slices.SortStableFunc(items, func(a, b crush.Item) int {
			if a.ID.IsDevice() && b.ID.IsDevice() {
				return cmp.Compare(a.ID, b.ID)
			}
			return strings.Compare(c.ItemName(a.ID), c.ItemName(b.ID))
		})
		for _, it := range items {
			n.Children = append(n.Children, int32(it.ID))
		}
		r.Nodes = append(r.Nodes, n)
		for _, it := range items {
			walk(it.ID, it.Weight, depth+1)
		}
	}
	for _, root := range c.Roots() {
		b, _ := c.Bucket(root)
		walk(root, b.Weight(), 0)
	}
	for id := range m.OSDs() {
		if !v.Tree.Contains(id) {
			r.Stray = append(r.Stray, osdNode(m, id, 0, 0))
		}
	}
	return r
}

func osdNode(m *osdmap.Map, id osdmap.OSDID, w crush.Weight, depth int) status.TreeNode {
	o, exists := m.OSD(id)
	n := status.TreeNode{
		ID: int32(id), Name: id.String(), Type: "osd", Depth: depth, CrushWeight: status.OfWeight(w), Children: []int32{}, Status: "down",
		Reweight: status.OfWeight(o.Weight), PrimaryAffinity: status.OfWeight(o.PrimaryAffinity), AutoOut: o.OldWeight != 0,
	}
	if d, ok := m.Crush().Device(crush.ItemID(id)); ok {
		n.Class = d.Class
	}
	switch {
	case !exists:
		n.Status = "does not exist"
	case o.Up:
		n.Status = "up"
	case o.Destroyed:
		n.Status = "destroyed"
	}
	return n
}

// OSDDF returns each OSD's disk usage and PG count.
func OSDDF(v *softstate.View) *status.OSDDF {
	m := v.Map
	held, primary := make(map[osdmap.OSDID]int), make(map[osdmap.OSDID]int)
	for pool := range m.Pools() {
		for _, mapping := range v.Mappings.Table.Pool(pool.ID) {
			for _, id := range mapping.Up {
				held[id]++
			}
			primary[mapping.ActingPrimary]++
		}
	}
	deviations := make(map[osdmap.OSDID]*status.Decimal)
	if len(v.Unreported()) == 0 {
		for _, o := range balance.Eval(v.BalanceInput()).OSDs {
			deviation := status.Decimal(o.Deviation)
			deviations[o.ID] = &deviation
		}
	}
	r := &status.OSDDF{OSDs: []status.OSDUse{}}
	t := v.Tree
	for id, o := range m.OSDs() {
		b := &v.OSD(id).Beacon
		w, _ := softstate.CrushWeight(m.Crush(), id)
		u := status.OSDUse{
			ID: id, Host: t.Name(id, "host"), CrushWeight: status.OfWeight(w), Reweight: status.OfWeight(o.Weight), SizeBytes: b.Size, UsedBytes: b.Used,
			AvailBytes: b.Size - min(b.Used, b.Size), Used: status.Share(b.Used, b.Size), PGs: held[id], Primary: primary[id], Up: o.Up, Known: b.Size > 0,
			Deviation: deviations[id],
		}
		if b.GID != 0 {
			u.Held = new(int(b.Copies))
		}
		if d, ok := m.Crush().Device(crush.ItemID(id)); ok {
			u.Class = d.Class
		}
		if at := v.OSD(id).BeaconAt; o.Up && at > 0 {
			r.ReportAgeMS = max(r.ReportAgeMS, (v.Now.Mono - at).Milliseconds())
		}
		r.OSDs = append(r.OSDs, u)
		r.All.SizeBytes += u.SizeBytes
		r.All.UsedBytes += u.UsedBytes
		r.All.AvailBytes += u.AvailBytes
		r.All.PGs += u.PGs
		r.All.Primary += u.Primary
		r.All.CrushWeight += u.CrushWeight
	}
	r.All.ID, r.All.Used = -1, status.Share(r.All.UsedBytes, r.All.SizeBytes)
	return r
}
