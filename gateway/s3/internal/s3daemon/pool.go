package s3daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// findPool returns the pool that holds the buckets. It creates the pool only if no pool has had its name before,
// because otherwise clients would find their buckets empty.
func (c *cluster) findPool(ctx context.Context, cl *client.Client) (client.Pool, error) {
	pool, err := cl.Pool(ctx, c.pool)
	if !errors.Is(err, client.ErrNoPool) {
		return pool, err
	}
	if err := c.checkHistory(ctx, cl); err != nil {
		return client.Pool{}, err
	}
	answer, err := cl.MonCommand(ctx, "pool create", client.Args{"name": c.pool, "first": "true"})
	if err != nil && !errors.Is(err, client.ErrExists) {
		return client.Pool{}, fmt.Errorf("there is no pool %s, and it cannot be created: %w; "+
			"an administrator can create an empty one: zeph pool create %s", c.pool, err, shell.Quote(c.pool))
	}
	if answer != nil {
		if _, err := cl.Map(ctx, client.MapOptions{AtLeast: answer.Epoch}); err != nil {
			return client.Pool{}, err
		}
	}
	return cl.Pool(ctx, c.pool)
}

// checkHistory returns an error if the old osdmaps show that the pool was renamed or removed. That also covers what
// happened under monitors that did not yet record former names.
func (c *cluster) checkHistory(ctx context.Context, cl *client.Client) error {
	now, err := cl.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return err
	}
	if _, ok := now.PoolNamed(c.pool); ok { // another gateway has just created it
		return nil
	}
	var gone error
	for m, err := range cl.Maps(ctx, 1, now.Epoch()) {
		if errors.Is(err, wire.NotFound) || errors.Is(err, fs.ErrPermission) { // trimmed meanwhile, or beyond the caps
			break
		}
		if err != nil {
			return fmt.Errorf("there is no pool %s; check whether there was one: %w", c.pool, err)
		}
		was, ok := m.PoolNamed(c.pool)
		if p, exists := now.Pool(was.ID); ok && exists {
			gone = fmt.Errorf("the pool %s was renamed to %s; pass --pool %s", c.pool, p.Name, shell.Quote(p.Name))
		} else if ok {
			gone = fmt.Errorf("the pool %s was removed; restore it from a backup", c.pool)
		}
	}
	if gone != nil {
		return fmt.Errorf("%w, or to start without any buckets: zeph pool create %s", gone, shell.Quote(c.pool))
	}
	return nil
}

// existingPool returns the pool that holds the buckets.
func (c *cluster) existingPool(ctx context.Context, cl *client.Client) (client.Pool, error) {
	pool, err := cl.Pool(ctx, c.pool)
	if errors.Is(err, client.ErrNoPool) {
		return pool, cmp.Or(c.checkHistory(ctx, cl), fmt.Errorf("%w; the first start of zeph-s3 run creates it", err))
	}
	return pool, err
}
