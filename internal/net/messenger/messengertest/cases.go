package messengertest

import (
	"context"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// runGo runs the test cases that are written in Go rather than as scripts, because they check memory, goroutines or
// statistics, or need several goroutines.
func (b Backend) runGo(t *testing.T) {
	for name, test := range map[string]func(*testing.T, Backend){
		"released bulk is poisoned":            releasedBulkIsPoisoned,
		"a message is retained several times":  messageIsRetainedSeveralTimes,
		"a request is answered once":           requestIsAnsweredOnce,
		"the caller chooses request ids":       callerChoosesRequestIDs,
		"a context ends a call":                contextEndsCall,
		"stats add up":                         statsAddUp,
		"close ends all goroutines":            closeEndsGoroutines,
		"close while busy":                     closeWhileBusy,
		"use after close":                      useAfterClose,
		"every call ends once":                 everyCallEndsOnce,
		"new listens at all endpoints or none": newListensAllOrNothing,
	} {
		t.Run(name, func(t *testing.T) { test(t, b) })
	}
}

// pair consists of a client (a) and the daemon that it dials (b).
type pair struct {
	a, b    *messenger.Messenger
	toB     messenger.Peer
	tracker *freeTracker
}

// open starts both messengers. The handle callback receives the messages of both.
func (b Backend) open(t *testing.T, handle func(*messenger.Message)) *pair {
	t.Helper()
	return b.openLimited(t, messenger.Limits{}, handle)
}

func (b Backend) openLimited(t *testing.T, limits messenger.Limits, handle func(*messenger.Message)) *pair {
	t.Helper()
	tr := b.Transport(t)
	p := &pair{tracker: newFreeTracker(t)}
	cfgA, cfgB := b.config(t, tr, "client.a", handle), b.config(t, tr, "osd.b", handle)
	cfgA.Limits, cfgB.Limits, cfgB.Listen = limits, limits, b.listen(t)
	p.a, p.b = start(t, cfgA), start(t, cfgB)
	p.toB = messenger.Peer{Entity: cfgB.Entity, GID: cfgB.GID, Addrs: p.b.Addrs()}
	return p
}

func (b Backend) config(t *testing.T, tr messenger.Transport, name string, handle func(*messenger.Message)) messenger.Config {
	t.Helper()
	entity, err := wire.ParseEntity(name)
	if err != nil {
		t.Fatal(err)
	}
	cfg := messenger.Config{Entity: entity, GID: wire.GID(len(name)), Transport: tr, Handler: handle, Poison: true}
	cfg.Auth, cfg.GID = b.Keys.party(entity, cfg.GID)
	return cfg
}

// listen returns an endpoint for every name in messenger.Config.Listen.
func (b Backend) listen(t *testing.T) map[string]string {
	w := world{endpoint: func() string { return b.Endpoint(t) }}
	return w.endpoints()
}

func start(t *testing.T, cfg messenger.Config) *messenger.Messenger {
	t.Helper()
	m, err := messenger.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closeNow(t, m) })
	return m
}

func closeNow(t *testing.T, m *messenger.Messenger) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), wallPatience)
	defer cancel()
	if err := m.Close(ctx); err != nil {
		t.Error(err)
	}
}

// link returns a's link to b.
func (p *pair) link() *messenger.Link { return p.a.Link(p.toB, wire.Data) }

// echo returns an Echo request whose payload size in bytes is bulk. The test fails unless the request is freed exactly
// once.
func (p *pair) echo(bulk int) *messenger.Message {
	m := &messenger.Message{Body: wire.AppendBody(nil, &wire.Echo{}), Bulk: make([]byte, bulk)}
	m.Type = wire.TypeEcho
	m.Free = p.tracker.track("an echo", m.Body, m.Bulk)
	return m
}

// call sends a request and returns the reply. It fails the test if no reply arrives.
func (p *pair) call(t *testing.T, m *messenger.Message) *messenger.Message {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), wallPatience)
	defer cancel()
	answer, err := p.link().Call(ctx, m)
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

// answerAll replies to each request by echoing its body and bulk data.
func answerAll(m *messenger.Message) {
	if m.Request != 0 {
		m.Reply(&messenger.Message{Body: m.Body, Bulk: m.Bulk, Free: m.Retain().Release})
	}
	m.Release()
}

// eventually waits until a condition holds.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	deadline := time.After(wallPatience)
	for !ok() {
		select {
		case <-tick.C:
		case <-deadline:
			t.Fatalf("never: %s", what)
		}
	}
}
