package cli

import (
	"context"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/test/bubble"
	"zeph/internal/view/raftview"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestWatchingWritesNothing counts the Raft entries that commands add, in virtual time.
func TestWatchingWritesNothing(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 1, 3)
		c.Pool("app")
		c.WaitHealthy()
		time.Sleep(30 * time.Second) // until the monitor has logged that the cluster is healthy
		admin := c.Client()
		entries := func() uint64 {
			v, err := raftview.Ask(t.Context(), admin, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			return v.Mons[0].State.Last
		}
		connect := func(ctx context.Context, _ *app.App) (app.Commander, error) {
			conn, err := client.Connect(ctx, client.Config{Cluster: c.File(), Transport: c.Transport()})
			return app.ClusterConnection{Client: conn}, err
		}
		entriesOf := func(line string) uint64 {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			time.AfterFunc(2200*time.Millisecond, interrupt)
			var out, errs strings.Builder
			before := entries()
			runApp(ctx, &app.App{Stdout: &out, Stderr: &errs, Connect: connect}, strings.Fields(line))
			if out.Len() == 0 || errs.Len() > 0 {
				t.Errorf("%s printed %q, and the errors %q", line, &out, &errs)
			}
			return entries() - before
		}
		if n := entriesOf("log -f"); n > 0 {
			t.Errorf("log -f wrote %d entries", n)
		}
		for _, line := range []string{
			"status", "health detail", "df", "versions", "features", "config ls", "flag ls", "heartbeat matrix", "mon ls",
			"osd ls", "osd df", "osd tree", "pg ls", "pg dump", "pool ls", "crush rule ls", "balancer status",
		} {
			if once, watched := entriesOf(line), entriesOf(line+" --watch"); once == 0 || watched > 0 {
				t.Errorf("%s wrote %d entries, and %d with --watch", line, once, watched)
			}
		}
	})
}
