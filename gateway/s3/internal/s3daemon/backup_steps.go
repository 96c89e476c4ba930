package s3daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/spf13/cobra"

	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/backup/s3backup"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
)

// poolSteps returns the subcommands of "backup" that need a pool, but no files. Each prints its result as JSON.
func poolSteps() (all []*cobra.Command) {
	for name, step := range map[string]func(context.Context, client.Pool) (any, error){
		"check-idle": func(ctx context.Context, pool client.Pool) (any, error) { return nil, checkIdle(ctx, pool) },
		"count":      countBuckets,
		"pause-lifecycle": func(ctx context.Context, pool client.Pool) (any, error) {
			paused, err := pauseLifecycles(ctx, pool, nil)
			return len(paused), err
		},
	} {
		c := new(cluster)
		cmd := &cobra.Command{Use: name, Args: daemon.NoArgs}
		cmd.RunE = c.withPool(c.existingPool, func(cmd *cobra.Command, pool client.Pool, _ []string) error {
			result, err := step(cmd.Context(), pool)
			if errors.Is(err, s3backup.ErrRunning) {
				result = s3backup.Failure{Running: true}
			} else if err != nil {
				return err
			}
			return errors.Join(err, json.NewEncoder(cmd.OutOrStdout()).Encode(result))
		})
		c.flags(cmd.Flags())
		useEnvironment(cmd)
		all = append(all, cmd)
	}
	return all
}

// checkIdle returns an error if a gateway may be serving a pool.
func checkIdle(ctx context.Context, pool client.Pool) error {
	running, err := bucket.Gateways(ctx, pool)
	if err == nil && len(running) > 0 {
		err = fmt.Errorf("%w; stop all gateways of the pool %s", bucket.ErrRunning, pool.Name())
	}
	return err
}

func countBuckets(ctx context.Context, pool client.Pool) (any, error) {
	var versions atomic.Int64
	buckets, err := bucket.Walk(ctx, pool, func(_ context.Context, _ *bucket.Store, e *bucket.Entry) error {
		if !e.Marker && e.UploadID == "" {
			versions.Add(1)
		}
		return nil
	})
	return s3backup.Counted{Buckets: buckets, Versions: int(versions.Load())}, err
}
