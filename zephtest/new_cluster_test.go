package zephtest_test

import (
	"errors"
	"strings"
	"testing"

	"zeph/internal/run/realtime"
	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// A client outlives its cluster, and a new one at the same addresses gives its pool's id to another pool. Whatever the
// client sends first, it must fail without an effect, and keep failing.
func TestNewCluster(t *testing.T) {
	for name, sameFSID := range map[string]bool{"the same fsid": true, "another fsid": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bubble.Test(t, func(t *testing.T) {
				c, ctx := zephtest.Start(t, 1, 3), t.Context()
				oldID := c.Pool("old").ID()
				writer, operator := c.Client(), c.Client()
				old, err := writer.Pool(ctx, "old")
				if err != nil {
					t.Fatal(err)
				}
				fsid := c.File().FSID
				if !sameFSID {
					fsid = realtime.NewUUID()
				}
				c.Recreate(fsid)
				taken := c.Pool("new")
				if taken.ID() != oldID {
					t.Fatalf("the new pool has the id %d, want %d", taken.ID(), oldID)
				}

				_, putErr := old.Put(ctx, "a", strings.NewReader("data"), client.PutOptions{})
				_, commandErr := operator.MonCommand(ctx, "pool create", client.Args{"name": "unwanted"})
				_, mapErr := writer.Map(ctx, client.MapOptions{})
				_, poolErr := writer.Pool(ctx, "new")
				errs := map[string]error{"put": putErr, "command": commandErr, "map": mapErr, "pool": poolErr}
				for call, err := range errs {
					if !errors.Is(err, client.ErrNewCluster) {
						t.Errorf("%s: %v, want ErrNewCluster", call, err)
					}
				}
				if _, err := taken.Stat(ctx, "a"); !errors.Is(err, client.ErrNotFound) {
					t.Errorf("the object in the new cluster's pool: %v, want ErrNotFound", err)
				}
				if _, err := c.Client().Pool(ctx, "unwanted"); !errors.Is(err, client.ErrNoPool) {
					t.Errorf("the pool that the old client asked for: %v, want ErrNoPool", err)
				}
			})
		})
	}
}
