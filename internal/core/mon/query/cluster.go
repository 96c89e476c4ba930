package query

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"zeph/internal/core/mon/health"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Status returns a summary of the cluster. The auth argument describes which peers must authenticate.
func Status(v *softstate.View, h status.Health, auth string) *status.Status {
	m := v.Map
	s := &status.Status{
		FSID: m.FSID().String(), Epoch: m.Epoch(), TimeMS: v.Self.Clock, Changed: m.Modified(),
		Flags: status.List(m.Flags().String()), Auth: auth,
		Health: h, Mons: v.MonCounts(), OSDs: v.OSDCounts(), Data: v.Data(), PGs: v.PGCounts(),
		IO: v.ClientIO(), Moving: v.Moving(), Recovery: v.RecoveryRate(), Waiting: v.Unreported(),
		Resizing: v.Resizes(), Deployment: v.Self.Deployment, Flapping: v.Flapping(),
	}
	s.Known = len(s.Waiting) == 0
	return s
}

// DF returns how much space is used and free. A pool's free space is limited by the OSD that would fill up first.
func DF(v *softstate.View) *status.DF {
	d := v.Data()
	r := &status.DF{
		SizeBytes: d.SizeBytes, UsedBytes: d.UsedBytes, AvailBytes: d.AvailBytes, Used: status.Share(d.UsedBytes, d.SizeBytes),
		StoredBytes: d.StoredBytes, Objects: d.Objects, Pools: []status.PoolUse{}, Known: v.WhyUnknown() == "",
	}
	volumes := v.Volumes()
	for pool := range v.Map.Pools() {
		u := v.PoolUse(&pool)
		p := status.PoolUse{
			ID: pool.ID, Name: pool.Name, PGs: pool.PGNum, StoredBytes: u.Stored(), K: pool.K,
			UsedBytes: pool.RawBytes(u.Bytes) + u.OmapBytes*uint64(pool.Size), // every shard has the whole omap
			Objects:   u.Objects, OmapBytes: u.OmapBytes, Footprint: u.Footprint,
			MaxAvail: maxAvail(v, &pool, volumes), QuotaBytes: pool.Quota.MaxBytes, QuotaCount: pool.Quota.MaxObjects,
		}
		p.Snapshots, p.Clones, p.SnapBytes = len(v.Map.Snaps(pool.ID)), u.Clones, u.InSnapshots()
		occupied := cmp.Or(u.Footprint*uint64(pool.ReadsNeed()), p.StoredBytes)
		p.Used = status.Share(occupied, occupied+p.MaxAvail)
		r.Pools = append(r.Pools, p)
	}
	return r
}

// maxAvail returns how many more bytes a pool can store before one of its OSDs is full. An OSD that holds n of the
// pool's PG replicas receives n/pg_num of the data written, divided by k in an erasure pool. The same limit applies to
// the OSDs of a file system together.
func maxAvail(v *softstate.View, pool *osdmap.Pool, volumes []*softstate.Volume) uint64 {
	copies := make(map[osdmap.OSDID]uint64)
	for _, mapping := range v.Mappings.Table.Pool(pool.ID) {
		for _, id := range mapping.Up {
			copies[id]++
		}
	}
	least, known := ^uint64(0), false
	limitBy := func(used, size, replicas uint64) {
		if replicas > 0 {
			limit := size / 100 * uint64(v.Map.Ratios().Full) / uint64(osdmap.Whole) * 100
			space := limit - min(limit, used)
			least, known = min(least, space/replicas*uint64(pool.PGNum*pool.ReadsNeed())), true
		}
	}
	for _, vol := range volumes {
		var together uint64
		for _, id := range vol.OSDs {
			limitBy(v.OSDs[id].Beacon.Used, v.OSDs[id].Beacon.Size, copies[id])
			together += copies[id]
		}
		limitBy(vol.Used, vol.Size(), together)
	}
	if !known {
		return 0
	}
	return least
}

// Flags returns the flags that are set for the whole cluster.
func Flags(v *softstate.View) *status.Flags {
	return &status.Flags{Flags: status.List(v.Map.Flags().String()), Groups: v.FlagGroups()}
}

// Heartbeats returns the ping connectivity between OSDs and between monitors.
func Heartbeats(v *softstate.View) *status.Heartbeats {
	now := v.Now.Mono
	list := v.LostHeartbeats()
	h := &status.Heartbeats{OSDs: []status.Heartbeat{}, Mons: v.MonHeartbeats(), Words: health.HeartbeatWords(v), Slow: uint32(v.SlowPingLimit() / time.Microsecond), Known: len(v.Unreported()) == 0}
	for _, d := range list {
		h.OSDs = append(h.OSDs, status.Heartbeat{OSD: d.OSD, Peer: d.Peer, AgeMS: int64((now - d.Since) / time.Millisecond), Reason: softstate.DescribeReason(d.Reason, d.Class)})
	}
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		for i := range s.Heartbeats {
			e := &s.Heartbeats[i]
			isLost := slices.ContainsFunc(list, func(d softstate.LostHeartbeat) bool { return d.OSD == id && d.Peer == e.OSD })
			if !isLost && s.Up && v.IsUp(e.OSD, e.GID) && e.AgeAt(now) <= softstate.HeartbeatLifetime {
				h.OSDs = append(h.OSDs, status.Heartbeat{OSD: id, Peer: e.OSD, Heard: true, RoundTripUS: e.RTT, LastUS: e.Last, AgeMS: int64(e.AgeAt(now) / time.Millisecond)})
			}
		}
	}
	slices.SortStableFunc(h.OSDs, func(a, b status.Heartbeat) int {
		return cmp.Or(cmp.Compare(a.OSD, b.OSD), cmp.Compare(a.Peer, b.Peer))
	})
	return h
}

// MonList returns the monitors.
func MonList(v *softstate.View) *status.MonList {
	r := &status.MonList{FSID: v.Map.FSID().String(), Version: v.MonmapVersion, Leader: v.Self.Name, Term: v.Term, Mons: []status.Mon{}}
	voters := make(map[string]bool)
	for _, m := range v.Members {
		voters[m.Name] = m.Voter
	}
	for _, m := range v.Monmap {
		one := status.Mon{
			Name: m.Name, Store: m.Store.String(), Addrs: map[string]string{"bulk": m.Bulk, "control": m.Control, "hints": m.Hints}, Voter: voters[m.Name], Leader: m.Name == v.Self.Name,
			Heard: v.MonResponds(m.Name), Seconds: -1,
		}
		maps.DeleteFunc(one.Addrs, func(_, addr string) bool { return addr == "" })
		if s := v.Mons[m.Name]; s != nil {
			one.Seconds, one.Epoch, one.SkewMS, one.Software = int64((v.Now.Mono-s.LastContact)/time.Second), s.Epoch, s.Skew, s.Software
		}
		if one.Leader {
			one.Seconds, one.Epoch, one.Software = 0, v.Epoch(), v.Self.Software
		}
		r.Mons = append(r.Mons, one)
	}
	return r
}
