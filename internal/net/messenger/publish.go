package messenger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"zeph/pkg/wire"
)

// publisher sends each hint (a best-effort notification) to the peers that subscribe to its message type. It never
// blocks: if a subscriber is slow, its oldest queued hints are dropped.
type publisher struct {
	m *Messenger

	mu          sync.Mutex
	counter     uint64
	subscribers []*subscriber // ordered from oldest to newest
	stopped     bool
	dropped     uint64
}

func (p *publisher) init(m *Messenger) { p.m = m }

// hint is an encoded frame. Several subscribers may share it.
type hint []byte

// Publish sends a hint to all subscribers of its type. Hints may be lost, so a receiver should treat one only as a
// prompt to fetch the current state. Body and Bulk are copied.
func (m *Messenger) Publish(msg *Message) error {
	defer msg.free()
	n := msg.size()
	if n > wire.MaxHintFrame {
		return ErrTooLarge
	}
	p := &m.publisher
	p.mu.Lock()
	defer p.mu.Unlock()
	h := msg.Header
	p.counter++
	out := sender{kind: m.cfg.Entity.Kind(), session: wire.PublisherSession(m.cfg.GID), gid: m.cfg.GID, entity: m.cfg.Entity}
	out.fillHeader(&h, p.counter, time.Now(), len(msg.Body), len(msg.Bulk))
	h.Mode, h.Request, h.Flags = wire.Published, 0, 0
	f := appendFrameHeader(make([]byte, 0, maxFrameHeader+n), 0, n)
	at := len(f)
	f = append(append(h.Append(f), msg.Body...), msg.Bulk...)
	for _, s := range p.subscribers {
		if s.isSubscribedTo(f[at:]) {
			p.dropped += s.push(hint(f))
		}
	}
	return nil
}

// serve reads the subscriptions of one subscriber and sends it hints, until the connection closes.
func (p *publisher) serve(st *stranger) {
	s := &subscriber{conn: st.conn, limit: p.m.limits.HintBytes, queueFilled: make(chan struct{}, 1)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	defer s.cancel()
	s.reader.conn = st.conn
	p.m.watchdog.add(s)
	defer p.m.watchdog.remove(s)
	defer p.remove(s)
	p.m.spawn(s.write)
	for {
		if err := s.read(); err != nil {
			s.end(err)
			return
		}
		if st.promote() {
			p.add(s)
		}
	}
}

// add adds a subscriber. If there are too many, it closes the oldest one.
func (p *publisher) add(s *subscriber) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		s.end(ErrClosed)
		return
	}
	if len(p.subscribers) >= p.m.limits.Subscribers {
		p.subscribers[0].end(errors.New("too many subscribers"))
		p.subscribers = p.subscribers[1:]
	}
	p.subscribers = append(p.subscribers, s)
}

func (p *publisher) remove(s *subscriber) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, other := range p.subscribers {
		if other == s {
			p.subscribers = append(p.subscribers[:i:i], p.subscribers[i+1:]...)
			return
		}
	}
}

func (p *publisher) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
}

// subscriber is the publisher's state for one subscribing peer's connection.
type subscriber struct {
	conn        Conn
	limit       int
	reader      frameReader
	ctx         context.Context
	cancel      context.CancelFunc
	queueFilled chan struct{}

	mu      sync.Mutex
	topics  [][]byte
	queue   []hint
	queued  int
	item    uint64 // sequence number of the batch being written; 0 if none
	items   uint64
	written uint64
}

func (s *subscriber) isSubscribedTo(message []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range s.topics {
		if bytes.HasPrefix(message, t) {
			return true
		}
	}
	return false
}

// push queues a hint. It returns the number of older hints that it dropped to make space.
func (s *subscriber) push(f hint) (dropped uint64) {
	s.mu.Lock()
	for len(s.queue) > 0 && s.queued+len(f) > s.limit {
		s.queued -= len(s.queue[0])
		s.queue = s.queue[1:]
		dropped++
	}
	s.queue = append(s.queue, f)
	s.queued += len(f)
	s.mu.Unlock()
	select {
	case s.queueFilled <- struct{}{}:
	default:
	}
	return dropped
}

// write writes the queued hints until the connection closes.
func (s *subscriber) write() {
	for {
		select {
		case <-s.queueFilled:
		case <-s.ctx.Done():
			return
		}
		for {
			bufs := s.takeQueue()
			if bufs == nil {
				break
			}
			if err := s.writeAll(bufs); err != nil {
				s.end(err)
				return
			}
		}
	}
}

func (s *subscriber) takeQueue() (bufs [][]byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.item = 0
	for _, f := range s.queue {
		bufs = append(bufs, f)
	}
	s.queue, s.queued = nil, 0
	if bufs != nil {
		s.items++
		s.item = s.items
	}
	return bufs
}

func (s *subscriber) writeAll(bufs [][]byte) error {
	b := batch{parts: bufs}
	for !b.empty() {
		n, err := s.conn.Writev(b.unwritten(), true)
		if err != nil {
			return err
		}
		b.advance(n)
		s.mu.Lock()
		s.written += uint64(n)
		s.mu.Unlock()
	}
	return nil
}

// read handles one frame: a subscription, a cancellation, or a PING.
func (s *subscriber) read() error {
	fr, b, err := s.reader.next(wire.MaxCommand)
	if err != nil {
		return err
	}
	if !fr.command {
		if len(b) == 0 || b[0] > 1 {
			return errors.New("expected a subscribe or unsubscribe message")
		}
		return s.subscribe(b[1:], b[0] == 1)
	}
	name, data, err := parseCommand(b)
	switch {
	case err != nil:
		return err
	case name == "SUBSCRIBE", name == "CANCEL":
		return s.subscribe(data, name == "SUBSCRIBE")
	case name == "PING":
		answer, err := pong(data)
		if err != nil {
			return err
		}
		s.push(answer)
	case name != "PONG":
		return fmt.Errorf("unexpected command %q from a subscriber", name)
	}
	return nil
}

func (s *subscriber) subscribe(topic []byte, on bool) error {
	if len(topic) > wire.MaxTopic {
		return fmt.Errorf("topic of %d bytes, at most %d are allowed", len(topic), wire.MaxTopic)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, t := range s.topics {
		if bytes.Equal(t, topic) {
			if !on {
				s.topics = append(s.topics[:i:i], s.topics[i+1:]...)
			}
			return nil
		}
	}
	switch {
	case !on:
		return nil
	case len(s.topics) == wire.MaxSubscriptions:
		return fmt.Errorf("more than %d subscriptions", wire.MaxSubscriptions)
	}
	s.topics = append(s.topics, bytes.Clone(topic))
	return nil
}

func (s *subscriber) end(error) {
	s.cancel()
	s.conn.Close()
}

func (s *subscriber) progress() (in, out progress) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return progress{s.reader.item.Load(), s.reader.moved.Load()}, progress{s.item, s.written}
}
