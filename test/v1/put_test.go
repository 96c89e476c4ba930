package v1

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"zeph/pkg/client"
)

// putSizes makes consecutive puts replace each layout with each other one.
var putSizes = []int{10, 20, client.PieceSize + 1, client.PieceSize + 2, 200_000}

// TestPutsInMixedPGs checks the puts that do not read first in PGs whose OSDs run two releases, while the primary changes
// from one release to the other.
func TestPutsInMixedPGs(t *testing.T) {
	begin(t)
	now := current.programs(t)
	for _, r := range releases {
		t.Run(r.name, func(t *testing.T) {
			old := r.programs(t)
			flags := []string{"--mons", "1", "--osds", "3"}
			if r != v01 { // 0.1 has no web UI
				flags = append(flags, "--no-page")
			}
			c := startReleased(t, old, flags...)
			c.replace("mon.a", now)
			c.replace("osd.0", now)
			c.withPool(func(pool client.Pool) {
				c.putWhile(pool, func() {
					must(t, c.Kill(t.Context(), "osd.0"))
					c.exchange(old, now)
					must(t, c.Start(t.Context(), "osd.0"))
					c.waitHealthy(0)
				})
				if left, err := pool.GC(t.Context(), client.GCOptions{DryRun: true}); err != nil || left != (client.GCResult{}) {
					t.Errorf("the puts left %+v, %v", left, err)
				}
			})
			c.replace("osd.1", now)
			c.replace("osd.2", now)
			c.exchange(old, now)
		})
	}
}

// putWhile overwrites objects in all PGs, from before do starts until after it has returned. Every put must succeed.
func (c *cluster) putWhile(pool client.Pool, do func()) {
	var warm, all sync.WaitGroup
	var done atomic.Bool
	defer all.Wait()
	defer done.Store(true)
	const writers, names = 4, 4
	for w := range writers {
		warm.Add(1)
		all.Go(func() {
			ready := sync.OnceFunc(warm.Done)
			defer ready()
			for i := 0; !done.Load(); i++ {
				// names and the number of sizes are coprime, so each object goes through all sizes.
				name, data := fmt.Sprint("load ", w, i%names), bytes.Repeat([]byte{byte(i)}, putSizes[i%len(putSizes)])
				_, err := pool.Put(c.t.Context(), name, bytes.NewReader(data), client.PutOptions{})
				var got []byte
				if err == nil {
					got, _, err = pool.Get(c.t.Context(), name)
				}
				if err != nil || !bytes.Equal(got, data) {
					c.t.Errorf("%s: %d bytes of %d, %v", name, len(got), len(data), err)
					return
				}
				if i == names*len(putSizes) {
					ready()
				}
			}
		})
	}
	warm.Wait()
	do()
}

// exchange has the CLIs of two releases take turns to overwrite an object, and to read what the other has written.
func (c *cluster) exchange(a, b programs) {
	c.t.Helper()
	file := filepath.Join(c.t.TempDir(), "data")
	for i := range 2 * len(putSizes) {
		data := bytes.Repeat([]byte{byte(i)}, putSizes[i%len(putSizes)])
		must(c.t, os.WriteFile(file, data, 0o644))
		c.run(a.zeph(), "put", "demo/turns", file)
		if got := c.run(b.zeph(), "get", "demo/turns", "-"); !bytes.Equal(got, data) {
			c.t.Errorf("turn %d: got %d bytes of %d", i, len(got), len(data))
		}
		a, b = b, a
	}
}

// TestWriteOnlyPut checks that a write-only client can put once the primaries are upgraded, that it is told why it cannot
// before, and that old clients can use its objects.
func TestWriteOnlyPut(t *testing.T) {
	begin(t)
	old, now := v03.programs(t), current.programs(t)
	c := startReleased(t, old, "--mons", "1", "--osds", "3", "--auth", "cephx", "--no-page")
	c.addClient(old, "client.drop", "allow w pool=demo")
	put := func(size int) ([]byte, error) {
		cmd := c.command(now.zeph(), "--name", "client.drop", "put", "demo/turns", "-")
		cmd.Stdin = bytes.NewReader(bytes.Repeat([]byte{'w'}, size))
		return cmd.CombinedOutput()
	}
	for _, size := range putSizes[1:3] {
		if out, err := put(size); err == nil || !bytes.Contains(out, []byte("release 0.3 or older")) {
			t.Errorf("%d bytes to an old OSD: %v: %s", size, err, out)
		}
	}
	for _, name := range []string{"mon.a", "osd.0", "osd.1", "osd.2"} {
		c.replace(name, now)
	}
	for _, size := range putSizes {
		if out, err := put(size); err != nil {
			t.Fatalf("%d bytes: %v: %s", size, err, out)
		}
		if got := c.run(old.zeph(), "get", "demo/turns", "-"); !bytes.Equal(got, bytes.Repeat([]byte{'w'}, size)) {
			t.Errorf("got %d bytes of %d", len(got), size)
		}
	}
	c.exchange(old, now)
	c.run(old.zeph(), "gc", "demo")
	c.withPool(func(pool client.Pool) {
		if left, err := pool.GC(t.Context(), client.GCOptions{DryRun: true}); err != nil || left != (client.GCResult{}) {
			t.Errorf("the old release's gc left %+v, %v", left, err)
		}
	})
}
