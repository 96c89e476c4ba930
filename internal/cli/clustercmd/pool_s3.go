package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/backup/s3pools"
	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// s3Patience limits the search of all pools for S3 buckets, because an unavailable pool must not keep the operator from
// removing or renaming another.
const s3Patience = 3 * time.Second

// s3Search looks for the S3 buckets that need a pool.
type s3Search struct {
	conn app.ClusterConnection
	m    *osdmap.Map
	pool osdmap.Pool
}

// newS3Search returns nil if there is no such pool, which the monitors report better.
func newS3Search(ctx context.Context, c app.Commander, name string) (*s3Search, error) {
	conn, ok := c.(app.ClusterConnection)
	if !ok {
		return nil, nil
	}
	m, err := conn.Client.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return nil, err
	}
	pool, ok := m.PoolNamed(name)
	if !ok {
		return nil, nil
	}
	return &s3Search{conn, m, pool}, nil
}

// users reads the catalogs of all pools. With an error, the result may be incomplete.
func (s *s3Search) users(ctx context.Context) ([]s3pools.User, error) {
	ctx, cancel := context.WithTimeout(ctx, s3Patience)
	defer cancel()
	return s3pools.Users(ctx, s.conn.Client, s.m, s.pool.ID)
}

// needs describes the buckets that need the pool, as in "holds ...". It returns "" only if it has shown that there are
// none.
func (s *s3Search) needs(ctx context.Context) (string, error) {
	users, unread := s.users(ctx)
	if len(users) > 0 || unread == nil {
		return usersText(users), nil
	}
	// Some pool is unavailable or forbidden, so the pool's own content has to decide.
	if s.isInactiveAndEmpty(ctx) {
		return "", nil
	}
	p, err := s.conn.Client.Pool(ctx, s.pool.Name)
	if err != nil {
		return "", err
	}
	if users, err = s3pools.UsersIn(ctx, s.m, p, s.pool.ID); len(users) > 0 || err != nil {
		return usersText(users), err
	}
	buckets, err := s3pools.BucketsWithData(ctx, p)
	if len(buckets) == 0 {
		return "", err
	}
	return "holds data of " + bucketsText(buckets), nil
}

// isInactiveAndEmpty reports whether all PGs of the pool have too few OSDs to accept writes, and have found no object
// in peering. That is the state of a new pool that does not fit the cluster.
func (s *s3Search) isInactiveAndEmpty(ctx context.Context) bool {
	list, err := app.Ask[status.PGList](ctx, s.conn, "pg ls", app.Arguments{"pool": s.pool.Name})
	if err != nil || len(list.PGs) != int(s.pool.PGNum) {
		return false
	}
	return !slices.ContainsFunc(list.PGs, func(pg status.PG) bool {
		return pg.Objects > 0 || !slices.Contains(strings.Split(pg.State, "+"), "peered")
	})
}

func usersText(users []s3pools.User) string {
	var parts []string
	for _, u := range users {
		if u.Label == "" {
			parts = append(parts, "holds "+bucketsText(u.Buckets))
		} else {
			parts = append(parts, fmt.Sprintf("is the data pool of %s in pool %s", bucketsText(u.Buckets), render.Plain(u.Home)))
		}
	}
	return strings.Join(parts, ", and ")
}

func bucketsText(names []string) string {
	const most = 10
	return fmt.Sprintf("%s (%s)", units.CountText(len(names), "S3 bucket"), render.Plain(render.FirstOf(most, names)))
}

// checkS3Removal returns an error unless removing a pool is known to destroy no S3 bucket or object.
func checkS3Removal(ctx context.Context, c app.Commander, pool string) error {
	s, err := newS3Search(ctx, c, pool)
	if s == nil {
		return err
	}
	force := fmt.Sprintf("zeph pool rm %s %[1]s --yes --force", shell.Quote(pool))
	needs, err := s.needs(ctx)
	switch {
	case errors.Is(err, context.Canceled):
		return err
	case err != nil:
		err = fmt.Errorf("pool rm: refused: cannot tell whether pool %s holds the data of S3 buckets: %w", render.Plain(pool), err)
		return cmdline.WithAdvice(err, "if you know that it does not, or that they may be lost: %s", force)
	case needs != "":
		err = fmt.Errorf("pool rm: refused: pool %s %s", render.Plain(pool), needs)
		return cmdline.WithAdvice(err, "to see the pools that buckets use: zeph-s3 data-pools; "+
			"to remove the pool and lose their objects: %s", force)
	}
	// The search may have taken long, and its result holds only for the pool that had this name.
	now, err := newS3Search(ctx, c, pool)
	if now != nil && now.pool.ID != s.pool.ID {
		return fmt.Errorf("pool rm: %s is now the name of another pool, so nothing has changed", render.Plain(pool))
	}
	return err
}

// knownS3Users returns the buckets that are found to need a pool in a short time. It is good only for hints.
func knownS3Users(ctx context.Context, c app.Commander, pool string) []s3pools.User {
	ctx, cancel := context.WithTimeout(ctx, s3Patience)
	defer cancel()
	s, _ := newS3Search(ctx, c, pool)
	if s == nil {
		return nil
	}
	users, _ := s.users(ctx)
	return users
}

// previewS3Removal names the buckets that need a pool, for a removal that has not been confirmed and so needs no
// cluster.
func previewS3Removal(ctx context.Context, a *app.App, pool string) {
	limited, cancel := context.WithTimeout(ctx, s3Patience)
	defer cancel()
	c, err := a.Dial(limited)
	if err != nil {
		return
	}
	defer c.Close()
	if users := knownS3Users(ctx, c, pool); len(users) > 0 {
		a.Warn("pool %s %s, so removing it needs --force", render.Plain(pool), usersText(users))
	}
}

// warnOfS3Rename warns if S3 buckets have followed a pool to its new name, because swapping names does not move them.
func warnOfS3Rename(ctx context.Context, a *app.App, c app.Commander, pool string) {
	for _, u := range knownS3Users(ctx, c, pool) {
		if u.ByID && u.Label != pool {
			buckets := units.CountText(len(u.Buckets), "S3 bucket")
			a.Warn("pool %s remains the data pool of %s, even if another pool takes its old name; "+
				"to switch to a copy: zeph-s3 data-pools bind --pool %s %s=POOL",
				render.Plain(pool), buckets, render.Quoted(u.Home), render.Quoted(u.Label))
		}
	}
}
