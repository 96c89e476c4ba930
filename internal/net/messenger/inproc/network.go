package inproc

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"zeph/internal/net/messenger"
)

// network holds the listeners of one Transport, by name.
type network struct {
	mu        sync.Mutex
	listeners map[string]*listener
	made      int // number of names generated so far
	dialled   int // number of connections so far, used to make their addresses unique
}

// New returns a new in-process network that has no listeners yet.
func New() messenger.Transport {
	return &network{listeners: make(map[string]*listener)}
}

// Name returns the name that selects this transport in a configuration.
func (n *network) Name() string { return "inproc" }

// Listen listens on an endpoint. It returns syscall.EADDRINUSE if the endpoint's name is already in use.
func (n *network) Listen(endpoint string, p messenger.Pattern) (messenger.Listener, error) {
	name, err := parse(endpoint)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if name == "" || name == "*" {
		name = n.free()
	}
	if n.listeners[name] != nil {
		return nil, fmt.Errorf("inproc: listen on %s: %w", scheme+name, syscall.EADDRINUSE)
	}
	l := newListener(n, name, p)
	n.listeners[name] = l
	return l, nil
}

// free returns an unused listener name.
func (n *network) free() string {
	for {
		n.made++
		name := strconv.Itoa(n.made)
		if n.listeners[name] == nil {
			return name
		}
	}
}

// Dial connects to an endpoint. If there is no listener, the error is syscall.ECONNREFUSED. If the listener's backlog
// is full, Dial waits until ctx is done.
func (n *network) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	name, err := parse(endpoint)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	n.dialled++
	number := n.dialled
	l := n.listeners[name]
	n.mu.Unlock()
	if l != nil {
		near, far := connect(scheme+name, number, p, l.pattern)
		err = l.offer(ctx, near, far)
		if err == nil {
			return near, nil
		}
	} else {
		err = syscall.ECONNREFUSED
	}
	return nil, fmt.Errorf("inproc: dial %s: %w", scheme+name, err)
}

// forget removes a listener, so that its name can be used again.
func (n *network) forget(l *listener) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[l.name] == l {
		delete(n.listeners, l.name)
	}
}

const (
	scheme  = "inproc://"
	maxName = 255
)

// parse extracts the listener name from an endpoint. The name may be empty.
func parse(endpoint string) (string, error) {
	name, ok := strings.CutPrefix(endpoint, scheme)
	if !ok || len(name) > maxName {
		return "", fmt.Errorf("inproc: endpoint %.300q: expected inproc://NAME of at most %d characters", endpoint, maxName)
	}
	return name, nil
}
