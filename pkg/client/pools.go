package client

import (
	"context"
	"fmt"
	"strconv"
)

// PoolOptions configures a new pool. Zero values select the cluster's defaults.
type PoolOptions struct {
	Size        int    // number of replicas
	MinSize     int    // number of replicas that a PG needs in order to serve clients
	PGNum       int    // number of PGs
	Rule        string // name of the CRUSH rule
	Application string // label for what the pool is used for, such as "s3"
}

// CreatePool creates a pool, or returns ErrExists if the name is taken. The pool can be used immediately, although the
// first operations block until its PGs are active.
func (c *Client) CreatePool(ctx context.Context, name string, opt PoolOptions) (Pool, error) {
	args := Args{"name": name}
	for key, n := range map[string]int{"size": opt.Size, "min_size": opt.MinSize, "pg_num": opt.PGNum} {
		if n != 0 {
			args[key] = strconv.Itoa(n)
		}
	}
	for key, text := range map[string]string{"rule": opt.Rule, "application": opt.Application} {
		if text != "" {
			args[key] = text
		}
	}
	if _, err := c.MonCommand(ctx, "pool create", args); err != nil {
		return Pool{}, err
	}
	p, err := c.Pool(ctx, name)
	if err != nil {
		return Pool{}, fmt.Errorf("pool '%s' was created, but: %w", name, err)
	}
	return p, nil
}

// RemovePool permanently removes a pool and all of its objects, without asking for confirmation. It returns ErrNoPool
// if the pool does not exist, and ErrDenied if the pool has the nodelete flag.
func (c *Client) RemovePool(ctx context.Context, name string) error {
	_, err := c.MonCommand(ctx, "pool rm", Args{"name": name, "name2": name, "yes": "true"})
	return err
}
