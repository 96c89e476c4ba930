package mon

import (
	"strconv"
	"strings"

	"zeph/pkg/osdmap"
)

// omapQuotaKey names a setting of the pseudo-daemon "pool.ID". Omap data counts against a pool's byte quota only if the
// setting's value equals that quota. The setting holds a copy of the quota rather than a boolean, so that a mismatch
// reveals when an older monitor has changed the quota without taking omap data into account.
const omapQuotaKey = "quota_with_omap"

// omapQuotas returns the value of omapQuotaKey for each pool that has one.
func (s *State) omapQuotas() map[osdmap.PoolID]uint64 {
	quotas := make(map[osdmap.PoolID]uint64)
	for _, e := range s.config {
		if text, ok := strings.CutPrefix(e.Who, poolTarget); ok && e.Name == omapQuotaKey {
			id, _ := strconv.Atoi(text)
			quotas[osdmap.PoolID(id)], _ = strconv.ParseUint(e.Value, 10, 64)
		}
	}
	return quotas
}

// countOmap makes omaps count against a pool's current byte quota, if it has one.
func (d *draft) countOmap(p *osdmap.Pool) {
	value := ""
	if p.Quota.MaxBytes > 0 {
		value = strconv.FormatUint(p.Quota.MaxBytes, 10)
	}
	d.store(targetOf(p.ID), omapQuotaKey, value)
}
