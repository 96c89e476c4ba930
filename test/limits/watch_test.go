package limits

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"testing"

	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestWatchers sends the largest notify to the most watchers, each of which gives the largest reply. It does not run
// beside TestLimits, whose load could make watches lapse.
func TestWatchers(t *testing.T) {
	testenv.Long(t, "waits for the watchers of a new PG")
	c := zephtest.Start(t, 1, 3)
	for kind, p := range map[string]client.Pool{replicated: c.Pool(replicated), erasure: c.ErasurePool(erasure, 2, 1)} {
		t.Run(kind, func(t *testing.T) { testWatchers(t, p) })
	}
}

func testWatchers(t *testing.T, p client.Pool) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o, payload := withLongestName(object{}, "watched"), random(maxPayload)
	p = o.in(p)
	watch := func() error {
		started := make(chan error, 1)
		report := func(err error) {
			select {
			case started <- err:
			default:
			}
		}
		running.Go(func() {
			for e, err := range p.Watch(ctx, o.name) {
				if report(err); err == nil && e.Kind == client.Notified && bytes.Equal(e.Payload, payload) {
					wantRejection(t, e.Reply(payload[:maxReply+1]), fmt.Sprint(maxReply))
					if err := e.Reply(payload[:maxReply]); err != nil {
						t.Error(err)
					}
				}
			}
		})
		return <-started
	}
	for range maxWatchers {
		if err := watch(); err != nil {
			t.Fatal(shorten(err))
		}
	}
	wantRejection(t, watch(), fmt.Sprint(maxWatchers))
	_, err := p.Notify(ctx, o.name, make([]byte, maxPayload+1))
	wantRejection(t, err, fmt.Sprint(maxPayload))

	watchers, err := p.Notify(ctx, o.name, payload)
	if err != nil || len(watchers) != maxWatchers {
		t.Fatalf("got %d watchers, %s", len(watchers), shorten(err))
	}
	for _, w := range watchers {
		if !bytes.Equal(w.Reply, payload[:maxReply]) {
			t.Fatalf("a reply has %d bytes", len(w.Reply))
		}
	}
}
