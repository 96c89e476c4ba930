package lab

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"zeph/internal/test/smalldisk"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// TestSharedDiskFills completely fills the disk that all daemons share. The daemons must survive a write that does not
// fit, and must still be able to restart and to serve reads and deletes. They must accept writes again once there is
// space.
func TestSharedDiskFills(t *testing.T) {
	testenv.Long(t, "starts processes")
	smalldisk.Run(t, "200m", func(t *testing.T, dir string) {
		bin := daemons(t)
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		l, err := Up(ctx, Options{Dir: filepath.Join(dir, "lab"), Mons: 1, OSDs: 3, Capacity: 1 << 30, Bin: bin})
		must(err)
		defer func() {
			if t.Failed() {
				printLogs(t, l)
			}
			must(l.Down(context.Background()))
		}()
		c, err := l.Connect(ctx)
		must(err)
		defer c.Close()
		pool, err := c.Pool(ctx, "demo")
		must(err)
		put := func(ctx context.Context, name string, size int) error {
			_, err := pool.Put(ctx, name, bytes.NewReader(make([]byte, size)), client.PutOptions{})
			return err
		}
		must(errors.Join(put(ctx, "kept", 1000), put(ctx, "removed", 1000)))

		other := filepath.Join(dir, "other")
		smalldisk.Fill(t, other)
		brief, stop := context.WithTimeout(ctx, 2*time.Second)
		defer stop()
		if put(brief, "large", 24<<20) == nil {
			t.Error("a write that is larger than the free blocks has succeeded")
		}
		for _, name := range []string{"osd.0", "mon.a"} {
			must(l.Kill(ctx, name))
			smalldisk.Fill(t, other)
			must(l.Start(ctx, name))
		}
		_, _, err = pool.Get(ctx, "kept")
		must(err)
		must(pool.Remove(ctx, "removed"))

		must(os.Remove(other))
		for put(ctx, "later", 20<<20) != nil {
			must(Sleep(ctx, pollInterval))
		}
		for _, d := range list(t, l) {
			if d.hasExited() {
				t.Errorf("%s has exited", d.Name)
			}
		}
	})
}
