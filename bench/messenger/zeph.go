package main

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"zeph/pkg/auth"
	"zeph/pkg/messenger"
	"zeph/pkg/messenger/zmq"
	"zeph/pkg/wire"
)

// zeph is the variant that uses Zeph's messenger over ZeroMQ. Each call sends a write request with all header fields
// set on the data traffic class, and receives a write reply. The body is encoded and parsed anew for every message. A
// one-way message is the same write request without a request ID.
var zeph = &variant{
	name:  "zeph",
	about: "Zeph's messenger over ZMTP, a link of class data, writes and their replies as CBOR",
	serve: serveZeph(nil),
	dial:  dialZeph(nil),
}

const callTimeout = 30 * time.Second // same as the Zeph client's default timeout

// serveZeph returns a variant's serve function. party supplies the server's credentials; if party is nil,
// authentication is off.
func serveZeph(party func(string) *messenger.Party) func(load, func(string)) error {
	return func(_ load, ready func(string)) error {
		m, err := listenZeph(zmq.New(zmq.Settings{}), "tcp://127.0.0.1:0", party)
		if err != nil {
			return err
		}
		ready(toJSON(m.Addrs()))
		select {}
	}
}

// listenZeph starts a daemon that serves writes on the given endpoint and pings on another.
func listenZeph(t messenger.Transport, endpoint string, party func(string) *messenger.Party) (*messenger.Messenger, error) {
	s := new(zephServer)
	listen := map[string]string{"data": endpoint, "heartbeat": "tcp://127.0.0.1:0"}
	if t.Name() == "inproc" {
		listen["heartbeat"] = "inproc://*"
	}
	return newZeph("osd.1", messenger.Config{Transport: t, Listen: listen, Handler: s.handle}, party)
}

func newZeph(name string, cfg messenger.Config, party func(string) *messenger.Party) (*messenger.Messenger, error) {
	var err error
	if cfg.Entity, err = wire.ParseEntity(name); err != nil {
		return nil, err
	}
	var gid [8]byte
	rand.Read(gid[:])
	cfg.GID = wire.GID(binary.LittleEndian.Uint64(gid[:]) | 1)
	if party != nil {
		cfg.Auth = party(name)
		cfg.GID = auth.GID(cfg.Auth.Key.Public(), nil)
	}
	return messenger.New(cfg)
}

// emptyBody is an empty CBOR map.
var emptyBody = []byte{0xa0}

// zephServer is the server of the zeph variant. It reuses the memory allocated for a write once the reply has been
// sent.
type zephServer struct{ idle sync.Pool }

type writeAnswer struct {
	write wire.Write
	reply wire.WriteReply
	m     messenger.Message
	body  []byte
}

func (s *zephServer) take() *writeAnswer {
	if a, ok := s.idle.Get().(*writeAnswer); ok {
		return a
	}
	a := new(writeAnswer)
	a.m.Free = func() { s.idle.Put(a) }
	return a
}

func (s *zephServer) handle(m *messenger.Message) {
	defer m.Release()
	switch m.Type {
	case wire.TypePing:
		answerPing(m)
		return
	case wire.TypeEcho:
		m.Reply(&messenger.Message{Body: emptyBody})
		return
	}
	a := s.take()
	if err := m.Parse(&a.write); err != nil {
		s.idle.Put(a)
		m.Fail(err)
		return
	}
	if m.Request == 0 {
		s.idle.Put(a)
		return
	}
	a.reply.Version.Seq++
	a.body = wire.AppendBody(a.body[:0], &a.reply)
	a.m.Header, a.m.Body = wire.Header{}, a.body
	m.Reply(&a.m) // fails only if the session has closed, which the client also detects
}

func answerPing(m *messenger.Message) {
	var ping wire.Ping
	if err := m.Parse(&ping); err != nil {
		m.Fail(err)
		return
	}
	m.Reply(&messenger.Message{Body: wire.AppendBody(nil, &wire.Pong{Sent: ping.Sent})})
}

