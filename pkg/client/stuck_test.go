package client_test

import (
	"bytes"
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestStuckPGHoldsUpNothing sends requests to a healthy pool while 64 others wait at the same OSD, in a PG that is
// below its min_size.
func TestStuckPGHoldsUpNothing(t *testing.T) {
	t.Parallel()
	requests := map[string]func(context.Context, client.Pool) error{
		"omap": func(ctx context.Context, p client.Pool) error {
			for _, err := range p.Omap(ctx, "object", "") {
				return err
			}
			return nil
		},
		"list": func(ctx context.Context, p client.Pool) error {
			for _, err := range p.List(ctx, client.ListOptions{}) {
				return err
			}
			return nil
		},
		"get": func(ctx context.Context, p client.Pool) error {
			_, _, err := p.Get(ctx, "object")
			return err
		},
		"put": func(ctx context.Context, p client.Pool) error {
			_, err := p.Put(ctx, "object", bytes.NewReader(make([]byte, 128<<10)), client.PutOptions{})
			return err
		},
	}
	for name, waiting := range requests {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				healthy := besideStuck(t, waiting)
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
				defer cancel()
				for name, request := range requests {
					if err := request(ctx, healthy); err != nil {
						t.Errorf("%s: %v", name, err)
					}
				}
				if _, _, err := healthy.ReadChunk(ctx, "object", 0, 4<<20); err != nil {
					t.Errorf("a large read: %v", err)
				}
			})
		})
	}
}

// besideStuck returns a healthy pool, whose client has 64 requests waiting in another pool until the test ends.
func besideStuck(t *testing.T, request func(context.Context, client.Pool) error) client.Pool {
	c := zephtest.Start(t, 1, 2, zephtest.Memory(128<<20))
	for name, minSize := range map[string]string{"healthy": "1", "stuck": "2"} {
		c.Command(nil, "pool create", client.Args{"name": name, "size": "2", "min_size": minSize, "pg_num": "1", "yes": "true"})
	}
	c.Stop("osd.1")
	c.Wait("osd.1 is down", func(s *status.Status) bool { return s.OSDs.Up == 1 })
	cl := c.Client()
	healthy, stuck := poolOf(t, cl, "healthy"), poolOf(t, cl, "stuck")
	if _, err := healthy.Append(t.Context(), "object", []byte("data")); err != nil {
		t.Fatal(err)
	}
	var waiters sync.WaitGroup
	t.Cleanup(waiters.Wait)
	for range 64 {
		waiters.Go(func() {
			if err := request(t.Context(), stuck); t.Context().Err() == nil {
				t.Errorf("a request did not wait: %v", err)
			}
		})
	}
	synctest.Wait()
	return healthy
}

func poolOf(t *testing.T, c *client.Client, name string) client.Pool {
	p, err := c.Pool(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	return p
}
