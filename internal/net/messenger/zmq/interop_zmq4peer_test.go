package zmq_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/go-zeromq/zmq4"

	"zeph/pkg/wire"
)

// zmq4Peer is an in-process foreign peer built on the stock sockets of the zmq4 library.
type zmq4Peer struct {
	*eventLog
	binds  bool
	entity wire.Entity
	gid    wire.GID
	asked  settings

	mu        sync.Mutex // held while a command or message is handled
	endpoints map[string]*zmq4Endpoint
	calls     map[uint64]*callBatch
	request   uint64
	counter   uint64 // message counter for hints and reports
}

// zmq4Endpoint is one socket of a zmq4Peer.
type zmq4Endpoint struct {
	peer     *zmq4Peer
	name     string
	socket   zmq4.Socket
	cancel   context.CancelFunc
	ended    chan struct{}
	sessions map[string]*wireSession // by the peer's routing id; "" if this side dialled
}

// callBatch tracks the calls started by one command.
type callBatch struct{ size, count, left int }

func startZMQ4(t testing.TB, role, name string, gid int, s settings) *foreignPeer {
	t.Helper()
	p := &zmq4Peer{
		eventLog: newEventLog(), binds: role == "bind", entity: named(t, name), gid: wire.GID(gid), asked: s,
		endpoints: make(map[string]*zmq4Endpoint), calls: make(map[uint64]*callBatch),
	}
	if err := p.connect(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.close()
		p.wantNone(t, "complaint")
	})
	return &foreignPeer{eventLog: p.eventLog, command: p.command, kill: p.close}
}

