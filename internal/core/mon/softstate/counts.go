package softstate

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// MonCounts counts the monitors that have a vote, and lists which of them are responding.
func (v *View) MonCounts() status.Mons {
	r := status.Mons{Quorum: []string{}, Missing: []string{}, Leader: v.Self.Name, Term: v.Term}
	for _, m := range v.Monmap {
		if v.IsLearner(m.Name) {
			continue
		}
		r.Total++
		if v.MonResponds(m.Name) {
			r.Quorum = append(r.Quorum, m.Name)
		} else {
			r.Missing = append(r.Missing, m.Name)
		}
	}
	return r
}

// OSDCounts counts the OSDs, and describes those that are down.
func (v *View) OSDCounts() status.OSDCounts {
	r := status.OSDCounts{Down: []status.Going{}}
	t, needs := v.Tree, v.Needs()
	hosts := make(map[string]struct{ up, down int })
	for id, o := range v.Map.OSDs() {
		r.Total++
		if o.Weight > 0 {
			r.In++
		}
		if v.isJoining(id, &o) {
			r.Joining = append(r.Joining, id)
			continue
		}
		host := t.Name(id, "host")
		on := hosts[host]
		if o.Up {
			on.up++
		} else {
			on.down++
		}
		hosts[host] = on
		if o.Up {
			r.Up++
			continue
		}
		s := v.OSD(id)
		left, held := v.UntilOut(id)
		g := status.Going{
			OSD: id, Host: host, In: o.Weight > 0, OutSeconds: int64((left + time.Second - 1) / time.Second), Held: held,
			Seconds: int64((v.Now.Mono - v.Down[id].Since) / time.Second), Why: s.WhyDown, Waits: v.waitReason(id), Goodbye: o.Goodbye,
			Silent: v.MayBePaused(id), IfFailed: needs[id].IfFailed(id), Destroyed: o.Destroyed, NeverUp: isNew(&o),
		}
		if held != "" {
			g.OutSeconds = -1
		}
		if !g.In {
			g.Held = ""
		} else {
			g.Maintenance = NoOutOf(v.Map, v.NoOut, id)
		}
		r.Down = append(r.Down, g)
	}
	out := v.foreseeLimits(r.Down)
	// If no OSD is due to be marked out automatically, predict what would happen if an operator marked the down OSDs
	// out.
	if len(out) == 0 {
		for _, g := range r.Down {
			if g.In {
				out = append(out, g.OSD)
			}
		}
	}
	r.NoPlace = v.Mappings.hasNoPlaceWithout(out)
	for _, host := range slices.Sorted(maps.Keys(hosts)) {
		if on := hosts[host]; on.up == 0 && on.down > 1 && host != "" {
			r.HostsDown = append(r.HostsDown, host)
		}
	}
	return r
}

// joinTime is how long a new OSD may take from getting its id to coming up, before that counts as a problem.
const joinTime = time.Minute

// isNew reports whether an OSD has never been up.
func isNew(o *osdmap.OSD) bool { return !o.Up && o.GID == 0 && o.UpFrom == 0 && !o.Destroyed }

// isJoining reports whether an OSD is new, and nothing suggests that it will not arrive.
func (v *View) isJoining(id osdmap.OSDID, o *osdmap.OSD) bool {
	return isNew(o) && !v.IsLockedOut(id) && !v.Now.After(v.Down[id].Since+joinTime)
}

// Data returns the amount of data stored and the capacity of the OSDs that are up.
func (v *View) Data() status.Data {
	d := status.Data{}
	for pool := range v.Map.Pools() {
		u := v.PoolUse(&pool)
		d.Pools++
		d.Objects += u.Objects
		d.StoredBytes += u.Stored()
	}
	for _, vol := range v.Volumes() {
		d.SizeBytes += vol.Size()
		d.UsedBytes += vol.Used
	}
	d.AvailBytes = d.SizeBytes - d.UsedBytes
	return d
}

// PGCounts counts the PGs by state, and the replicas that need to be recovered or moved.
func (v *View) PGCounts() status.PGCounts {
	r := status.PGCounts{States: []status.StateCount{}}
	counts := make(map[string]int)
	for pool := range v.Map.Pools() {
		u := v.PoolUse(&pool)
		r.Total += int(pool.PGNum)
		r.Copies += max(u.Objects*uint64(pool.Size), u.Degraded, u.Misplaced) // the object count may lag
		r.Degraded += u.Degraded
		r.Misplaced += u.Misplaced
		r.Unfound += u.Unfound
		r.Damaged += u.Damaged
		for seed, mapping := range v.Mappings.Table.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			counts[v.PGState(pg)]++
			if p := v.PGs[pg]; p != nil && p.Primary == mapping.ActingPrimary && slices.Contains(p.TooFull, p.Primary) {
				r.PrimaryFull++
			}
			if len(v.Unjoined(pg)) > 0 {
				r.Unjoined++
			}
			if p := v.PGs[pg]; p != nil {
				r.Corrupt += p.Unreadable.Corrupt
			}
			if !v.isConfirmed(&pool, pg) {
				r.Unconfirmed++
			}
			if pool.Size == 1 {
				r.Unreplicated++
			}
			if IsLastCopy(&pool, &mapping) {
				r.LastCopy++
			}
			switch shards := len(mapping.ActingMembers()); {
			case shards < int(pool.K):
				r.TooFewShards++
			case shards == int(pool.K) && pool.K > 0:
				r.NoParity++
			}
		}
	}
	for state, n := range counts {
		r.States = append(r.States, status.StateCount{State: state, Count: n})
	}
	slices.SortStableFunc(r.States, func(a, b status.StateCount) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.State, b.State))
	})
	return r
}
