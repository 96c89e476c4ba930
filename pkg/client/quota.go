package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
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
		reached := quotaError{pool: pool.Name}
		if pool.QuotaBytes > 0 && bytes >= pool.QuotaBytes {
			err = fmt.Errorf("%w; it holds %s, and its quota is %d",
				err, units.CountText(int(bytes), "byte"), pool.QuotaBytes)
			reached.bytes = true
		}
		if pool.QuotaCount > 0 && objects >= pool.QuotaCount {
			err = fmt.Errorf("%w; it holds %s, and its quota is %d",
				err, units.CountText(int(objects), "object")+status.WithChunks, pool.QuotaCount)
			reached.objects = true
		}
		if reached.bytes || reached.objects {
			reached.error = err
			return reached
		}
	}
	return err
}

// quotaError is the error of a write to a pool that has reached a quota.
type quotaError struct {
	error
	pool           string
	bytes, objects bool
}

func (e quotaError) Unwrap() error { return e.error }

// ReachedQuotas tells the command line which quotas to name in its advice.
func (e quotaError) ReachedQuotas() (pool string, bytes, objects bool) {
	return e.pool, e.bytes, e.objects
}
