package softstate

import "zeph/pkg/osdmap"

// QuotaUse is like PoolUse, but excludes clones, so that snapshots never cause a pool to reach its quota (protocol
// 7.9).
func (v *View) QuotaUse(pool *osdmap.Pool) Use {
	u := v.PoolUse(pool)
	u.Objects -= min(u.Objects, u.Clones)
	u.Bytes -= min(u.Bytes, u.CloneBytes)
	u.OmapBytes -= min(u.OmapBytes, u.CloneOmapBytes)
	u.Clones, u.CloneBytes, u.CloneOmapBytes = 0, 0, 0
	return u
}

// Releases 0.1 and 0.2 did not count omap data against a pool's byte quota. To keep an upgrade from suddenly making a
// pool full, a quota set by those releases includes omap data only after an operator sets the quota again, or once the
// pool's usage including omap data is well below the quota (protocol 7.9).

// QuotaCountsOmap reports whether omaps count against a pool's byte quota.
func (v *View) QuotaCountsOmap(pool *osdmap.Pool) bool {
	return v.OmapQuotas[pool.ID] == pool.Quota.MaxBytes
}

// QuotaBytes returns the bytes of a pool's usage that count against its quota.
func (v *View) QuotaBytes(pool *osdmap.Pool, u *Use) uint64 {
	if v.QuotaCountsOmap(pool) {
		return u.Stored()
	}
	return u.Bytes
}

// OmapWouldFill reports whether a pool's quota excludes omap data, and including that data would bring the usage to at
// least 90% of the quota.
func (v *View) OmapWouldFill(pool *osdmap.Pool, u *Use) bool {
	limit := pool.Quota.MaxBytes
	return limit > 0 && !v.QuotaCountsOmap(pool) && u.OmapBytes > 0 && u.Stored() >= limit-limit/10
}

// QuotaMayCountOmap reports whether a pool's quota still excludes omap data, and can start to include it without making
// the pool nearly full.
func (v *View) QuotaMayCountOmap(pool *osdmap.Pool, u *Use) bool {
	return pool.Quota.MaxBytes > 0 && !v.QuotaCountsOmap(pool) && u.OmapKnown && !v.OmapWouldFill(pool, u)
}
