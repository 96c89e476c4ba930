package mon

import (
	"testing"

	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestQuotaCountsOmap checks when omap bytes count toward a pool's quota, for a pool with 20 MiB of data and a quota of
// 100 MiB.
func TestQuotaCountsOmap(t *testing.T) {
	t.Parallel()
	const mib, adopted = softtest.MiB, "the quota of pool data counts omaps from now on"
	for _, tt := range []struct {
		name     string
		recorded uint64 // the quota value that is marked as covering omap bytes; 0 if none is
		omap     uint64
		other    wire.OmapCount // what the primary of the other PG reports
		want     string
	}{
		{"below the quota", 100 * mib, 79 * mib, wire.OmapCounted, ""},
		{"at the quota", 100 * mib, 80 * mib, wire.OmapCounted, "pool data has reached its quota: 104857600 bytes, 20 objects including chunks"},
		{"an old quota does not fill the pool", 0, 200 * mib, wire.OmapCounted, ""},
		{"nor does one that an old monitor has set since", 500 * mib, 200 * mib, wire.OmapCounted, ""},
		{"an old quota is too tight to count omaps", 0, 70 * mib, wire.OmapCounted, ""},
		{"an old quota has room for the omaps", 0, 69 * mib, wire.OmapCounted, adopted},
		{"a primary is still counting", 0, mib, wire.OmapCounting, ""},
		{"a primary runs an old release", 0, mib, 0, ""},
	} {
		c := softtest.New()
		c.EditPool(func(p *osdmap.Pool) { p.Quota.MaxBytes = 100 * mib })
		c.PGs[0].Omap, c.PGs[0].OmapBytes, c.PGs[1].Omap = wire.OmapCounted, tt.omap, tt.other
		v := c.View()
		v.OmapQuotas = map[osdmap.PoolID]uint64{1: tt.recorded}
		got := ""
		if f := wrongFullness(v); f != nil {
			got = f.why
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
