package clustercmd

import (
	"context"
	"time"

	"zeph/internal/s3pools"
	"zeph/pkg/cli/app"
	"zeph/pkg/cli/render"
	"zeph/pkg/units"
)

// s3Patience limits the search for the S3 buckets that use a pool, because an unavailable pool must not keep the
// operator from removing that pool or another.
const s3Patience = 3 * time.Second

// s3UsersOf returns the S3 buckets that are known to need a pool.
func s3UsersOf(ctx context.Context, c app.Commander, pool string) []s3pools.User {
	conn, ok := c.(app.ClusterConnection)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s3Patience)
	defer cancel()
	return s3pools.Users(ctx, conn.Client, pool)
}

// warnOfS3Removal warns if removing a pool would destroy S3 objects.
func warnOfS3Removal(ctx context.Context, a *app.App, c app.Commander, pool string) {
	for _, u := range s3UsersOf(ctx, c, pool) {
		buckets := units.CountText(u.Buckets, "S3 bucket")
		if u.Label == "" {
			a.Warn("pool %s holds %s", render.Plain(pool), buckets)
			continue
		}
		a.Warn("pool %s is still the data pool of %s in pool %s, whose objects are lost with it; "+
			"to see which pools they use: zeph-s3 data-pools --pool %s",
			render.Plain(pool), buckets, render.Plain(u.Home), render.Quoted(u.Home))
	}
}

// previewS3Removal is like warnOfS3Removal, for a removal that has not been confirmed and so needs no cluster.
func previewS3Removal(ctx context.Context, a *app.App, pool string) {
	limited, cancel := context.WithTimeout(ctx, s3Patience)
	defer cancel()
	if c, err := a.Dial(limited); err == nil {
		defer c.Close()
		warnOfS3Removal(ctx, a, c, pool)
	}
}

// warnOfS3Rename warns if S3 buckets have followed a pool to its new name, because swapping names does not move them.
func warnOfS3Rename(ctx context.Context, a *app.App, c app.Commander, pool string) {
	for _, u := range s3UsersOf(ctx, c, pool) {
		if u.ByID && u.Label != pool {
			buckets := units.CountText(u.Buckets, "S3 bucket")
			a.Warn("pool %s remains the data pool of %s, even if another pool takes its old name; "+
				"to switch to a copy: zeph-s3 data-pools bind --pool %s %s=POOL",
				render.Plain(pool), buckets, render.Quoted(u.Home), render.Quoted(u.Label))
		}
	}
}