func dialZeph(party func(string) *messenger.Party) dialer {
	return func(addr string, l load, answered func(uint64), failed func(error)) (client, error) {
		cfg := messenger.Config{Transport: zmq.New(zmq.Settings{})}
		if l.oneWay { // Limit the send queue to 16 MiB, so that it stays small, as in the other variants.
			cfg.Limits.Class[wire.Data].Outbox = 16 << 20
		}
		to, err := zephPeer(addr)
		if err != nil {
			return nil, err
		}
		m, err := newZeph("client.bench", cfg, party)
		if err != nil {
			return nil, err
		}
		link := m.Link(to, wire.Data)
		return newZephClient(link, l, answered, failed), nil
	}
}

// zephPeer parses the address that a server has printed.
func zephPeer(addr string) (messenger.Peer, error) {
	var p messenger.Peer
	err := json.Unmarshal([]byte(addr), &p.Addrs)
	return p, err
}

// zephClient keeps one request per slot and reuses it once the reply arrives.
type zephClient struct {
	link    *messenger.Link
	payload []byte
	slots   []zephSlot
	idle    sync.Pool // one-way messages that are not in use
}

type zephSlot struct {
	m     messenger.Message
	write wire.Write
	body  []byte
	reply wire.WriteReply
	empty bool
	full  bool
	done  func(*messenger.Message, error)
}

func newZephClient(link *messenger.Link, l load, answered func(uint64), failed func(error)) *zephClient {
	c := &zephClient{link: link, payload: make([]byte, l.size), slots: make([]zephSlot, l.window)}
	for i := range c.slots {
		s := &c.slots[i]
		s.fill(c.payload)
		s.empty = l.empty
		s.done = func(m *messenger.Message, err error) {
			if l.oneWay && errors.Is(err, messenger.ErrQueueFull) {
				// The final request, which asks for the message count, found the queue still full of one-way messages.
				s.full = true
				return
			}
			if err = s.parse(m, err); err != nil {
				failed(err)
				return
			}
			answered(uint64(i))
		}
	}
	return c
}

// parse parses a reply and releases it.
func (s *zephSlot) parse(m *messenger.Message, err error) error {
	if err != nil {
		return err
	}
	defer m.Release()
	if s.empty {
		return nil
	}
	return m.Parse(&s.reply)
}

func (s *zephSlot) fill(payload []byte) {
	s.write = wire.Write{
		Target: wire.Target{PG: wire.PG{Pool: 1, Seed: 7}, Object: "an object"},
		Steps:  []wire.Step{{Op: wire.StepWriteFull, Length: uint64(len(payload))}},
	}
	s.m.Bulk = payload
}

// ready fills in the per-message fields and returns the message.
func (s *zephSlot) ready() *messenger.Message {
	if s.empty {
		s.m.Header, s.m.Body = wire.Header{Type: wire.TypeEcho}, emptyBody
		return &s.m
	}
	s.write.Floor.Seq++
	s.body = wire.AppendBody(s.body[:0], &s.write)
	s.m.Header = wire.Header{Type: wire.TypeWrite, Need: wire.NeedWrite}
	s.m.Body = s.body
	return &s.m
}

func (c *zephClient) send(f flags, slot uint64) error {
	if f == oneWay {
		return c.sendOneWay()
	}
	// For a count request, slot holds the message count instead of an index, so reduce it modulo the number of slots.
	s := &c.slots[slot%uint64(len(c.slots))]
	for {
		s.full = false
		c.link.Go(s.ready(), callTimeout, s.done)
		if !s.full { // if the queue is full, link.Go sets s.full before it returns
			return nil
		}
		time.Sleep(50 * time.Microsecond)
	}
}

// sendOneWay sends a one-way message. It waits while the send queue is full, which happens because the client sends
// faster than the server receives.
func (c *zephClient) sendOneWay() error {
	for {
		err := c.link.Send(c.take().ready())
		if !errors.Is(err, messenger.ErrQueueFull) {
			return err
		}
		time.Sleep(50 * time.Microsecond)
	}
}

// take returns an unused message from the pool. The message returns to the pool once the messenger has sent it.
func (c *zephClient) take() *zephSlot {
	if s, ok := c.idle.Get().(*zephSlot); ok {
		return s
	}
	s := new(zephSlot)
	s.fill(c.payload)
	s.m.Free = func() { c.idle.Put(s) }
	return s
}

func (c *zephClient) flush() error { return nil }
