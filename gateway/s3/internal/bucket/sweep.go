package bucket

import (
	"context"
	"errors"
	"fmt"
	"time"

	"zeph/pkg/client"
)

// watch reads the heartbeat entries of the other gateway incarnations (runs), and cleans up after any that have died.
func (c *cleaner) watch(ctx context.Context) error {
	s := c.store
	rows, err := s.run.others(ctx)
	if err != nil {
		return err
	}
	now := time.Now()
	dead := map[string]runRow{}
	c.mu.Lock()
	for id := range c.alive {
		if _, ok := rows[id]; !ok {
			delete(c.alive, id)
		}
	}
	for id, row := range rows {
		seen, ok := c.alive[id]
		if !ok || !seen.row.Last.Equal(row.Last) {
			seen = sighting{row, now}
		}
		c.alive[id] = seen
		if row.Ended || row.Dead || now.Sub(seen.since) >= s.run.times.dead {
			delete(c.alive, id)
			dead[id] = row
		}
	}
	c.mu.Unlock()
	for id, row := range dead {
		if !row.Ended && !row.Dead {
			err := changeRun(ctx, s.cfg.Pool, id, func(old *runRow) *runRow {
				if old == nil || !old.Last.Equal(row.Last) {
					return nil // the run has sent a new heartbeat or unregistered, so do not mark it dead
				}
				marked := *old
				marked.Dead = true
				return &marked
			})
			if errors.Is(err, errRefused) {
				continue
			}
			if err != nil {
				return err
			}
		}
		if err := s.takeOver(ctx, id, row); err != nil {
			return fmt.Errorf("run %s: %w", id, err)
		}
	}
	return nil
}

// takeOver cleans up after a dead gateway incarnation (run). If the cleanup is interrupted, another gateway repeats it.
func (s *Store) takeOver(ctx context.Context, id string, row runRow) error {
	buckets, err := bucketsOf(ctx, s.cfg.Pool, id)
	if err != nil {
		return err
	}
	for _, bucket := range buckets {
		if _, err := s.run.touch(ctx, bucket); err != nil {
			return err
		}
	}
	if !row.Ended {
		pools, err := s.allPools(ctx)
		if err != nil {
			return err
		}
		if row.isForeign(s.run.home) {
			// This pool is a copy, and the original may still reference the run's data in the data pools.
			pools = pools[:1]
		}
		for i, pool := range pools {
			// Release 0.3 did not record which pool a run served, so its data may belong to another user of the pool.
			if i > 0 && row.Home == "" {
				if err := s.checkExclusive(ctx, pool); err != nil {
					s.cfg.Log.Warn("kept what a crashed gateway may have left in a data pool; "+
						"zeph-s3 restore --drop-unreferenced removes it", "data_pool", pool.Name(), "reason", err)
					continue
				}
			}
			if err := s.findData(ctx, pool, id, row); err != nil {
				return err
			}
			// A large object that the dead gateway was still writing has chunks but no head object yet, so collect
			// those orphaned chunks.
			if _, err := pool.GC(ctx, client.GCOptions{Prefix: id + "-"}); err != nil {
				return err
			}
		}
	}
	for _, bucket := range buckets {
		s.cleaner.expect(bucket, time.Now())
	}
	return forgetRun(ctx, s.cfg.Pool, id, nil)
}

// unnamedFor bounds the age of a dead run's unreferenced data: such data was written at most this long before the run's
// last heartbeat, so a sweep can skip older objects. The bound does not apply if the run has recorded that it left
// older data (runRow.Left). It only saves work: if it is wrong, unreferenced data stays, but nothing is lost.
const unnamedFor = time.Hour

// findData finds unreferenced data that a dead gateway incarnation (run) left in a pool, and marks it as garbage.
func (s *Store) findData(ctx context.Context, pool client.Pool, id string, row runRow) error {
	isRecent := func(info client.Info) bool { return row.Left || !info.Modified.Before(row.Last.Add(-unnamedFor)) }
	return (&sweeper{store: s}).sweepAll(ctx, pool, id+"-", isRecent, func(client.Info) {})
}
