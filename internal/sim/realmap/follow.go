package realmap

import (
	"iter"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Install returns the change that gives a cluster without pools the first stage. Pools get the given lease. A pool with
// inactive PGs gets the lowest possible min_size, so that its data can be written; see RestoreMinSizes.
func (c *Cluster) Install(live *osdmap.Map, leaseMS uint32) *osdmap.Change {
	m := c.start
	change := live.Next(live.Modified())
	change.Crush, change.Require = m.Crush(), m.Requires()&osdmap.FeatureUpmapPrimaries
	change.MaxOSD = new(int32(max(len(c.OSDs), live.MaxOSD())))
	for id := range osdmap.OSDID(len(c.OSDs)) {
		if m.Exists(id) || live.Exists(id) {
			change.OSDs[id] = osdmap.OSDChange{
				Create: !live.Exists(id), Weight: new(m.Weight(id)), PrimaryAffinity: new(m.PrimaryAffinity(id)),
			}
		}
	}
	for _, pool := range c.Pools {
		pool.ReadLeaseMS = leaseMS
		if countBelow(c.Stages[0], pool.ID, pool.MinSize) > 0 {
			pool.MinSize = pool.ReadsNeed()
		}
		change.Pools = append(change.Pools, pool)
	}
	addUpmaps(change, live, m, m)
	return change
}

// RestoreMinSizes returns the change that gives the pools their own min_size after Install, or nil if they have it.
func (c *Cluster) RestoreMinSizes(live *osdmap.Map) *osdmap.Change {
	change := live.Next(live.Modified())
	for _, want := range c.Pools {
		if pool, _ := live.Pool(want.ID); pool.MinSize != want.MinSize {
			pool.MinSize = want.MinSize
			change.Pools = append(change.Pools, pool)
		}
	}
	if change.Pools == nil {
		return nil
	}
	return change
}

// Follower applies plans to a running cluster.
type Follower struct {
	imagined  *osdmap.Map // the result of the plans so far
	installed *osdmap.Map // has the upmaps that the cluster has been given
}

// Follow returns the follower for a run that has installed the cluster.
func (c *Cluster) Follow() *Follower { return &Follower{c.Stages[0].Map(), c.start} }

// Next returns the change that applies a plan to a run's newest map, and the OSDs that must stop. A removed OSD stays
// in the map, down and out. Changes of pg_num and pgp_num become targets, which the monitors approach in steps.
func (f *Follower) Next(live *osdmap.Map, plan string) (change *osdmap.Change, stop []osdmap.OSDID, err error) {
	before, err := withWeightsOf(f.imagined, live)
	if err != nil {
		return nil, nil, err
	}
	after, err := Imagine(before, plan)
	if err != nil {
		return nil, nil, err
	}
	change = live.Next(live.Modified())
	change.Crush = after.Crush()
	for id, o := range live.OSDs() {
		var edit osdmap.OSDChange
		if before.IsUp(id) && !after.IsUp(id) {
			stop, edit.Down = append(stop, id), o.Up
		}
		if after.Weight(id) != o.Weight {
			edit.Weight = new(after.Weight(id))
		}
		if edit != (osdmap.OSDChange{}) {
			change.OSDs[id] = edit
		}
	}
	for now := range after.Pools() {
		if old, _ := before.Pool(now.ID); old == now {
			continue
		}
		pool, _ := live.Pool(now.ID)
		pool.Size, pool.MinSize, pool.Rule = now.Size, max(now.MinSize, pool.ReadsNeed()), now.Rule
		pool.PGNumTarget, pool.PGPNumTarget = now.PGNum, now.PGPNum
		if pool.Resizing() {
			change.Require = osdmap.FeatureSplit
		}
		change.Pools = append(change.Pools, pool)
	}
	addUpmaps(change, f.installed, after, live)
	f.imagined, f.installed = after, after
	return change, stop, nil
}

// withWeightsOf returns m with the in/out weights of another map, in which steps or the monitors may have changed them.
func withWeightsOf(m, other *osdmap.Map) (*osdmap.Map, error) {
	change := m.Next(m.Modified())
	for id, o := range m.OSDs() {
		if w := other.Weight(id); w != o.Weight {
			change.OSDs[id] = osdmap.OSDChange{Weight: &w}
		}
	}
	return m.Apply(change)
}

// addUpmaps adds the differences between the upmaps of two maps to a change, for the PGs that the map within has.
func addUpmaps(change *osdmap.Change, from, to, within *osdmap.Map) {
	addEdits(change.Upmap, from.AllUpmaps(), to.AllUpmaps(), nil, slices.Equal, within)
	addEdits(change.UpmapItems, from.AllUpmapItems(), to.AllUpmapItems(), nil, slices.Equal, within)
	same := func(a, b osdmap.OSDID) bool { return a == b }
	addEdits(change.UpmapPrimary, from.AllUpmapPrimaries(), to.AllUpmapPrimaries(), osdmap.NoOSD, same, within)
}

// addEdits adds the edits that turn one table into another. The value none removes an entry.
func addEdits[V any](
	edits map[osdmap.PGID]V, from, to iter.Seq2[osdmap.PGID, V], none V, equal func(a, b V) bool, within *osdmap.Map,
) {
	old := make(map[osdmap.PGID]V) // never iterated
	for pg, v := range from {
		if within.HasPG(pg) {
			old[pg], edits[pg] = v, none
		}
	}
	for pg, v := range to {
		if was, ok := old[pg]; ok && equal(was, v) {
			delete(edits, pg)
		} else if within.HasPG(pg) {
			edits[pg] = v
		}
	}
}

// Differences returns the number of PGs whose up set in a table is not the one in the last stage.
func (c *Cluster) Differences(t *placement.Table) int {
	n := 0
	for _, pool := range c.Pools {
		for seed, want := range c.Final().Pool(pool.ID) {
			if got, _ := t.PG(osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}); !slices.Equal(got.Up, want.Up) {
				n++
			}
		}
	}
	return n
}

// Moved counts the PGs and the replicas or shards that have moved between two tables of a run. Like "zeph whatif", it
// includes the shards of Ceph's erasure pools whose OSD has only changed its position.
func (c *Cluster) Moved(from, to *placement.Table) (pgs, copies int) {
	for pool := range c.start.Pools() {
		for seed, now := range to.Pool(pool.ID) {
			old, _ := from.PG(pool.PGOf(uint32(seed)))
			arrived := 0
			for i, id := range now.Up {
				stays := slices.Contains(old.Up, id)
				if pool.ShardsByPosition() {
					stays = i < len(old.Up) && old.Up[i] == id
				}
				if !stays && id != osdmap.NoOSD {
					arrived++
				}
			}
			if arrived > 0 || len(now.UpMembers()) != len(old.UpMembers()) {
				pgs, copies = pgs+1, copies+arrived
			}
		}
	}
	return pgs, copies
}
