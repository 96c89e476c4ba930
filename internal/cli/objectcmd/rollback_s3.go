package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"zeph/internal/backup/s3backup"
	"zeph/internal/backup/s3pools"
	"zeph/internal/cli/cmdline"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// What an S3 gateway stores can be rolled back only as a whole, and only by zeph-s3 restore, which keeps the current
// access keys and covers the data pools.

// checkNotS3Home returns an error if the rollback includes the keys, the catalog or the buckets of a gateway's own pool.
func (r *rollback) checkNotS3Home(ctx context.Context) error {
	for _, p := range []client.Pool{r.pool, r.snap} {
		switch isGateways, err := r.includesGatewayObjects(ctx, p); {
		case errors.Is(err, wire.NoAccess):
			return nil // a client that may not read the default namespace cannot restore the keys either
		case err != nil:
			return fmt.Errorf("snap rollback: cannot tell whether pool %s holds S3 buckets: %w", r.target.pool, err)
		case isGateways:
			err := fmt.Errorf("snap rollback: refused: pool %s belongs to an S3 gateway, and rolling back its objects "+
				"could revive removed access keys and leave buckets without their data", r.target.pool)
			return cmdline.WithAdvice(err, "stop the gateways, and run: zeph-s3 restore --pool %s --snap %s",
				shell.Quote(r.target.pool), shell.Quote(r.Snap))
		}
	}
	return nil
}

// includesGatewayObjects reports whether the rollback selects any objects that a gateway keeps in p. Other programs may
// share the pool, under other names or in a namespace that is not a bucket.
func (r *rollback) includesGatewayObjects(ctx context.Context, p client.Pool) (bool, error) {
	own := []string{s3backup.Object, s3backup.Catalog, s3backup.AccessKeys, s3backup.EncryptionKeys}
	if r.o.namespace == "" && !slices.ContainsFunc(own, r.includes) {
		return false, nil
	}
	isHome, err := s3pools.IsHome(ctx, p)
	if !isHome || r.o.namespace == "" {
		return isHome, err
	}
	return s3pools.HasBucket(ctx, p, r.o.namespace)
}

// checkNotS3Data returns an error if the rollback would remove the data of an S3 object, as it would in a data pool.
func (r *rollback) checkNotS3Data(ctx context.Context, todo []*rollbackChange) error {
	return eachChange(ctx, todo, func(ctx context.Context, c *rollbackChange) error {
		if c.Action != actionRemove {
			return nil
		}
		p, err := r.poolOf(c)
		if err != nil {
			return err
		}
		if isData, err := s3pools.IsData(ctx, p, c.Name); err != nil || !isData {
			return err
		}
		err = fmt.Errorf("snap rollback: refused: pool %s holds the data of S3 buckets, which would still list the objects "+
			"that this removes", r.target.pool)
		return cmdline.WithAdvice(err, "stop the gateways, and run this, with --pool if their own pool is not s3: "+
			"zeph-s3 restore --snap %s", shell.Quote(r.Snap))
	})
}
