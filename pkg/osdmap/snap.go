package osdmap

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
)

// MaxSnaps is the maximum number of snapshots of one pool.
const MaxSnaps = 100

// Snap is a snapshot of a pool. It contains exactly the writes whose version has an epoch below its ID.
type Snap struct {
	Pool    PoolID    `cbor:"1,keyasint"`
	ID      Epoch     `cbor:"2,keyasint"` // the epoch that created the snapshot
	Name    string    `cbor:"3,keyasint"` // unique within the pool
	Created UnixMilli `cbor:"4,keyasint"`
}

func compareSnaps(a, b Snap) int { return cmp.Or(cmp.Compare(a.Pool, b.Pool), cmp.Compare(a.ID, b.ID)) }

// Snaps returns a pool's snapshots, oldest first. The caller must not modify them.
func (m *Map) Snaps(pool PoolID) []Snap {
	from := sort.Search(len(m.snaps), func(i int) bool { return m.snaps[i].Pool >= pool })
	to := sort.Search(len(m.snaps), func(i int) bool { return m.snaps[i].Pool > pool })
	return m.snaps[from:to:to]
}

// SnapNamed looks up a pool's snapshot by name.
func (m *Map) SnapNamed(pool PoolID, name string) (Snap, bool) {
	for _, s := range m.Snaps(pool) {
		if s.Name == name {
			return s, true
		}
	}
	return Snap{}, false
}

// HasSnap reports whether a pool has a snapshot with this id.
func (m *Map) HasSnap(pool PoolID, id Epoch) bool {
	_, ok := slices.BinarySearchFunc(m.snaps, Snap{Pool: pool, ID: id}, compareSnaps)
	return ok
}

// NewestSnap returns the highest id among the snapshots of all pools, or 0 if there are none.
func (m *Map) NewestSnap() Epoch { return m.newestSnap }

// SnapSpaceHint returns a suffix for errors about a lack of space in a pool, or "" if the pool has no snapshots.
func (m *Map) SnapSpaceHint(pool PoolID) string {
	if len(m.Snaps(pool)) == 0 {
		return ""
	}
	return "; the pool's snapshots keep overwritten and removed objects, and only zeph snap rm frees that space"
}

func (m *Map) setSnaps(snaps []Snap) {
	m.snaps, m.newestSnap = nil, 0
	for _, s := range snaps {
		m.snaps, m.newestSnap = snaps, max(m.newestSnap, s.ID)
	}
}

// applySnaps applies a Change's snapshot removals and additions. Removing a pool also removes its snapshots.
func (m *Map) applySnaps(c *Change) error {
	if len(c.NewSnaps)+len(c.RemovedSnaps)+len(c.RemovedPools) == 0 {
		return nil
	}
	snaps := slices.Clone(m.snaps)
	for _, s := range c.RemovedSnaps {
		at := slices.Index(snaps, s)
		if at < 0 {
			return invalid("remove snapshot %q of pool %d: it does not exist", s.Name, s.Pool)
		}
		snaps = slices.Delete(snaps, at, at+1)
	}
	snaps = slices.DeleteFunc(snaps, func(s Snap) bool { return slices.Contains(c.RemovedPools, s.Pool) })
	for _, s := range c.NewSnaps {
		if s.ID != m.epoch {
			return invalid("snapshot %q of pool %d: its id %d must be the new epoch", s.Name, s.Pool, s.ID)
		}
		snaps = append(snaps, s)
	}
	slices.SortFunc(snaps, compareSnaps)
	m.setSnaps(snaps)
	if err := m.checkSnaps(); err != nil {
		return invalid("%w", err)
	}
	return nil
}

// checkSnaps returns an error for the first invalid snapshot.
func (m *Map) checkSnaps() error {
	first := 0 // index of the current pool's oldest snapshot
	for i, s := range m.snaps {
		if s.Pool != m.snaps[first].Pool {
			first = i
		}
		why := ""
		switch p := m.pool(s.Pool); {
		case m.requires&FeatureSnapshots == 0:
			why = fmt.Sprintf("the map does not require %v", FeatureSnapshots)
		case p == nil || p.Type != Replicated:
			why = "there is no such replicated pool"
		case s.ID == 0 || s.ID > m.epoch || (i > 0 && compareSnaps(m.snaps[i-1], s) >= 0):
			why = "ids must be unique, in ascending order, and at most the map's epoch"
		case i-first >= MaxSnaps:
			why = fmt.Sprintf("a pool can have at most %d snapshots", MaxSnaps)
		case s.Name == "" || !isText(s.Name):
			why = fmt.Sprintf("the name must be 1 to %d bytes of UTF-8", maxName)
		case slices.ContainsFunc(m.snaps[first:i], func(o Snap) bool { return o.Name == s.Name }):
			why = "the name is already used"
		default:
			continue
		}
		return fmt.Errorf("snapshot %d %q of pool %d: %s", s.ID, s.Name, s.Pool, why)
	}
	return nil
}

// diffSnaps records in c the snapshots that were created and removed between two consecutive maps.
func diffSnaps(c *Change, before, after *Map) {
	for _, s := range after.snaps {
		if !before.HasSnap(s.Pool, s.ID) {
			c.NewSnaps = append(c.NewSnaps, s)
		}
	}
	for _, s := range before.snaps {
		if !after.HasSnap(s.Pool, s.ID) && after.pool(s.Pool) != nil {
			c.RemovedSnaps = append(c.RemovedSnaps, s)
		}
	}
}
