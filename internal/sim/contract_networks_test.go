//go:build !js

package sim

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// contractNetwork connects the cores of a client, which is the dialler, and an OSD, which is the listener.
type contractNetwork interface {
	osd() core.Dest
	post(side int, ev core.Event)
	pass(time.Duration)
	delayTo(side int, by time.Duration) // applies to the messages that are sent from now on
	reset()                             // closes the client's end of the session
	stopOSD()
	slowDown() // makes each payload take crossingTime

	// The simulator does not count bytes, so it has to be told what a flood of requests would cause.
	expectFullQueue()
	expectNoCredit()
}

var contractEntities = [2]string{dialler: "client.a", listener: "osd.0"}

// simulatedNetwork is the simulator's network.
type simulatedNetwork struct{ *World }

func newSimulatedNetwork(seed uint64, cores [2]core.Core) contractNetwork {
	w := New(Config{Seed: seed, EncodeMessages: true})
	w.reportsProgress = true
	for side, name := range contractEntities {
		w.Add(Spec{Entity: name, Make: func(Start) (core.Core, []core.Event) { return cores[side], nil }}).Start()
	}
	return simulatedNetwork{w}
}

func (n simulatedNetwork) osd() core.Dest {
	osd := n.nodes[listener]
	return core.Dest{Peer: core.Peer{Entity: osd.entity, GID: osd.GID()}, Addrs: []osdmap.Addr{{Name: "public.data"}}}
}

func (n simulatedNetwork) post(side int, ev core.Event) { n.nodes[side].Put(ev) }
func (n simulatedNetwork) pass(d time.Duration)         { n.Run(n.now + d) }
func (n simulatedNetwork) reset()                       { n.nodes[dialler].process.sessions[0].close(dialler, false) }
func (n simulatedNetwork) stopOSD()                     { n.nodes[listener].Crash(false) }
func (n simulatedNetwork) slowDown()                    { n.throttle(n.nodes[dialler], crossingTime) }
func (n simulatedNetwork) expectFullQueue()             { n.Choke(n.nodes[dialler], n.nodes[listener]) }

func (n simulatedNetwork) delayTo(side int, by time.Duration) {
	n.Delay(n.nodes[1-side], n.nodes[side], by)
}

func (n simulatedNetwork) expectNoCredit() {
	n.alterLink(n.nodes[dialler], n.nodes[listener], func(f *linkFaults) { f.delay, f.noCredit = 2*callTimeout, true })
}

// realNetwork is the daemons' runtime and messenger, on in-memory connections in virtual time.
type realNetwork struct {
	worlds     [2]*realtime.World
	transports [2]*laggingTransport
}

func newRealNetwork(t *testing.T, cores [2]core.Core) contractNetwork {
	n, shared, start := new(realNetwork), inproc.New(), time.Now()
	for side, name := range contractEntities {
		entity, _ := wire.ParseEntity(name)
		n.transports[side] = &laggingTransport{Transport: shared}
		cfg := realtime.Config{Entity: entity, Transport: n.transports[side], Backlogs: true}
		cfg.Clock = func() time.Duration { return time.Since(start) }
		if side == listener {
			cfg.Listen = map[string]string{}
			for class := range wire.NumClasses {
				cfg.Listen["public."+class.String()] = "inproc://*"
				cfg.Listen["cluster."+class.String()] = "inproc://*"
			}
		}
		w, err := realtime.New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		var running sync.WaitGroup
		running.Go(func() { w.Run(context.Background(), cores[side]) })
		t.Cleanup(running.Wait)
		t.Cleanup(w.Kill)
		n.worlds[side] = w
	}
	return n
}

func (n *realNetwork) osd() core.Dest {
	osd := n.worlds[listener]
	return core.Dest{Peer: core.Peer{Entity: wire.Numbered(wire.OSD, 0), GID: osd.GID()}, Addrs: osd.Addrs()}
}

func (n *realNetwork) post(side int, ev core.Event)       { n.worlds[side].Post(ev) }
func (n *realNetwork) delayTo(side int, by time.Duration) { n.transports[side].lag.Store(int64(by)) }
func (n *realNetwork) reset()                             { n.transports[dialler].dialled.Load().Close() }
func (n *realNetwork) stopOSD()                           { n.worlds[listener].Kill() }
func (n *realNetwork) expectFullQueue()                   {}
func (n *realNetwork) expectNoCredit()                    {}

func (n *realNetwork) slowDown() {
	for _, t := range n.transports {
		t.isSlow.Store(true)
	}
}

func (n *realNetwork) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// laggingTransport delays the bytes that its connections receive.
type laggingTransport struct {
	messenger.Transport
	lag     atomic.Int64
	isSlow  atomic.Bool
	dialled atomic.Pointer[laggingConn] // the newest connection
}

func (t *laggingTransport) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	conn, err := t.Transport.Dial(ctx, endpoint, p)
	if err != nil {
		return nil, err
	}
	lagging := &laggingConn{conn, t}
	t.dialled.Store(lagging)
	return lagging, nil
}

func (t *laggingTransport) Listen(endpoint string, p messenger.Pattern) (messenger.Listener, error) {
	l, err := t.Transport.Listen(endpoint, p)
	return laggingListener{l, t}, err
}

type laggingListener struct {
	messenger.Listener
	t *laggingTransport
}

func (l laggingListener) Accept() (messenger.Conn, error) {
	conn, err := l.Listener.Accept()
	return &laggingConn{conn, l.t}, err
}

type laggingConn struct {
	messenger.Conn
	t *laggingTransport
}

func (c *laggingConn) Read(p []byte) (int, error) {
	if c.t.isSlow.Load() {
		p = p[:min(len(p), 16<<10)]
	}
	n, err := c.Conn.Read(p)
	time.Sleep(time.Duration(c.t.lag.Load()))
	if c.t.isSlow.Load() {
		time.Sleep(crossingTime * time.Duration(n) / payloadSize)
	}
	return n, err
}
