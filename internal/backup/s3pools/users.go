package s3pools

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"zeph/internal/backup/s3backup"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// User is a group of buckets that need a pool.
type User struct {
	Home    string   // the pool with the buckets
	Label   string   // how they refer to the pool; empty if it is Home itself
	ByID    bool     // they keep using the pool if it is renamed
	Buckets []string // their names, sorted
}

// IsHome reports whether a pool, or a snapshot of it, is a gateway's own pool.
func IsHome(ctx context.Context, p client.Pool) (bool, error) {
	p, err := p.Namespace("")
	if err != nil {
		return false, err
	}
	return hasXattr(ctx, p, s3backup.Object, s3backup.AttrFormat)
}

// HasBucket reports whether the catalog of a gateway's pool, or of a snapshot of it, lists a bucket.
func HasBucket(ctx context.Context, p client.Pool, name string) (bool, error) {
	p, err := p.Namespace("")
	if err != nil {
		return false, err
	}
	_, err = p.GetOmap(ctx, Catalog, name)
	if errors.Is(err, client.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

func hasXattr(ctx context.Context, p client.Pool, object, name string) (bool, error) {
	_, err := p.GetXattr(ctx, object, name)
	if errors.Is(err, client.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// Users returns the buckets that need a pool, according to the catalogs in all pools of the map. If it also returns an
// error, some pool could not be read, and there may be more.
func Users(ctx context.Context, c *client.Client, m *osdmap.Map, target osdmap.PoolID) ([]User, error) {
	pools := slices.Collect(m.Pools())
	found, errs := make([][]User, len(pools)), make([]error, len(pools))
	var team sync.WaitGroup // all at once, so that an unavailable pool does not hide the others
	for i, p := range pools {
		if p.Type != osdmap.Replicated {
			continue
		}
		team.Go(func() {
			home, err := c.Pool(ctx, p.Name)
			if err == nil {
				found[i], err = UsersIn(ctx, m, home, target)
			}
			errs[i] = err
		})
	}
	team.Wait()
	return slices.Concat(found...), errors.Join(errs...)
}

// UsersIn returns the buckets in the pool home that need the pool target.
func UsersIn(ctx context.Context, m *osdmap.Map, home client.Pool, target osdmap.PoolID) (users []User, err error) {
	if isHome, err := IsHome(ctx, home); !isHome {
		return nil, err
	}
	byLabel := map[string][]string{} // all buckets need their home, and are then listed under the empty label
	for row, err := range home.Omap(ctx, Catalog, "") {
		if errors.Is(err, client.ErrNotFound) { // the catalog is created with the first bucket
			break
		}
		if err != nil {
			return nil, err
		}
		var bucket struct {
			Label string `json:"data_pool"`
		}
		if home.ID() != target {
			if err := json.Unmarshal(row.Value, &bucket); err != nil {
				return nil, fmt.Errorf("pool %s: the record of bucket %q: %w", home.Name(), row.Key, err)
			}
			if bucket.Label == "" {
				continue
			}
		}
		byLabel[bucket.Label] = append(byLabel[bucket.Label], row.Key)
	}
	for _, label := range slices.Sorted(maps.Keys(byLabel)) {
		if label == "" {
			users = append(users, User{Home: home.Name(), Buckets: byLabel[label]})
			continue
		}
		b, err := ReadBinding(ctx, home, label)
		if err != nil {
			return users, err
		}
		if p, byID := b.Resolve(m, home.ID(), label); p.ID == target {
			users = append(users, User{home.Name(), label, byID, byLabel[label]})
		}
	}
	return users, nil
}
