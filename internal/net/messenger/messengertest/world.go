package messengertest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/messengertest/script"
	"zeph/pkg/wire"
)

// world runs scripts with real messengers, on the wall clock or on the clock of a synctest bubble.
type world struct {
	log      *script.Log
	network  *network
	endpoint func() string // returns an unused endpoint
	keys     Keys
	clock    clock
	gids     wire.GID
	tracker  freeTracker
	calls    sync.WaitGroup // outstanding Link.Call invocations

	mu    sync.Mutex
	nodes map[string]*node    // by incarnation
	names map[identity]string // maps each identity to the name of its incarnation
	addrs map[string]map[string]string
}

// identity is the information by which peers recognize an incarnation.
type identity struct {
	entity wire.Entity
	gid    wire.GID
}

// clock is the source of time for a test world.
type clock struct {
	patience time.Duration // the timeout for Wait
	settle   func()        // see script.World.Settle
}

// features lists the optional script features that real messengers support.
var features = []string{"credit", "bytes", "budget", "hints", "reports"}

// openWorld returns a function that creates worlds with the given transport.
func openWorld(transport messenger.Transport, endpoint func() string, keys Keys, c clock) script.Open {
	return func(log *script.Log, needs []string) (script.World, bool) {
		for _, need := range needs {
			// Reports are not authenticated, so they are dropped when keys are in use.
			if !slices.Contains(features, need) || (need == "reports" && keys != NoKeys) {
				return nil, false
			}
		}
		return newWorld(log, transport, endpoint, keys, c), true
	}
}

func newWorld(log *script.Log, transport messenger.Transport, endpoint func() string, keys Keys, c clock) *world {
	return &world{
		log:      log,
		network:  newNetwork(transport),
		endpoint: endpoint,
		keys:     keys,
		clock:    c,
		gids:     1000,
		tracker:  freeTracker{log: log},
		nodes:    make(map[string]*node),
		names:    make(map[identity]string),
		addrs:    make(map[string]map[string]string),
	}
}

// Do executes a command.
func (w *world) Do(c *script.Command) error {
	if c.Verb == script.Start {
		return w.start(c)
	}
	n, err := w.node(c.Node)
	if err != nil {
		return err
	}
	switch c.Verb {
	case script.Kill:
		return n.kill()
	case script.Close:
		return n.close()
	case script.Stall:
		n.host.stall(c.Endpoint)
	case script.Resume:
		n.host.resume(c.Endpoint)
	case script.Block, script.Unblock:
		w.network.block(n.host.node, nodeOf(c.Peer), c.Verb == script.Block)
	case script.Cut:
		w.network.cut(n.host.node, nodeOf(c.Peer), c.Endpoint)
	default:
		return n.do(c)
	}
	return nil
}

// node looks up a previously started incarnation by name.
func (w *world) node(run string) (*node, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if n := w.nodes[run]; n != nil {
		return n, nil
	}
	return nil, fmt.Errorf("%s is not running", run)
}

// nodeOf returns the name of the node that an incarnation belongs to.
func nodeOf(run string) string {
	name, _, _ := strings.Cut(run, "@")
	return name
}

// start starts an incarnation of a node, on the endpoints of its previous incarnation if there was one.
func (w *world) start(c *script.Command) error {
	name := nodeOf(c.Node)
	entity, err := entityOf(name, c.Client)
	if err != nil {
		return err
	}
	w.gids++
	party, gid := w.keys.party(entity, w.gids)
	id := identity{entity, gid}
	if c.Peer != "" {
		other, err := w.node(c.Peer)
		if err != nil {
			return err
		}
		id, party = other.identity, other.party
	}
	n := newNode(w, c.Node, id, party, newHost(w.network, name))
	w.mu.Lock()
	if w.names[id] == "" {
		w.names[id] = c.Node
	}
	w.nodes[c.Node] = n
	listen := w.addrs[name]
	w.mu.Unlock()
	if listen == nil && !c.Client {
		listen = w.endpoints()
	}
	if err := n.start(c, listen); err != nil {
		return err
	}
	addrs := n.m.Addrs()
	for name, endpoint := range addrs {
		w.network.setName(endpoint, name)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.addrs[name] = addrs
	return nil
}

// endpoints returns a free endpoint for every name in messenger.Config.Listen.
func (w *world) endpoints() map[string]string {
	listen := map[string]string{messenger.Hints: w.endpoint(), messenger.Reports: w.endpoint()}
	for c := range wire.NumClasses {
		listen[c.String()] = w.endpoint()
	}
	return listen
}

func entityOf(node string, client bool) (wire.Entity, error) {
	if client {
		return wire.ParseEntity("client." + node)
	}
	return wire.ParseEntity("osd." + node)
}

// peer returns the peer to dial for an incarnation.
func (w *world) peer(run string) (messenger.Peer, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	name, number, _ := strings.Cut(run, "@")
	if number == "any" {
		entity, err := entityOf(name, false)
		return messenger.Peer{Entity: entity, Addrs: w.addrs[name]}, err
	}
	n := w.nodes[run]
	if n == nil {
		return messenger.Peer{}, fmt.Errorf("%s was never started", run)
	}
	return messenger.Peer{Entity: n.identity.entity, GID: n.identity.gid, Addrs: w.addrs[name]}, nil
}

// name returns the name that scripts use for a peer.
func (w *world) name(p messenger.Peer) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if name := w.names[identity{p.Entity, p.GID}]; name != "" {
		return name
	}
	if _, name, ok := strings.Cut(p.Entity.String(), "."); ok && p.GID == 0 {
		return name + "@any"
	}
	return p.String()
}

// Wait waits until done returns true.
func (w *world) Wait(done func() bool) bool {
	deadline := time.NewTimer(w.clock.patience)
	defer deadline.Stop()
	tick := time.NewTicker(2 * time.Millisecond) // poll, because some State changes are not logged as events
	defer tick.Stop()
	for !done() {
		select {
		case <-w.log.Changed():
		case <-tick.C:
		case <-deadline.C:
			return done()
		}
	}
	return true
}

// Settle waits until nothing more can happen unless time advances.
func (w *world) Settle() { w.clock.settle() }

// State returns the state of a node.
func (w *world) State(run string) script.State {
	n, err := w.node(run)
	if err != nil {
		return script.State{}
	}
	n.mu.Lock()
	st := script.State{Kept: len(n.held)}
	n.mu.Unlock()
	stats := n.m.Stats()
	st.Subscribers, st.DroppedReports = stats.Subscribers, int(stats.ReportsDropped)
	for _, s := range stats.Links {
		st.Held += int(s.Held)
		st.Queued += s.Queued
		st.Calls += s.Calls
	}
	return st
}

// End stops all nodes. It returns an error if a message was not freed.
func (w *world) End() error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(w.nodes)) {
		errs = append(errs, w.nodes[name].close())
	}
	w.network.close()
	w.calls.Wait()
	return errors.Join(append(errs, w.tracker.check())...)
}
