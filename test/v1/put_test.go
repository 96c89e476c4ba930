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
	old, now := previous.programs(t), current.programs(t)
	c := startReleased(t, old, "--mons", "1", "--osds", "3", "--no-page")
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
