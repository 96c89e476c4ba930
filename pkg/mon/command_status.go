package mon

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"zeph/pkg/crush"
	"zeph/pkg/mon/health"
	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

var statusCommands = map[string]command{
	"status":           {query: func(v *view, _ args) (any, error) { return summary(v.View, v.health(), v.st.demands()), nil }},
	"health":           {args: "detail", query: func(v *view, _ args) (any, error) { return v.health(), nil }},
	"health mute":      {args: "code duration sticky", change: healthMute},
	"health unmute":    {args: "code", change: healthUnmute},
	"df":               {query: answerWith(df)},
	"heartbeat matrix": {query: answerWith(heartbeatMatrix)},
	"osd ls":           {query: answerWith(osdList)},
	"osd tree":         {query: answerWith(osdTree)},
	"osd df":           {query: answerWith(osdDF)},
}

// summary returns a summary of the cluster. auth names the peers that must have keys.
func summary(v *soft.View, h status.Health, auth string) *status.Status {
	m := v.Map
	s := &status.Status{
		FSID: m.FSID().String(), Epoch: m.Epoch(), TimeMS: v.Now.Wall, Changed: m.Modified(), Flags: status.List(m.Flags().String()), Auth: auth,
		Health: h, Mons: v.MonCounts(), OSDs: v.OSDCounts(), Data: v.Data(), PGs: v.PGCounts(),
		IO: v.ClientIO(), Moving: v.Moving(), Recovery: v.RecoveryRate(), Waiting: v.Unreported(),
	}
	s.Known = len(s.Waiting) == 0
	return s
}

// df returns how much space is used and free. A pool's free space is limited by the OSD that would be full first.
func df(v *soft.View) *status.DF {
	d := v.Data()
	r := &status.DF{
		SizeBytes: d.SizeBytes, UsedBytes: d.UsedBytes, AvailBytes: d.AvailBytes, Used: status.Share(d.UsedBytes, d.SizeBytes),
		StoredBytes: d.StoredBytes, Objects: d.Objects, Pools: []status.PoolUse{}, Known: v.WhyUnknown() == "",
	}
	for pool := range v.Map.Pools() {
		u := v.PoolUse(&pool)
		p := status.PoolUse{
			ID: pool.ID, Name: pool.Name, PGs: pool.PGNum, StoredBytes: u.Bytes, UsedBytes: u.Bytes * uint64(pool.Size), Objects: u.Objects,
			MaxAvail: maxAvail(v, &pool), QuotaBytes: pool.Quota.MaxBytes, QuotaCount: pool.Quota.MaxObjects,
		}
		p.Used = status.Share(p.StoredBytes, p.StoredBytes+p.MaxAvail)
		r.Pools = append(r.Pools, p)
	}
	return r
}

// maxAvail returns how many bytes of objects a pool can store before one of its OSDs is full. An OSD that holds n of the pool's
// copies of PGs gets n/pg_num of the written data.
func maxAvail(v *soft.View, pool *osdmap.Pool) uint64 {
	copies := make(map[osdmap.OSDID]uint64)
	for _, mapping := range v.Mappings.Table.Pool(pool.ID) {
		for _, id := range mapping.Up {
			copies[id]++
		}
	}
	least, known := ^uint64(0), false
	for id, n := range copies {
		s := v.OSDs[id]
		if s == nil || s.Beacon.Size == 0 {
			continue
		}
		limit := s.Beacon.Size / 100 * uint64(v.Map.Ratios().Full) / uint64(osdmap.Whole) * 100
		space := limit - min(limit, s.Beacon.Used)
		least, known = min(least, space/n*uint64(pool.PGNum)), true
	}
	if !known {
		return 0
	}
	return least
}

// osdList returns the OSDs as they are in the map, and how fast their disks are.
func osdList(v *soft.View) *status.OSDList {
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
	at := new(soft.Tree).Of(m.Crush())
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

func osdTree(v *soft.View) *status.OSDTree {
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

func osdDF(v *soft.View) *status.OSDDF {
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
	r := &status.OSDDF{OSDs: []status.OSDUse{}}
	t := v.Tree
	for id, o := range m.OSDs() {
		b := &v.OSD(id).Beacon
		w, _ := soft.CrushWeight(m.Crush(), id)
		u := status.OSDUse{
			ID: id, Host: t.Name(id, "host"), CrushWeight: status.OfWeight(w), Reweight: status.OfWeight(o.Weight), SizeBytes: b.Size, UsedBytes: b.Used,
			AvailBytes: b.Size - min(b.Used, b.Size), Used: status.Share(b.Used, b.Size), PGs: held[id], Primary: primary[id], Up: o.Up, Known: b.Size > 0,
		}
		if d, ok := m.Crush().Device(crush.ItemID(id)); ok {
			u.Class = d.Class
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

// heartbeatMatrix returns which OSDs and monitors answer each other's pings.
func heartbeatMatrix(v *soft.View) *status.Heartbeats {
	now := v.Now.Mono
	list := v.LostHeartbeats()
	h := &status.Heartbeats{OSDs: []status.Heartbeat{}, Mons: v.MonHeartbeats(), Words: health.HeartbeatWords(v), Slow: uint32(v.SlowPingLimit() / time.Microsecond), Known: len(v.Unreported()) == 0}
	for _, d := range list {
		h.OSDs = append(h.OSDs, status.Heartbeat{OSD: d.OSD, Peer: d.Peer, AgeMS: int64((now - d.Since) / time.Millisecond), Reason: soft.DescribeReason(d.Reason, d.Class)})
	}
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		for i := range s.Heartbeats {
			e := &s.Heartbeats[i]
			isLost := slices.ContainsFunc(list, func(d soft.LostHeartbeat) bool { return d.OSD == id && d.Peer == e.OSD })
			if !isLost && s.Up && v.IsUp(e.OSD, e.GID) && e.AgeAt(now) <= soft.HeartbeatLifetime {
				h.OSDs = append(h.OSDs, status.Heartbeat{OSD: id, Peer: e.OSD, Heard: true, RoundTripUS: e.RTT, LastUS: e.Last, AgeMS: int64(e.AgeAt(now) / time.Millisecond)})
			}
		}
	}
	slices.SortFunc(h.OSDs, func(a, b status.Heartbeat) int { return cmp.Or(cmp.Compare(a.OSD, b.OSD), cmp.Compare(a.Peer, b.Peer)) })
	return h
}
