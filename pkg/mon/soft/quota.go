package soft

import "zeph/pkg/osdmap"

// Releases 0.1 and 0.2 did not count omaps against a pool's byte quota. So that an upgrade cannot suddenly make a pool
// full, a quota from those releases includes omaps only once it is set again, or once the pool is well below it even
// with its omaps (protocol 7.9).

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

// OmapWouldFill reports whether a quota ignores omaps that would bring the pool to 90% of it or more.
func (v *View) OmapWouldFill(pool *osdmap.Pool, u *Use) bool {
	limit := pool.Quota.MaxBytes
	return limit > 0 && !v.QuotaCountsOmap(pool) && u.OmapBytes > 0 && u.Stored() >= limit-limit/10
}

// QuotaMayCountOmap reports whether a quota still ignores omaps, and can safely start to count them.
func (v *View) QuotaMayCountOmap(pool *osdmap.Pool, u *Use) bool {
	return pool.Quota.MaxBytes > 0 && !v.QuotaCountsOmap(pool) && u.OmapKnown && !v.OmapWouldFill(pool, u)
}
