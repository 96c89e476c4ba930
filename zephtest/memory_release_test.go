package zephtest_test

import (
	"bytes"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// ending ends the requests that a client has sent to the PG of which an OSD is a member.
type ending func(c *zephtest.Cluster, user *client.Client, member string)

// TestEndedRequestsFreeTheirMemory queues large reads and writes in a PG that is waiting for its members, and then ends
// them in each possible way. Their memory must be free long before a reservation would expire.
func TestEndedRequestsFreeTheirMemory(t *testing.T) {
	t.Parallel()
	endings := map[string]ending{
		"reply":          func(*zephtest.Cluster, *client.Client, string) {},
		"new interval":   func(c *zephtest.Cluster, _ *client.Client, member string) { c.Stop(member) },
		"closed session": func(_ *zephtest.Cluster, user *client.Client, _ string) { user.Close() },
		"removed pool": func(c *zephtest.Cluster, _ *client.Client, _ string) {
			c.Command(nil, "pool rm", client.Args{"name": "busy", "name2": "busy", "yes": "true"})
		},
	}
	for _, kind := range []string{"replicated", "erasure"} {
		for name, end := range endings {
			t.Run(kind+"/"+name, func(t *testing.T) {
				bubble.Test(t, func(t *testing.T) { testEnding(t, kind, end) })
			})
		}
	}
}

func testEnding(t *testing.T, kind string, end ending) {
	const size, reads, writes = 128 << 10, 16, 2
	c := zephtest.Start(t, 1, 4, zephtest.Memory(32*size))
	if kind == "erasure" {
		c.ErasurePool("busy", 2, 2)
	} else {
		c.Pool("busy")
	}
	user := c.Client()
	pool, err := user.Pool(t.Context(), "busy")
	if err != nil {
		t.Fatal(err)
	}
	write := func() error {
		_, err := pool.Put(t.Context(), "film", bytes.NewReader(make([]byte, size)), client.PutOptions{})
		return err
	}
	if err := write(); err != nil {
		t.Fatal(err)
	}
	var at struct{ Acting []int }
	c.Command(&at, "pg map", client.Args{"pool": "busy", "object": "film"})
	var osds []string
	for _, id := range at.Acting {
		osds = append(osds, fmt.Sprint("osd.", id))
	}

	c.Cut(zephtest.Silence, osds[0], osds[1:]...)
	var requests sync.WaitGroup // whether they succeed depends on the ending
	defer requests.Wait()
	for range reads {
		requests.Go(func() { pool.Get(t.Context(), "film") })
	}
	synctest.Wait()
	for range writes {
		requests.Go(func() { write() })
	}
	time.Sleep(50 * time.Millisecond)
	if held := c.Held(); held < size {
		t.Fatalf("the waiting requests hold only %d bytes", held)
	}

	end(c, user, osds[1])
	time.Sleep(200 * time.Millisecond)
	c.Heal()
	time.Sleep(3 * time.Second)
	synctest.Wait()
	if held := c.Held(); held != 0 {
		t.Errorf("an OSD still holds %d bytes; open requests: %v", held, c.Open())
	}
}
