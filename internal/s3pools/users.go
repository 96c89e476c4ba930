package s3pools

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"

	"zeph/internal/s3backup"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// User is a group of buckets that need a pool.
type User struct {
	Home    string // the pool with the buckets
	Label   string // how they refer to the pool; empty if it is Home itself
	ByID    bool   // they keep using the pool if it is renamed
	Buckets int
}

// Users returns the buckets that need a pool, as far as it can tell before ctx is done. It skips whatever it cannot
// read, so an empty result proves nothing.
func Users(ctx context.Context, c *client.Client, pool string) []User {
	m, err := c.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return nil
	}
	target, exists := m.PoolNamed(pool)
	if !exists {
		return nil
	}
	pools := slices.Collect(m.Pools())
	found := make([][]User, len(pools))
	var team sync.WaitGroup // all at once, so that an unavailable pool does not hide the others
	for i, p := range pools {
		if p.Type != osdmap.Replicated {
			continue
		}
		team.Go(func() {
			if home, err := c.Pool(ctx, p.Name); err == nil {
				found[i] = usersIn(ctx, m, home, target.ID)
			}
		})
	}
	team.Wait()
	return slices.Concat(found...)
}

// usersIn returns the buckets in the pool home that need the pool target.
func usersIn(ctx context.Context, m *osdmap.Map, home client.Pool, target osdmap.PoolID) (users []User) {
	if _, err := home.GetXattr(ctx, s3backup.Object, s3backup.AttrFormat); err != nil {
		return nil
	}
	byLabel, total := map[string]int{}, 0
	for row, err := range home.Omap(ctx, Catalog, "") {
		if err != nil {
			break
		}
		total++
		var bucket struct {
			Label string `json:"data_pool"`
		}
		if json.Unmarshal(row.Value, &bucket) == nil && bucket.Label != "" {
			byLabel[bucket.Label]++
		}
	}
	if home.ID() == target && total > 0 {
		return []User{{Home: home.Name(), Buckets: total}}
	}
	for _, label := range slices.Sorted(maps.Keys(byLabel)) {
		b, err := ReadBinding(ctx, home, label)
		if p, byID := b.Resolve(m, home.ID(), label); err == nil && p.ID == target {
			users = append(users, User{home.Name(), label, byID, byLabel[label]})
		}
	}
	return users
}
