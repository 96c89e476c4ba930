package client

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
)

// PoolOptions configures a new pool. Zero values select the cluster's defaults.
type PoolOptions struct {
	Size        int    // number of replicas
	MinSize     int    // number of replicas or shards that a PG needs in order to serve clients
	PGNum       int    // number of PGs
	Rule        string // name of the CRUSH rule
	Application string // label for what the pool is used for, such as "s3"

	// ErasureProfile, if set, makes the pool erasure-coded. The profile "default", which always exists, has k=2 and m=2.
	// See SetErasureProfile.
	ErasureProfile string
}

// ErasureProfile is a template for erasure pools. Zero values select the defaults.
type ErasureProfile struct {
	K             int    // number of data shards; default 2
	M             int    // number of parity shards, i.e. OSD failures that a clean pool survives; default 2
	FailureDomain string // bucket type that holds at most one shard of an object; default "host"
	Root          string // bucket that contains the OSDs; default "default"
	DeviceClass   string // use only OSDs of this device class
}

// SetErasureProfile defines a profile for PoolOptions.ErasureProfile. It returns ErrDenied if a profile with that name
// already exists with different values.
func (c *Client) SetErasureProfile(ctx context.Context, name string, p ErasureProfile) error {
	values := fmt.Sprintf("k=%d m=%d crush-failure-domain=%s crush-root=%s crush-device-class=%s",
		cmp.Or(p.K, 2), cmp.Or(p.M, 2), cmp.Or(p.FailureDomain, "host"), cmp.Or(p.Root, "default"), p.DeviceClass)
	_, err := c.MonCommand(ctx, "osd erasure-code-profile set", Args{"name": name, "profile": values})
	return err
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
	for key, text := range map[string]string{"rule": opt.Rule, "application": opt.Application, "profile": opt.ErasureProfile} {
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
