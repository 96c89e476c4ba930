package client_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/internal/test/latereply"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// lateCluster has one client whose replies can be made late, and a rival whose replies are on time.
type lateCluster struct {
	*zephtest.Cluster
	late        *latereply.Transport
	client      *client.Client
	pool, rival client.Pool
}

func withLateReplies(t *testing.T, mons int, test func(*testing.T, *lateCluster)) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := &lateCluster{Cluster: zephtest.Start(t, mons, 1)}
		c.rival = c.Pool("demo")
		c.late = &latereply.Transport{Transport: c.Transport()}
		file := *c.File()
		file.Keys.Ring = nil // a key would seal the commands
		var err error
		c.client, err = client.Connect(t.Context(), client.Config{Cluster: &file, Transport: c.late, Parallel: 1})
		if err != nil {
			t.Fatal(err)
		}
		defer c.client.Close()
		if c.pool, err = c.client.Pool(t.Context(), "demo"); err != nil {
			t.Fatal(err)
		}
		test(t, c)
	})
}

// TestLateReplyToCommand changes the cluster between two attempts, so that the second would have another result. With
// one monitor, the client takes the first reply for the resend's. With three, the resend goes to another monitor.
func TestLateReplyToCommand(t *testing.T) {
	for _, mons := range []int{1, 3} {
		t.Run(fmt.Sprint(mons, " monitors"), func(t *testing.T) { withLateReplies(t, mons, testLateCommands) })
	}
}

func testLateCommands(t *testing.T, c *lateCluster) {
	rival := c.Client()
	run := func(name string, args client.Args, rivalName string, rivalArgs client.Args) (err error) {
		resent := c.late.Run(name, 0, func() { _, err = c.client.MonCommand(t.Context(), name, args) }, func() {
			if _, err := rival.MonCommand(t.Context(), rivalName, rivalArgs); err != nil {
				t.Error(err)
			}
		})
		if !resent || errors.Is(err, client.ErrUnknown) {
			t.Fatalf("%s: resent: %v, error: %v", name, resent, err)
		}
		return err
	}
	shows := func(query, text string) bool {
		answer, err := rival.MonCommand(t.Context(), query, nil)
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Contains(answer.JSON, []byte(text))
	}

	err := run("pool create", client.Args{"name": "demo", "pg_num": "1"},
		"pool rename", client.Args{"name": "demo", "to": "renamed", "yes": "true"})
	if created := shows("pool ls", `"name":"demo"`); created || !errors.Is(err, client.ErrExists) {
		t.Errorf("a rejected command: created: %v, error: %v", created, err)
	}
	flag := client.Args{"flag": "noscrub"}
	err = run("flag unset", flag, "flag set", flag)
	if isSet := shows("flag ls", "noscrub"); !isSet || err != nil {
		t.Errorf("a command that changed nothing: the rival's flag is set: %v, error: %v", isSet, err)
	}
}

func TestLateReplyToNotify(t *testing.T) {
	withLateReplies(t, 1, func(t *testing.T, c *lateCluster) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var deliveries atomic.Int32
		started := make(chan struct{})
		go func() {
			for event, err := range c.rival.Watch(ctx, "bell") {
				switch {
				case err != nil:
				case event.Kind == client.Started:
					close(started)
				case event.Kind == client.Notified:
					deliveries.Add(1)
				}
			}
		}()
		<-started
		var watchers []client.Watcher
		var err error
		resent := c.late.Run("ring", 0, func() { watchers, err = c.pool.Notify(ctx, "bell", []byte("ring")) }, func() {})
		if !resent || err != nil || len(watchers) != 1 || deliveries.Load() != 1 {
			t.Errorf("resent: %v, error: %v, watchers: %v, deliveries: %d", resent, err, watchers, deliveries.Load())
		}
	})
}

// TestLateReplyToPut delays the reply to each request of a put in turn.
func TestLateReplyToPut(t *testing.T) {
	plain, striped := []byte("mine"), bytes.Repeat([]byte("m"), client.PieceSize+1)
	for name, put := range map[string]latePut{
		"plain, rejected as existing": {plain, client.PutOptions{IfAbsent: true}, true, 2},
		"plain, rejected as missing":  {plain, client.PutOptions{IfExists: true}, false, 2},
		"striped":                     {striped, client.PutOptions{}, true, 4},
		"striped, if absent":          {striped, client.PutOptions{IfAbsent: true}, false, 6},
		"striped, if it exists":       {striped, client.PutOptions{IfExists: true}, true, 6},
	} {
		t.Run(name, func(t *testing.T) {
			withLateReplies(t, 1, func(t *testing.T, c *lateCluster) {
				for request := range put.requests {
					put.test(t, c, request)
				}
			})
		})
	}
}

type latePut struct {
	data     []byte
	options  client.PutOptions
	exists   bool // the object exists before the put
	requests int  // that the put makes if nothing disturbs it
}

// test delays one reply, while the rival removes the object, or creates it if it is missing. The put's data must appear
// once if it reports success, and never if it reports a failure.
func (put latePut) test(t *testing.T, c *lateCluster, request int) {
	ctx, name := t.Context(), fmt.Sprint("contended-", request)
	appearances := 0
	toggle := func() {
		data, _, err := c.rival.Get(ctx, name)
		if bytes.Equal(data, put.data) {
			appearances++
		}
		if err == nil {
			err = c.rival.Remove(ctx, name)
		} else if errors.Is(err, client.ErrNotFound) {
			_, err = c.rival.Put(ctx, name, strings.NewReader("rival"), client.PutOptions{})
		}
		if err != nil {
			t.Errorf("request %d: rival: %v", request, err)
		}
	}
	if put.exists {
		toggle()
	}
	var err error
	resent := c.late.Run(name, request, func() {
		_, err = c.pool.Put(ctx, name, bytes.NewReader(put.data), put.options)
	}, toggle)
	toggle()
	want := 0
	if err == nil {
		want = 1
	}
	if !resent || errors.Is(err, client.ErrUnknown) || appearances != want {
		t.Errorf("request %d: resent: %v, error: %v, and the data appeared %d times", request, resent, err, appearances)
	}
}
