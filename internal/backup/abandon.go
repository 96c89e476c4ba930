package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"zeph/internal/backup/s3backup"
	"zeph/internal/core/restoremark"
	"zeph/internal/text/shell"
	"zeph/pkg/status"
)

// Unfinished returns the named pools, each of which must have the marker of a restore. Without names, it returns all
// pools that have one.
func (c *Cluster) Unfinished(ctx context.Context, names []string) ([]status.Pool, error) {
	l, err := c.readLayout(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		p := l.pool(name)
		if p.Name == "" {
			return nil, fmt.Errorf("pool %s does not exist; zeph pool ls lists the pools", name)
		}
		if _, ok := restoremark.Parse(p.Application); !ok {
			return nil, fmt.Errorf("pool %s has no unfinished restore; zeph health detail lists the pools that do",
				name)
		}
	}
	return slices.DeleteFunc(l.Pools.Pools, func(p status.Pool) bool {
		_, isMarked := restoremark.Parse(p.Application)
		isSelected := len(names) == 0 || slices.Contains(names, p.Name)
		return !isMarked || !isSelected
	}), nil
}

// Abandon removes the marker from a pool that Unfinished has returned. The pool keeps its objects, and backups and
// gateways treat it like any other.
func (c *Cluster) Abandon(ctx context.Context, p status.Pool) error {
	if mark, _ := restoremark.Parse(p.Application); mark.Waits && p.K == 0 {
		if err := c.releaseBuckets(ctx, p.Name, mark); err != nil {
			return err
		}
	}
	l, err := c.readLayout(ctx)
	if err != nil {
		return err
	}
	if now := l.pool(p.Name); now.ID != p.ID || now.Application != p.Application {
		return errors.New("it has just changed; repeat the command")
	}
	return c.setPool(ctx, p.Name, "application", "")
}

// releaseBuckets prepares the buckets in a pool, if it has any, for the gateways that are waiting.
func (c *Cluster) releaseBuckets(ctx context.Context, name string, mark restoremark.Mark) error {
	pool, err := c.Pool(ctx, name)
	if err != nil {
		return err
	}
	if _, err := pool.Stat(ctx, s3backup.Catalog); err != nil {
		return unlessNotFound(err)
	}
	c.Report.Note("the buckets in pool %s may list objects that have no data; to find them: zeph-s3 restore --pool %s",
		name, shell.Quote(name))
	if mark.Source == 0 {
		return nil
	}
	return c.runGateway(ctx, nil, "pause-lifecycle", "", "--pool="+name)
}
