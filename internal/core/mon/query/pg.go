package query

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// PGFilter selects PGs. A field that is left empty matches every PG.
type PGFilter struct {
	Pool   string
	OSDs   []osdmap.OSDID // selects PGs with one of these OSDs in their up or acting set
	States string         // comma-separated words; selects PGs whose state contains one of them
}

// PGList returns the PGs that a filter selects, with their statistics.
func PGList(v *softstate.View, f PGFilter) *status.PGList {
	list := &status.PGList{PGs: []status.PG{}, Known: v.WhyUnknown() == ""}
	for pool := range v.Map.Pools() {
		if f.Pool != "" && f.Pool != pool.Name {
			continue
		}
		for seed, mapping := range v.Mappings.Table.Pool(pool.ID) {
			pg := describePG(v, &pool, osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}, &mapping)
			if len(f.OSDs) > 0 && !slices.ContainsFunc(f.OSDs, func(id osdmap.OSDID) bool { return slices.Contains(pg.Up, id) || slices.Contains(pg.Acting, id) }) {
				continue
			}
			if hasAnyState(pg.State, f.States) {
				list.PGs = append(list.PGs, pg)
			}
		}
	}
	return list
}

// hasAnyState reports whether a PG's state contains any of the comma-separated words as a substring. An empty list
// matches every state.
func hasAnyState(state, words string) bool {
	for word := range strings.SplitSeq(words, ",") {
		if strings.Contains(state, strings.TrimSpace(word)) {
			return true
		}
	}
	return false
}

// describePG returns what is known about a PG: its mapping from the map, and its status from its primary.
func describePG(v *softstate.View, pool *osdmap.Pool, pg osdmap.PGID, mapping *placement.Mapping) status.PG {
	s := status.PG{
		PG: pg.String(), Pool: pool.Name, State: v.PGState(pg), Up: status.IDs(mapping.Up), Acting: status.IDs(mapping.Acting), Primary: status.ID(mapping.ActingPrimary), MinSize: int(pool.MinSize),
		Interval: v.Mappings.IntervalStart(pg), Blocked: []osdmap.OSDID{}, Version: wire.PGVersion{}.String(),
		K: int(pool.K), Shards: shardNumbers(v, pool, pg, mapping),
	}
	s.Upmapped = upmapped(mapping)
	p := v.PGs[pg]
	if p == nil {
		return s
	}
	s.Objects, s.Bytes, s.Degraded, s.Misplaced, s.Unfound, s.Damaged = p.Objects, p.Bytes, p.Degraded, p.Misplaced, p.Unfound, p.PGStat.Damaged
	s.ToRecover, s.Recovered, s.Cause, s.Version, s.Log, s.Clean, s.Epoch = p.ToRecover, p.Recovered, p.Cause, p.Version.String(), p.Log, p.Clean, p.Epoch
	s.Blocked, s.ScrubMS, s.DeepMS = status.IDs(p.Blocked), osdmap.UnixMilli(p.Scrubbed), osdmap.UnixMilli(p.DeepScrub)
	s.ReadOps, s.ReadBytes, s.WriteOps, s.WriteBytes = p.IO.ReadOps, p.IO.ReadBytes, p.IO.WriteOps, p.IO.WriteBytes
	s.Lacking = slices.Clone(p.Lacking)
	s.InDoubt, s.Clones = p.InDoubt, p.Clones
	s.OmapBytes, s.Footprint = p.OmapBytes, p.Footprint
	s.Seconds = int64((v.Now.Mono - p.Since) / time.Second)
	return s
}

// shardNumbers returns the shard number of each acting OSD, as last reported by the PG's primary. It returns nil for a
// replicated pool.
func shardNumbers(v *softstate.View, pool *osdmap.Pool, pg osdmap.PGID, mapping *placement.Mapping) []int {
	if pool.K == 0 {
		return nil
	}
	numbers := make([]int, len(mapping.Acting))
	if p := v.PGs[pg]; p != nil {
		for i, id := range mapping.Acting {
			if at := slices.Index(p.Acting, id); at >= 0 && at < len(p.Shards) {
				numbers[i] = int(p.Shards[at])
			}
		}
	}
	return numbers
}

// upmapped returns the members of the up set that CRUSH did not choose.
func upmapped(mapping *placement.Mapping) (osds []osdmap.OSDID) {
	for _, id := range mapping.Up {
		if id != osdmap.NoOSD && !slices.Contains(mapping.Raw, id) {
			osds = append(osds, id)
		}
	}
	return osds
}

// PGMap returns the PG and OSDs that an object in the given pool maps to.
func PGMap(v *softstate.View, pool *osdmap.Pool, o placement.Object) (*status.PGMap, error) {
	m := v.Map
	pg := o.PG(pool)
	mapping, ok := v.Mappings.Table.PG(pg)
	if !ok {
		return nil, fmt.Errorf("pg %v: not in the map of epoch %d", pg, m.Epoch())
	}
	r := &status.PGMap{
		Epoch: m.Epoch(), Pool: pool.Name, PoolID: pool.ID, Object: o.Name, Namespace: o.Namespace, Hash: o.Hash(pool), PG: pg.String(), Seed: pg.Seed,
		Up: status.IDs(mapping.Up), Acting: status.IDs(mapping.Acting), UpPrimary: status.ID(mapping.UpPrimary), Primary: status.ID(mapping.ActingPrimary),
		PrimaryAddr: map[string]string{}, PGNum: pool.PGNum,
		K: int(pool.K), Shards: shardNumbers(v, pool, pg, &mapping),
	}
	if len(upmapped(&mapping)) > 0 {
		r.Raw = status.IDs(mapping.Raw)
	}
	if primary, ok := m.OSD(mapping.ActingPrimary); ok {
		r.PrimaryGID = wire.GID(primary.GID).String()
		for _, ad := range primary.Addrs {
			r.PrimaryAddr[ad.Name] = ad.Addr
		}
	}
	return r, nil
}
