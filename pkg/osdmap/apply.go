package osdmap

import (
	"fmt"
	"math"
	"slices"

	"zeph/pkg/crush"
)

// Apply returns the map that results from applying a Change to m. It does not modify m; the two maps share everything
// that did not change. The epoch increases by one, even if the Change is empty.
//
// Apply returns an error if the Change belongs to another epoch or cluster, refers to something that does not exist, or
// is not allowed.
func (m *Map) Apply(c *Change) (*Map, error) {
	if err := m.checkBase(c); err != nil {
		return nil, fmt.Errorf("osdmap: apply: %w", err)
	}
	next := *m
	next.epoch = c.Epoch()
	next.modified = c.Modified
	// Apply the parts of the Change in the same order as Ceph does, except that the CRUSH map comes first, because new
	// pools need it.
	for _, step := range []func(*Map, *Change) error{
		(*Map).applyCluster, (*Map).applyPools, (*Map).applyOSDs, (*Map).applyTables, (*Map).applySnaps,
	} {
		if err := step(&next, c); err != nil {
			return nil, fmt.Errorf("osdmap: apply change to epoch %d: %w", next.epoch, err)
		}
	}
	if len(c.Pools) > 0 {
		next.inherit(m, c)
	}
	return &next, nil
}

func invalid(format string, args ...any) error {
	return fmt.Errorf(format+": %w", append(args, ErrInvalid)...)
}

// checkBase checks that the Change was made for this epoch of this cluster.
func (m *Map) checkBase(c *Change) error {
	switch {
	case c.FSID != m.fsid:
		return fmt.Errorf("change has fsid %v, the map %v: %w", c.FSID, m.fsid, ErrWrongCluster)
	case c.Base > m.epoch:
		return fmt.Errorf("change follows epoch %d, the map is at %d: %w", c.Base, m.epoch, ErrEpochGap)
	case c.Base < m.epoch:
		return fmt.Errorf("change follows epoch %d, the map is at %d: %w", c.Base, m.epoch, ErrEpochRepeat)
	case c.Base == math.MaxUint32:
		return invalid("epoch %d is the highest possible epoch", c.Base)
	}
	return nil
}

// applyCluster applies the cluster-wide parts of a Change, which are not specific to one OSD or pool.
func (m *Map) applyCluster(c *Change) error {
	if both := c.SetFlags & c.ClearFlags; both != 0 {
		return invalid("flags %v are both set and cleared", both)
	}
	if bad := (c.SetFlags | c.ClearFlags).unknown(); bad != 0 {
		return invalid("flag %v is unknown", bad)
	}
	m.flags = m.flags&^c.ClearFlags | c.SetFlags
	if err := c.Require.checkRequirable(); err != nil {
		return invalid("%w", err)
	}
	m.requires |= c.Require
	if r := c.Ratios; r != nil {
		if r.NearFull == 0 || r.NearFull > r.BackfillFull || r.BackfillFull > r.Full || r.Full > Whole {
			return invalid("ratios: %v: must be above 0, at most 1, and in ascending order", *r)
		}
		m.ratios = *r
	}
	if c.Crush != nil {
		if err := c.Crush.Validate(); err != nil {
			return invalid("crush map: %w", err)
		}
		m.crush = c.Crush
	}
	return nil
}

// applyPools removes, changes and adds pools. If the CRUSH map is new, it checks that every pool's rule still exists.
func (m *Map) applyPools(c *Change) error {
	if len(c.Pools)+len(c.RemovedPools) == 0 && c.Crush == nil {
		return nil
	}
	pools := slices.Clone(m.pools)
	for _, id := range c.RemovedPools {
		at, ok := findPool(pools, id)
		if !ok {
			return fmt.Errorf("remove pool %d: %w", id, ErrUnknownPool)
		}
		pools = slices.Delete(pools, at, at+1)
	}
	edits := slices.SortedStableFunc(slices.Values(c.Pools), func(a, b Pool) int { return comparePools(a, b.ID) })
	for i, p := range edits {
		if i > 0 && edits[i-1].ID == p.ID {
			return invalid("pool %d %q: appears twice", p.ID, p.Name)
		}
		if err := m.preparePool(&p); err != nil {
			return fmt.Errorf("pool %d %q: %w", p.ID, p.Name, err)
		}
		at, known := findPool(pools, p.ID)
		switch {
		case known:
			pools[at] = p
		case p.ID <= m.poolMax:
			return invalid("pool %d %q: ids up to %d have been used, and ids are never reused", p.ID, p.Name, m.poolMax)
		default:
			pools = append(pools, p)
			m.poolMax = p.ID
		}
	}
	m.pools = pools
	return m.checkPools(c)
}

// preparePool validates a pool's new state, except for its CRUSH rule, and sets the pool's epoch fields.
func (m *Map) preparePool(p *Pool) error {
	if err := p.check(nil); err != nil {
		return invalid("%w", err)
	}
	p.Created, p.LastChange = m.epoch, m.epoch
	old := m.pool(p.ID)
	if err := m.checkResize(old, p); err != nil {
		return err
	}
	if old != nil {
		if p.Type != old.Type || p.ObjectHash != old.ObjectHash {
			return invalid("type %v, object hash %v: they are %v and %v, and cannot be changed in an existing pool", p.Type, p.ObjectHash, old.Type, old.ObjectHash)
		}
		resizesErasure := p.K != 0 && p.Size != old.Size
		if p.K != old.K || resizesErasure {
			return invalid("k %d, size %d: they are %d and %d, and cannot be changed in an erasure pool",
				p.K, p.Size, old.K, old.Size)
		}
		p.Created = old.Created
	}
	if p.MinSize < 1 || p.MinSize > p.Size {
		return invalid("min_size %d: must be 1 to size %d", p.MinSize, p.Size)
	}
	if p.PGPNum > p.PGNum {
		return invalid("pgp_num %d: must be at most pg_num %d", p.PGPNum, p.PGNum)
	}
	if m.crush == nil {
		return invalid("rule %d: the map has no crush map yet", p.Rule)
	}
	return nil
}

// checkPools checks that pool names are unique and that the total number of PGs is within the limit. It also checks the
// CRUSH rule of each changed pool, or of every pool if the CRUSH map is new.
func (m *Map) checkPools(c *Change) error {
	pgs := uint64(0)
	names := make(map[string]PoolID, len(m.pools))
	for i := range m.pools {
		p := &m.pools[i]
		if other, dup := names[p.Name]; dup {
			return invalid("pool %d: name %q is already used by pool %d", p.ID, p.Name, other)
		}
		names[p.Name] = p.ID
		pgs += uint64(p.PGNum)
		if c.Crush == nil && p.LastChange != m.epoch {
			continue
		}
		if err := p.checkRule(m.crush); err != nil {
			return fmt.Errorf("pool %d %q: %w", p.ID, p.Name, err)
		}
	}
	if pgs > MaxPGs {
		return invalid("%d pgs in all pools, at most %d are allowed", pgs, MaxPGs)
	}
	return nil
}

// checkRule checks that the pool's rule exists and is for pools of this type.
func (p *Pool) checkRule(c *crush.Map) error {
	r, ok := c.Rule(p.Rule)
	if !ok {
		return fmt.Errorf("rule %d: %w", p.Rule, ErrUnknownRule)
	}
	if r.Type != p.Type.ruleType() {
		return invalid("rule %d %q is for %v pools, the pool is %v", r.ID, r.Name, r.Type, p.Type)
	}
	return nil
}
