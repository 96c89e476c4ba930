package client_test

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/zephtest"
)

func TestWatchAndNotify(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 1, 3)
		for _, pool := range []client.Pool{c.Pool("demo"), c.ErasurePool("coded", 2, 1)} {
			ctx, cancel := context.WithCancel(t.Context())
			next, stop := iter.Pull2(pool.Watch(ctx, "config"))
			// expect returns the next event of one of the kinds.
			expect := func(kinds ...client.EventKind) *client.Event {
				t.Helper()
				for {
					ev, err, _ := next()
					if err != nil {
						t.Fatal(err)
					}
					if slices.Contains(kinds, ev.Kind) {
						return ev
					}
				}
			}
			if ev := expect(client.Started); !ev.Version.IsZero() || !errors.Is(ev.Reply(nil), client.ErrDenied) {
				t.Errorf("first event: %+v", ev)
			}
			if all, err := pool.Watchers(ctx, "config"); err != nil || len(all) != 1 || all[0].GID != pool.Client().GID() {
				t.Errorf("watchers: %v, %v", all, err)
			}
			version, err := pool.Append(ctx, "config", []byte("x"))
			if ev := expect(client.Changed, client.Started); err != nil || ev.Version != version {
				t.Errorf("after writing version %v (%v): %+v", version, err, ev)
			}

			done := make(chan []client.Watcher)
			go func() {
				acks, err := pool.Notify(t.Context(), "config", []byte("reload"))
				if err != nil {
					t.Error(err)
				}
				done <- acks
			}()
			ev := expect(client.Notified)
			if string(ev.Payload) != "reload" || ev.From != "client.admin" {
				t.Errorf("event %+v", ev)
			}
			if err := ev.Reply(make([]byte, 4097)); !errors.Is(err, client.ErrTooLarge) || ev.Reply([]byte("ok")) != nil {
				t.Errorf("large reply: %v", err)
			}
			cancel() // the notify is still acknowledged, by the request that removes the watch
			if _, err, _ := next(); !errors.Is(err, context.Canceled) {
				t.Errorf("after cancel: %v", err)
			}
			stop()
			if acks := <-done; len(acks) != 1 || string(acks[0].Reply) != "ok" {
				t.Errorf("acknowledgements: %+v", acks)
			}
			if all, err := pool.Watchers(t.Context(), "config"); err != nil || len(all) != 0 {
				t.Errorf("watchers after the loop: %v, %v", all, err)
			}
			_, err = pool.Notify(t.Context(), "config", make([]byte, 64<<10+1))
			if !errors.Is(err, client.ErrTooLarge) || !strings.Contains(err.Error(), "the limit is 65536") {
				t.Errorf("large payload: %v", err)
			}
		}
	})
}

func TestWatchEndsWithItsPool(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 1, 3)
		var last error
		for ev, err := range c.Pool("demo").Watch(t.Context(), "config") {
			if last = err; err == nil && ev.Kind == client.Started {
				c.Command(nil, "pool rm", client.Args{"name": "demo", "name2": "demo", "yes": "true"})
			}
		}
		if !errors.Is(last, fs.ErrNotExist) {
			t.Errorf("the watch ended with %v", last)
		}
	})
}