// connect creates all sockets. The tests cannot rely on the library's automatic reconnection.
func (p *zmq4Peer) connect() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(p.asked)) {
		pl := &zmq4Endpoint{peer: p, name: name, ended: make(chan struct{}), sessions: make(map[string]*wireSession)}
		p.endpoints[name] = pl
		if err := pl.open(p.asked[name]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// close stops all endpoints at once, as a killed process would: no message is handled after the first socket closes.
func (p *zmq4Peer) close() {
	p.mu.Lock()
	all := slices.Collect(maps.Values(p.endpoints))
	for _, pl := range all {
		pl.cancel()
	}
	p.mu.Unlock()
	for _, pl := range all {
		_ = pl.socket.Close()
		<-pl.ended
	}
}

// zmq4Sockets has the socket types for the dialling and the listening side of each endpoint.
var zmq4Sockets = map[string][2]func(context.Context, ...zmq4.Option) zmq4.Socket{
	"hints":   {zmq4.NewSub, zmq4.NewPub},
	"reports": {zmq4.NewPush, zmq4.NewPull},
	"":        {zmq4.NewDealer, zmq4.NewRouter},
}

func (pl *zmq4Endpoint) open(endpoint string) error {
	kinds, ok := zmq4Sockets[pl.name]
	if !ok {
		kinds = zmq4Sockets[""]
	}
	ctx, cancel := context.WithCancel(context.Background())
	pl.cancel = cancel
	kind := kinds[0]
	if pl.peer.binds {
		kind = kinds[1]
	}
	pl.socket = kind(ctx, zmq4.WithLogger(log.New(io.Discard, "", 0)))
	if err := pl.attach(endpoint); err != nil {
		close(pl.ended)
		return err
	}
	go pl.run(ctx)
	return nil
}

func (pl *zmq4Endpoint) attach(endpoint string) error {
	if pl.peer.binds {
		if err := pl.socket.Listen(endpoint); err != nil {
			return err
		}
		if a := pl.socket.Addr(); a.Network() == "tcp" {
			endpoint = "tcp://" + a.String()
		}
		pl.peer.add("bound %s %s", pl.name, endpoint)
		return nil
	}
	if pl.socket.Type() == zmq4.Sub {
		for _, typ := range []wire.Type{wire.TypeNote, wire.TypeEcho} {
			if err := pl.socket.SetOption(zmq4.OptionSubscribe, topic(typ)); err != nil {
				return err
			}
		}
	}
	if err := pl.socket.Dial(endpoint); err != nil {
		return err
	}
	pl.peer.add("connected %s", pl.name)
	if pl.socket.Type() != zmq4.Dealer {
		return nil
	}
	s := pl.newSession("")
	c, _ := class(pl.name)
	return pl.send("", s.hello(c))
}

// topic returns the subscription topic for hints of the given message type.
func topic(typ wire.Type) string {
	h := wire.Header{Mode: wire.Published, Type: typ}
	return string(h.Append(nil)[:wire.TopicSize])
}

func class(endpoint string) (wire.Class, bool) {
	for c := range wire.NumClasses {
		if c.String() == endpoint {
			return c, true
		}
	}
	return 0, false
}

// run reads until the socket is closed or the connection that it dialled has ended.
func (pl *zmq4Endpoint) run(ctx context.Context) {
	defer close(pl.ended)
	if t := pl.socket.Type(); t == zmq4.Pub || t == zmq4.Push {
		return
	}
	for {
		m, err := pl.socket.Recv()
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			pl.peer.add("disconnected %s", pl.name)
			if !pl.peer.binds {
				return
			}
		default:
			pl.arrived(ctx, m.Frames)
		}
	}
}

func (pl *zmq4Endpoint) arrived(ctx context.Context, frames [][]byte) {
	pl.peer.mu.Lock()
	defer pl.peer.mu.Unlock()
	if ctx.Err() != nil {
		return // the peer was closed while the message waited for the lock
	}
	from := ""
	if pl.socket.Type() == zmq4.Router {
		from, frames = string(frames[0]), frames[1:]
	}
	handle := pl.handleSession
	switch pl.name {
	case "hints":
		handle = pl.handleHint
	case "reports":
		handle = pl.handleReport
	}
	if err := handle(from, bytes.Join(frames, nil)); err != nil {
		pl.peer.add("complaint %v", err)
	}
}

// handleSession handles a frame of a session.
func (pl *zmq4Endpoint) handleSession(from string, frame []byte) error {
	v, known := pl.sessions[from]
	c, _ := class(pl.name)
	switch {
	case pl.peer.binds && !known:
		v = pl.newSession(from)
		answer, err := v.welcome(frame, c)
		if err != nil {
			return err
		}
		pl.addSession(v)
		return pl.send(from, answer)
	case v.id.IsZero():
		if err := v.welcomed(frame); err != nil {
			return err
		}
		pl.addSession(v)
		return nil
	}
	h, body, bulk, ok, err := v.take(frame)
	if err == nil && ok {
		err = pl.handle(v, h, body, bulk)
	}
	if err != nil {
		return err
	}
	_ = pl.writeQueued(from) // an error means that the connection has ended
	return nil
}

func (pl *zmq4Endpoint) newSession(to string) *wireSession {
	s := &wireSession{entity: pl.peer.entity, gid: pl.peer.gid}
	pl.sessions[to] = s
	return s
}

func (pl *zmq4Endpoint) addSession(s *wireSession) {
	pl.peer.add("session %s %v %d", pl.name, s.peer.Entity, s.peer.GID)
}

func (pl *zmq4Endpoint) handle(s *wireSession, h wire.Header, body, bulk []byte) error {
	switch {
	case h.Flags&wire.Failed != 0:
		return pl.refused(h, body)
	case h.Flags&wire.Reply != 0:
		return pl.peer.answered(pl.name, h, body, bulk)
	case h.Type == wire.TypeEcho && h.Request != 0:
		s.queue = append(s.queue, wireMessage{wire.Header{Type: h.Type, Request: h.Request, Flags: wire.Reply}, body, bulk})
	case h.Type == wire.TypeNote:
		var n wire.Note
		err := wire.ParseBody(body, &n, true)
		pl.peer.add("note %s %v %s", pl.name, h.Entity, n.Text)
		return err
	}
	return nil
}

// refused logs an error reply as a failed request, or as a failed session if the reply has no request id.
func (pl *zmq4Endpoint) refused(h wire.Header, body []byte) error {
	var e wire.Error
	err := wire.ParseBody(body, &e, true)
	what := "failed"
	if h.Request == 0 {
		what = "refused"
	}
	pl.peer.add("%s %s %d %s", what, pl.name, e.Code, e.Text)
	return err
}

func (pl *zmq4Endpoint) handleHint(_ string, frame []byte) error {
	h, body, _, err := open(frame)
	if err != nil {
		return err
	}
	var n wire.Note
	err = wire.ParseBody(body, &n, true)
	pl.peer.add("hint %v %d %s", h.Entity, h.Type, n.Text)
	return err
}

func (pl *zmq4Endpoint) handleReport(_ string, frame []byte) error {
	h, body, _, err := open(frame)
	if err != nil {
		return err
	}
	var n wire.Note
	err = wire.ParseBody(body, &n, true)
	what := "stray report"
	for _, v := range pl.peer.endpoints["control"].sessions {
		if v.id == h.Session && v.peer.Entity == h.Entity && v.peer.GID == h.GID {
			what = "report"
		}
	}
	pl.peer.add("%s %v %s", what, h.Entity, n.Text)
	return err
}

func (pl *zmq4Endpoint) writeQueued(to string) error {
	for _, frame := range pl.sessions[to].outgoing() {
		if err := pl.send(to, frame); err != nil {
			return err
		}
	}
	return nil
}

func (pl *zmq4Endpoint) send(to string, frame []byte) error {
	if to == "" {
		return pl.socket.Send(zmq4.NewMsg(frame))
	}
	// A client may disconnect at any time. A ROUTER then drops its messages, but zmq4's returns an error until it has
	// removed the connection in the background.
	_ = pl.socket.Send(zmq4.NewMsgFrom([]byte(to), frame))
	return nil
}
