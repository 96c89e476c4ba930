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

// pair starts a daemon and a client, and returns the client's link.
func pair(t *testing.T, l messenger.Limits, handler func(*messenger.Message)) *messenger.Link {
	t.Helper()
	return pairOn(t, inproc.New(), l, handler)
}

func pairOn(t *testing.T, network messenger.Transport, l messenger.Limits, handler func(*messenger.Message)) *messenger.Link {
	t.Helper()
	start := func(cfg messenger.Config) *messenger.Messenger {
		cfg.Transport = network
		m, err := messenger.New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { m.Close(context.Background()) })
		return m
	}
	osd, _ := wire.ParseEntity("osd.1")
	admin, _ := wire.ParseEntity("client.admin")
	daemon := start(messenger.Config{Entity: osd, GID: 1, Listen: map[string]string{"data": "inproc://*"}, Handler: handler, Limits: l})
	client := start(messenger.Config{Entity: admin, GID: 2})
	return client.Link(messenger.Peer{Entity: osd, GID: 1, Addrs: daemon.Addrs()}, wire.Data)
}

// outcome records a call's result and duration.
type outcome struct {
	err   error
	after time.Duration
}

func ask(l *messenger.Link, bulk int, patience time.Duration) chan outcome {
	return start(l, &messenger.Message{
		Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, &wire.Echo{}), Bulk: make([]byte, bulk), Patience: patience,
	})
}

// start starts a call with a timeout of 5 s.
func start(l *messenger.Link, m *messenger.Message) chan outcome {
	return startWithTimeout(l, m, 5*time.Second)
}

func startWithTimeout(l *messenger.Link, m *messenger.Message, timeout time.Duration) chan outcome {
	ended, began := make(chan outcome, 1), time.Now()
	l.Go(m, timeout, func(a *messenger.Message, err error) {
		if a != nil {
			a.Release()
		}
		ended <- outcome{err, time.Since(began)}
	})
	return ended
}

// A call continues past its timeout while the peer reports that it is still working on it, up to the call's Patience.
func TestCallsWaitWhileThePeerWorks(t *testing.T) {
	for _, c := range []struct {
		name     string
		assures  bool
		patience time.Duration
		takes    time.Duration
		late     time.Duration // when the call times out; 0 if it gets a reply
	}{
		{"assured", true, time.Minute, 20 * time.Second, 0},
		{"not assured", false, time.Minute, 20 * time.Second, 5 * time.Second},
		{"assured for too long", true, 12 * time.Second, 20 * time.Second, 12 * time.Second},
		{"without patience", true, 0, 20 * time.Second, 5 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				link := pair(t, messenger.Limits{}, func(m *messenger.Message) {
					go func() {
						defer m.Release()
						for range c.takes / time.Second {
							time.Sleep(time.Second)
							if c.assures {
								m.Session().ReportInProgress([]uint64{m.Request})
							}
						}
						m.Reply(&messenger.Message{Body: wire.AppendBody(nil, &wire.Echo{})})
					}()
				})
				got := <-ask(link, 0, c.patience)
				switch {
				case c.late == 0 && got.err != nil:
					t.Errorf("ended after %v: %v", got.after, got.err)
				case c.late > 0 && (!errors.Is(got.err, context.DeadlineExceeded) || got.after.Round(time.Second) != c.late):
					t.Errorf("ended after %v with %v, want no answer after %v", got.after, got.err, c.late)
				}
				time.Sleep(time.Minute) // let the handler end
			})
		})
	}
}

// A daemon whose memory budget is exhausted stops reading until it has released memory. Its peers neither close the
// session nor resend anything, even though the pause exceeds Limits.Stall.
func TestFullDaemonKeepsItsSessions(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		const size = 1 << 20
		var l messenger.Limits
		l.Class[wire.Data].Receive = size + size/2 // room for only one message at a time
		received := 0
		link := pair(t, l, func(m *messenger.Message) {
			received++ // without a lock: one goroutine reads the session
			go func() {
				defer m.Release()
				for range 8 {
					time.Sleep(time.Second)
					m.Session().ReportInProgress([]uint64{m.Request})
				}
				m.Reply(&messenger.Message{Body: wire.AppendBody(nil, &wire.Echo{})})
			}()
		})
		var calls []chan outcome
		for range 5 {
			calls = append(calls, ask(link, size, time.Minute))
		}
		for i, c := range calls {
			if got := <-c; got.err != nil {
				t.Errorf("call %d ended after %v: %v", i, got.after, got.err)
			}
		}
		if received != len(calls) {
			t.Errorf("%d messages arrived, %d were sent", received, len(calls))
		}
	})
}
