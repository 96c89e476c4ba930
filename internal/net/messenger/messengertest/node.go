package messengertest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/messengertest/script"
	"zeph/pkg/wire"
)

// node is one incarnation of a script's node, with its messenger.
type node struct {
	world    *world
	run      string
	identity identity
	party    *messenger.Party // nil if the node does not authenticate
	host     *host
	m        *messenger.Messenger
	state    atomic.Int32 // running, killed (events are ignored) or closed (events are errors)

	mu       sync.Mutex
	holding  bool
	held     []kept
	requests map[int]*messenger.Message        // requests still awaiting a reply
	sessions map[sessionKey]*messenger.Session // inbound sessions, which peers dialled
}

// kept is a message that the node has not released. Its content must not change.
type kept struct {
	message *messenger.Message
	content content
}

type sessionKey struct{ peer, endpoint string }

const (
	running = iota
	killed
	closed
)

func newNode(w *world, run string, id identity, p *messenger.Party, h *host) *node {
	return &node{
		world: w, run: run, identity: id, party: p, host: h,
		requests: make(map[int]*messenger.Message),
		sessions: make(map[sessionKey]*messenger.Session),
	}
}

func (n *node) start(c *script.Command, listen map[string]string) error {
	cfg := messenger.Config{
		Entity: n.identity.entity, GID: n.identity.gid, Auth: n.party, Transport: n.host,
		Listen: listen, Handler: n.handle, OnPeer: n.onPeer, Poison: true,
		Limits: limits(c.Limits),
	}
	if c.NoHandler {
		cfg.Handler = nil
	}
	var err error
	n.m, err = messenger.New(cfg)
	return err
}

// limits converts a script's limits to messenger.Limits.
func limits(l *script.Limits) messenger.Limits {
	m := messenger.Limits{
		RedialMin: l.Redial, RedialMax: l.Redial, Stall: l.Stall, Linger: l.Linger, HintBytes: l.Hints,
	}
	for i, c := range l.Class {
		m.Class[i] = messenger.ClassLimits{
			Message: c.Message, Outbox: c.Outbox, Reserve: c.Reserve, Window: c.Window, Receive: c.Receive, Send: c.Send,
		}
	}
	return m
}

// kill stops the node as if its process had been killed: no events are logged after that.
func (n *node) kill() error {
	if !n.state.CompareAndSwap(running, killed) {
		return fmt.Errorf("%s is not running", n.run)
	}
	n.host.kill()
	return n.stop()
}

// close closes the node's messenger, if it is running.
func (n *node) close() error {
	if n.m == nil || n.state.Load() != running {
		return nil
	}
	err := n.stop()
	n.state.Store(closed)
	return err
}

// stop closes the messenger twice, to check that Close is idempotent.
func (n *node) stop() error {
	n.releaseAll()
	ctx, cancel := context.WithTimeout(context.Background(), n.world.clock.patience)
	defer cancel()
	for range 2 {
		if err := n.m.Close(ctx); err != nil {
			return fmt.Errorf("close %s: %w", n.run, err)
		}
	}
	n.releaseAll()
	return nil
}

// releaseAll releases the node's held messages and unanswered requests.
func (n *node) releaseAll() {
	n.release()
	n.mu.Lock()
	requests := n.requests
	n.requests = make(map[int]*messenger.Message)
	n.mu.Unlock()
	for _, m := range requests {
		m.Release()
	}
}

// addEvent logs an event, unless the node was killed.
func (n *node) addEvent(e script.Event) {
	switch n.state.Load() {
	case running:
		e.Node = n.run
		n.world.log.Add(e)
	case closed:
		n.world.log.Errorf("%s saw %s after its messenger was closed", n.run, e)
	}
}

