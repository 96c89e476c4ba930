package bucket

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"zeph/gateway/s3/index"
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
		for _, pool := range pools {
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
// older data (runRow.Left). The value must exceed both the duration of any index request and any clock skew.
const unnamedFor = time.Hour

// findData finds unreferenced data that a dead gateway incarnation (run) left in a pool, and marks it as garbage.
func (s *Store) findData(ctx context.Context, pool client.Pool, id string, row runRow) error {
	team, ctx := errgroup.WithContext(ctx)
	team.SetLimit(cleanParallel)
	for info, err := range pool.List(ctx, client.ListOptions{Prefix: id + "-", AllNamespaces: true}) {
		if err != nil {
			return errors.Join(err, team.Wait())
		}
		if !row.Left && info.Modified.Before(row.Last.Add(-unnamedFor)) {
			continue
		}
		team.Go(func() error {
			if err := s.sweepData(ctx, pool, info); err != nil {
				return fmt.Errorf("data %s of the bucket %s: %w", info.Name, info.Namespace, err)
			}
			return nil
		})
	}
	return team.Wait()
}

// sweepData removes, or schedules the removal of, an object written by a dead gateway incarnation (run), unless the
// object's bucket references it.
func (s *Store) sweepData(ctx context.Context, pool client.Pool, info client.Info) error {
	pool, err := pool.Namespace(info.Namespace)
	if err != nil {
		return err
	}
	b, err := s.space(ctx, info.Namespace)
	if err == nil {
		err = b.checkData(ctx, pool, info)
	}
	if errors.Is(err, ErrNoBucket) { // the bucket was removed while the run was storing the data
		return removeData(ctx, pool, info.Name)
	}
	return err
}

// checkData marks an object in pool as garbage if no index entry references it. It returns ErrNoBucket if the object
// belongs to an earlier bucket of the same name that had another data pool.
func (b *space) checkData(ctx context.Context, pool client.Pool, info client.Info) error {
	attrs, err := pool.Xattrs(ctx, info.Name)
	if errors.Is(err, client.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	_, tracksUpload := attrs[attrState]
	expected, err := b.poolOf(ctx, tracksUpload)
	if errors.Is(err, client.ErrNoPool) {
		return nil // the pool may have been renamed, so keep the data to be safe
	}
	if err != nil {
		return err
	}
	if expected.ID() != pool.ID() {
		return ErrNoBucket
	}
	key, upload := string(attrs[attrKey]), string(attrs[attrUpload])
	if upload != "" {
		// If the upload is still in progress, record the data object in the upload instead of removing it. Completing
		// or aborting the upload then determines whether the data is kept.
		w := new(client.Write).IsXattr(attrState, []byte(uploadOpen)).SetOmap(foundRow+dataID(info.Name), []byte(info.Name))
		_, err := b.pool.Apply(ctx, upload, w)
		if errors.Is(err, client.ErrUnknown) || !errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrMismatch) {
			return err
		}
	}
	return b.change(ctx, key, func(v *versions) error {
		named, err := v.names(ctx, info, upload != "")
		if err != nil || named {
			return err
		}
		return v.discardData(garbage{Data: info.Name, Unstarted: tracksUpload, After: time.Now().UTC()})
	})
}

// names reports whether any index entry for v's key references the data object, either directly or through a part list.
func (v *versions) names(ctx context.Context, info client.Info, part bool) (bool, error) {
	value, err := v.rows.Get(kindGarbage, dataID(info.Name))
	found := value != nil
	if err == nil && !found && v.current != nil {
		found, err = v.b.has(ctx, &v.current.Object, info.Name, part)
	}
	for _, kind := range []byte{kindUpload, kindOlder} {
		for sub := ""; err == nil && !found; {
			var row index.Row
			var o Object
			if row, err = v.rows.First(kind, sub); err != nil || row.Value == nil {
				break
			}
			if o, err = parseObject(row); err != nil {
				break
			}
			if kind == kindOlder && o.Modified.Before(info.Modified.Add(-unnamedFor)) {
				break // this version and all older ones predate the data, so they cannot reference it
			}
			found, err = v.b.has(ctx, &o, info.Name, part)
			sub = row.Sub
		}
	}
	return found, err
}

// has reports whether a version references the data.
func (b *space) has(ctx context.Context, o *Object, data string, part bool) (bool, error) {
	if o.Data == data {
		return true, nil
	}
	if !part || o.Parts == 0 {
		return false, nil
	}
	list, err := b.parts(ctx, o.Data)
	if errors.Is(err, client.ErrNotFound) { // a missing part list may indicate corruption, so keep the data to be safe
		return true, nil
	}
	return slices.ContainsFunc(list, func(p Part) bool { return p.Data == data }), err
}
