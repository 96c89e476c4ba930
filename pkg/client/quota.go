package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/units"
)

// IsFull reports whether writes that consume space are currently blocked, because the cluster is full or the pool has
// reached its quota. Removals are never blocked.
func (p Pool) IsFull() bool {
	m := p.c.now.Load()
	if m == nil {
		return false
	}
	pool, _ := m.Pool(p.id)
	return m.Has(osdmap.FlagFull) || pool.Flags&(osdmap.PoolFull|osdmap.PoolFullQuota) != 0
}

// withQuota adds the pool's usage and quota to the error of a write that was rejected for exceeding the quota. If the
// monitors do not reply, it returns the error unchanged.
func (p Pool) withQuota(ctx context.Context, err error) error {
	if !errors.Is(err, ErrFull) || errors.Is(err, ErrTimeout) || errors.Is(err, ErrUnknown) {
		return err
	}
	answer, asked := p.c.MonCommand(ctx, "df", nil)
	if asked != nil {
		return err
	}
	var df status.DF
	if json.Unmarshal(answer.JSON, &df) != nil {
		return err
	}
	for _, pool := range df.Pools {
		if pool.ID != p.id {
			continue
		}
		// Clones do not count toward quotas.
		bytes := pool.StoredBytes - min(pool.StoredBytes, pool.SnapBytes)
		objects := pool.Objects - min(pool.Objects, pool.Clones)
		if pool.QuotaBytes > 0 && bytes >= pool.QuotaBytes {
			err = fmt.Errorf("%w; it holds %s, and its quota is %d",
				err, units.CountText(int(bytes), "byte"), pool.QuotaBytes)
		}
		if pool.QuotaCount > 0 && objects >= pool.QuotaCount {
			err = fmt.Errorf("%w; it holds %s, and its quota is %d",
				err, units.CountText(int(objects), "object")+status.WithChunks, pool.QuotaCount)
		}
	}
	return err
}