// onPeer logs session events.
func (n *node) onPeer(ev messenger.PeerEvent) {
	e := script.Event{Endpoint: ev.Endpoint, Dialled: ev.Link != nil || ev.Endpoint == messenger.Hints, Kind: kinds[ev.Kind]}
	peer := ev.Peer
	if ev.Session != nil {
		e.Session = ev.Session.Number()
		peer = ev.Session.Peer()
	}
	e.Peer = n.world.name(peer)
	if ev.Session != nil && ev.Link == nil {
		n.storeSession(sessionKey{e.Peer, ev.Endpoint}, ev)
	}
	n.addEvent(e)
}

var kinds = map[messenger.EventKind]script.Kind{
	messenger.Up:          script.Up,
	messenger.Reset:       script.Reset,
	messenger.Unreachable: script.Unreachable,
}

// storeSession stores or removes a session that a peer dialled.
func (n *node) storeSession(key sessionKey, ev messenger.PeerEvent) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if ev.Kind == messenger.Up {
		n.sessions[key] = ev.Session
	} else if n.sessions[key] == ev.Session {
		delete(n.sessions, key)
	}
}

// dialledBy reports whether s was dialled by the named peer.
func (n *node) dialledBy(peer string, s *messenger.Session) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.sessions[sessionKey{peer, s.Class().String()}] == s
}

// handle handles a received message that is not a reply.
func (n *node) handle(m *messenger.Message) {
	c, err := read(m)
	if refusal := (*wire.Error)(nil); errors.As(err, &refusal) && m.Request != 0 {
		m.Fail(err)
		m.Release()
		return
	}
	if err != nil {
		n.world.log.Errorf("%s: %v", n.run, err)
		m.Release()
		return
	}
	n.keep(m, c)
	n.addEvent(n.delivery(m, c.event))
	if m.Request != 0 && !c.hold {
		n.reply(m, c.id(), 0, 0)
	}
	m.Release()
}

// delivery returns the script event for a received message.
func (n *node) delivery(m *messenger.Message, what string) script.Event {
	e := script.Event{Kind: script.Delivery, What: what, Peer: n.world.name(m.From()), Endpoint: messenger.Hints, Dialled: true}
	if s := m.Session(); s != nil {
		e.Endpoint, e.Session, e.Dialled = s.Class().String(), s.Number(), !n.dialledBy(e.Peer, s)
	}
	if strings.HasPrefix(what, "report") {
		e.Endpoint, e.Session, e.Dialled = messenger.Reports, 0, false
	}
	return e
}

// keep retains a message if the node is in hold mode, or if the message is a request that will be replied to later. It
// must be called before the event is logged, because the script continues as soon as it sees the event.
func (n *node) keep(m *messenger.Message, c content) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.hold && m.Flags&wire.Reply == 0 {
		n.requests[c.id()] = m.Retain()
	}
	if n.holding {
		n.held = append(n.held, kept{m.Retain(), c})
	}
}

// release releases the messages that were held, after checking that they have not changed.
func (n *node) release() {
	n.mu.Lock()
	held := n.held
	n.held, n.holding = nil, false
	n.mu.Unlock()
	for _, k := range held {
		if c, err := read(k.message); err != nil || c != k.content {
			n.world.log.Errorf("%s held %s, and its content changed: %v", n.run, k.content.event, err)
		}
		k.message.Release()
	}
}

// ending returns the name that scripts use for the given error.
func ending(err error) string {
	var failed *wire.Error
	if errors.As(err, &failed) && !errors.Is(err, messenger.ErrReset) && !errors.Is(err, messenger.ErrDown) {
		return "failed " + failed.Code.Error()
	}
	for _, e := range endings {
		if errors.Is(err, e.err) {
			return e.word
		}
	}
	return fmt.Sprintf("ended oddly: %v", err)
}

var endings = []struct {
	err  error
	word string
}{
	{messenger.ErrReset, "reset"},
	{messenger.ErrDown, "down"},
	{messenger.ErrQueueFull, "full"},
	{messenger.ErrTooLarge, "too large"},
	{messenger.ErrClosed, "closed"},
	{context.DeadlineExceeded, "deadline"},
}
