package client_test

import (
	"bytes"
	"errors"
	"flag"
	"math/rand/v2"
	"testing"

	"zeph/pkg/client"
	"zeph/zephtest"
)

var onErasure = flag.Bool("erasure", false, "run the tests on 2+1 erasure pools (make test-erasure)")

// testPool creates the pool for a test that must pass on both kinds of pool.
func testPool(c *zephtest.Cluster, name string) client.Pool {
	if *onErasure {
		return c.ErasurePool(name, 2, 1)
	}
	return c.Pool(name)
}

// TestErasurePool appends to an object of several stripes, and reads it with each OSD down in turn.
func TestErasurePool(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	pool := c.ErasurePool("cold", 2, 1)
	if err := c.Client().SetErasureProfile(ctx, "cold", client.ErasureProfile{K: 3}); !errors.Is(err, client.ErrDenied) {
		t.Errorf("changing the profile of a pool: %v", err)
	}
	data := make([]byte, 30_001)
	rand.NewChaCha8([32]byte{}).Read(data)
	if _, err := pool.Put(ctx, "a", bytes.NewReader(data[:20_000]), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := pool.Append(ctx, "a", data[20_000:]); err != nil {
		t.Fatal(err)
	}
	for _, osd := range []string{"osd.0", "osd.1", "osd.2"} {
		c.Kill(osd)
		if got, _, err := pool.Get(ctx, "a"); err != nil || !bytes.Equal(got, data) {
			t.Errorf("without %s: %d bytes, %v", osd, len(got), err)
		}
		c.Restart(osd)
		c.WaitHealthy()
	}
}
