package inproc_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// crowd is a daemon with memory for two payloads, and its clients.
type crowd struct {
	t       *testing.T
	network messenger.Transport
	budget  *messenger.Budget
	daemon  *messenger.Messenger
	osd     wire.Entity
	lastGID wire.GID
}

func newCrowd(t *testing.T, replySize int) *crowd {
	c := &crowd{t: t, network: inproc.New(), budget: messenger.NewBudget(6 * payload)}
	c.osd, _ = wire.ParseEntity("osd.1")
	c.daemon = c.start(messenger.Config{Entity: c.osd, Transport: c.network, Budget: c.budget,
		Listen: map[string]string{"data": "inproc://*"}, Handler: replyWith(replySize)})
	return c
}

func (c *crowd) start(cfg messenger.Config) *messenger.Messenger {
	c.lastGID++
	cfg.GID = c.lastGID
	m, err := messenger.New(cfg)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { m.Close(context.Background()) })
	return m
}

func (c *crowd) join(through messenger.Transport) *messenger.Link {
	admin, _ := wire.ParseEntity("client.admin")
	client := c.start(messenger.Config{Entity: admin, Transport: through})
	return client.Link(messenger.Peer{Entity: c.osd, GID: 1, Addrs: c.daemon.Addrs()}, wire.Data)
}

// upload starts n clients that each send a payload over a slow link.
func (c *crowd) upload(n int, link *slowLink) (calls []chan outcome) {
	link.Transport = c.network
	for range n {
		calls = append(calls, start(c.join(link), elastic(payload)))
	}
	return calls
}

func (c *crowd) want(calls []chan outcome, want error) {
	c.t.Helper()
	for i, call := range calls {
		if got := <-call; !errors.Is(got.err, want) {
			c.t.Errorf("call %d ended after %v with %v, want %v", i, got.after, got.err, want)
		}
		if held := c.budget.Held(); held >= 3*payload {
			c.t.Errorf("%d bytes are held", held)
		}
	}
}

// The last senders wait for over a minute, and the link stops for a while, as a congested one does.
func TestSlowSendersWaitTheirTurn(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c, link := newCrowd(t, 0), new(slowLink)
		calls := c.upload(10, link)
		time.Sleep(7 * time.Second)
		link.delay.Store(int64(3 * time.Second))
		time.Sleep(time.Second)
		link.delay.Store(0)
		c.want(calls, nil)
	})
}

func TestStalledAndTricklingSendersAreEvicted(t *testing.T) {
	for name, delay := range map[string]time.Duration{"stalled": time.Hour, "trickling": 900 * time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				const timeout = wire.StallTimeout + 100*time.Millisecond // if they were equal, either could end a call
				c := newCrowd(t, 0)
				link := &slowLink{Transport: c.network}
				var bad []chan outcome
				for range 2 {
					bad = append(bad, startWithTimeout(c.join(link), elastic(payload), timeout))
				}
				time.Sleep(time.Second)
				link.delay.Store(int64(delay))
				c.want(c.upload(2, new(slowLink)), nil)
				c.want(bad, messenger.ErrReset)
			})
		})
	}
}

func TestFastClientDoesNotWaitForSlowOnes(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := newCrowd(t, 0)
		known, unknown := c.join(c.network), c.join(c.network)
		<-start(known, elastic(payload))
		calls := c.upload(6, new(slowLink))
		time.Sleep(3 * time.Second)
		for link, size := range map[*messenger.Link]int{known: payload, unknown: 64 << 10} {
			if got := <-start(link, elastic(size)); got.err != nil || got.after > 0 {
				t.Errorf("a call of %d bytes ended after %v with %v", size, got.after, got.err)
			}
		}
		c.want(append(calls, start(unknown, elastic(payload))), nil)
	})
}

func TestOnlyTricklingReadersAreEvicted(t *testing.T) {
	for delay, want := range map[time.Duration]error{0: nil, 900 * time.Millisecond: messenger.ErrReset} {
		bubble.Test(t, func(t *testing.T) {
			c := newCrowd(t, 4*payload)
			link := &slowLink{Transport: c.network}
			call := start(c.join(link), elastic(0))
			for len(call) == 0 {
				time.Sleep(time.Second)
				link.delay.Store(int64(delay))
				c.daemon.EvictBlocked(wire.Data)
			}
			c.want([]chan outcome{call}, want)
		})
	}
}
