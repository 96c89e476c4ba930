package zephtest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/wire"
	"zeph/zephtest"
)

// connect opens a client whose keys differ from those of the cluster's own clients.
func connect(t *testing.T, c *zephtest.Cluster, change func(*client.Config)) (*client.Client, error) {
	t.Helper()
	file := *c.File()
	cfg := client.Config{Cluster: &file, Transport: c.Transport()}
	change(&cfg)
	cl, err := client.Connect(t.Context(), cfg)
	if err == nil {
		t.Cleanup(func() { cl.Close() })
	}
	return cl, err
}

func TestStrictCluster(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 3, 3, zephtest.Auth())
		c.Pool("app")
		roundTrip(t, c.Client(), "before")
		c.AddOSD()
		c.WaitHealthy()
		c.Kill(c.Leader())
		roundTrip(t, c.Client(), "after")
		var who status.Identity
		c.Command(&who, "auth whoami", nil)
		if who.Entity != "client.admin" || who.Proof != "key" {
			t.Errorf("%+v", who)
		}
		_, err := connect(t, c, func(cfg *client.Config) { cfg.Name = "bob" })
		refused := (*wire.Error)(nil)
		if !errors.As(err, &refused) || !refused.Keys {
			t.Errorf("without a key: %v", err)
		}
	})
}

// An OSD without peers never opens a connection to another OSD, so it fetches its ticket only when the first client
// connects.
func TestStrictClusterOfOneOSD(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 1, zephtest.Auth())
	c.Pool("app")
	roundTrip(t, c.Client(), "alone")
}

// By default, a cluster also serves clients that have no key.
func TestClientWithoutKey(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 1, 3)
		c.Pool("app")
		c.Kill("osd.0") // the next incarnation must also learn that keys are optional
		c.Restart("osd.0")
		cl, err := connect(t, c, func(cfg *client.Config) { cfg.Name = "bob" })
		if err != nil {
			t.Fatal(err)
		}
		roundTrip(t, cl, "object")
		for name, args := range map[string]client.Args{ // no unauthenticated client may read or change keys
			"auth get": {"name": "client.admin"}, "auth rm": {"name": "client.admin", "yes": "true"},
			"config set": {"who": "global", "name": "auth_cluster_required", "value": "cephx", "force": "true"},
		} {
			if _, err := cl.MonCommand(t.Context(), name, args); !errors.Is(err, wire.Denied) {
				t.Errorf("%s without a key: %v", name, err)
			}
		}
	})
}

// roundTrip stores an object and reads it back.
func roundTrip(t *testing.T, cl *client.Client, name string) {
	t.Helper()
	pool, err := cl.Pool(t.Context(), "app")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := pool.Put(t.Context(), name, strings.NewReader("hello"), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	if got, _, err := pool.Get(t.Context(), name); err != nil || string(got) != "hello" {
		t.Fatalf("%q, %v", got, err)
	}
}

// TestSwitchUnderLoad turns required authentication on and off again while clients write and read.
func TestSwitchUnderLoad(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 3, 3)
	c.Pool("app")
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	const clients = 4
	var done [clients]chan struct{} // receives after each operation of a client
	var busy sync.WaitGroup
	for i := range clients {
		pool, err := c.Client().Pool(t.Context(), "app")
		if err != nil {
			t.Fatal(err)
		}
		done[i] = make(chan struct{})
		busy.Go(func() {
			defer close(done[i])
			for n := 0; ctx.Err() == nil; n++ {
				name, text := fmt.Sprintf("object-%d-%d", i, n%50), fmt.Sprint("text ", n)
				_, err := pool.Put(t.Context(), name, strings.NewReader(text), client.PutOptions{})
				got, _, err2 := pool.Get(t.Context(), name)
				if err = errors.Join(err, err2); err != nil || string(got) != text {
					t.Errorf("client %d, operation %d: %q, %v; want %q", i, n, got, err, text)
					return
				}
				select {
				case done[i] <- struct{}{}:
				case <-ctx.Done():
				}
			}
		})
	}
	set := func(name, value string) {
		for i := range clients { // wait for each client to complete an operation between changes
			for range 20 {
				<-done[i]
			}
		}
		c.Command(nil, "config set", client.Args{"who": "global", "name": name, "value": value})
	}
	set("auth_cluster_required", "cephx")
	set("auth_service_required", "cephx")
	set("auth_service_required", "none")
	set("auth_cluster_required", "none")
	// Setting the same value again changes nothing, but makes set wait until every client has completed an operation
	// after the last real change.
	set("auth_cluster_required", "none")
	stop()
	busy.Wait()
	c.WaitHealthy()
}
