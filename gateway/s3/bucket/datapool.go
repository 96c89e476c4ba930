package bucket

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"zeph/pkg/client"
)

// A bucket may keep its data objects and part lists in a separate data pool, such as an erasure-coded one, under a
// namespace named after the bucket. Everything that needs an omap stays in the Store's own pool: the bucket catalogue,
// the index with its inline data, and the objects that track multipart uploads.

// rowPool is the key prefix of the entries in runsObject that record every data pool ever used by any bucket. A sweep
// needs them to find the data of a bucket that has since been removed.
const rowPool = "pool/"

// newDataPool returns the data pool for a new bucket, or "" for the Store's own pool, and records that it is in use.
func (s *Store) newDataPool(ctx context.Context) (string, error) {
	name := s.cfg.DataPool
	if name == "" || name == s.cfg.Pool.Name() {
		return "", nil
	}
	if err := s.Require(ctx, FeatureDataPools); err != nil {
		return "", err
	}
	return name, s.cfg.Pool.SetOmap(ctx, runsObject, map[string][]byte{rowPool + name: nil})
}

// dataPool returns the namespace that holds the bucket's data objects. The pool is looked up only when it is needed, so
// a bucket whose data pool has been removed can still be listed, emptied and removed.
func (b *space) dataPool(ctx context.Context) (client.Pool, error) {
	if b.DataPool == "" {
		return b.pool, nil
	}
	pool, err := b.pool.Client().Pool(ctx, b.DataPool)
	if err != nil {
		return client.Pool{}, fmt.Errorf("data pool of the bucket %s: %w", b.Name, err)
	}
	return pool.Namespace(b.Name)
}

// poolOf returns the namespace that holds a data object or, if upload is set, the object that tracks an upload.
func (b *space) poolOf(ctx context.Context, upload bool) (client.Pool, error) {
	if upload {
		return b.pool, nil
	}
	return b.dataPool(ctx)
}

// grace returns how long replaced data is kept. It is 0 while the data pool is full, so that deletes free space.
func (b *space) grace() time.Duration {
	if b.DataPool != "" {
		if pool, err := b.dataPool(context.Background()); err == nil && pool.IsFull() {
			return 0
		}
	}
	return b.store.cfg.Grace
}

// allPools returns the Store's own pool and all data pools that still exist.
func (s *Store) allPools(ctx context.Context) ([]client.Pool, error) {
	all := []client.Pool{s.cfg.Pool}
	for row, err := range s.cfg.Pool.Omap(ctx, runsObject, rowPool) {
		if err != nil {
			return nil, err
		}
		name, ok := strings.CutPrefix(row.Key, rowPool)
		if !ok {
			break
		}
		if pool, err := s.cfg.Pool.Client().Pool(ctx, name); err == nil {
			all = append(all, pool)
		} else if !errors.Is(err, client.ErrNoPool) {
			return nil, err
		}
	}
	return all, nil
}
