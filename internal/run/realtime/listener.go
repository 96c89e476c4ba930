package realtime

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"

	"zeph/internal/net/messenger"
)

// sharedListeners are a daemon's listeners. They stay open when the daemon starts a new incarnation and replaces its
// messengers, so that no other process can take a port in between. This also keeps inherited sockets usable, since such
// a socket can be opened only once. To a messenger, sharedListeners is a transport whose endpoints are the listeners'
// names.
type sharedListeners struct {
	messenger.Transport
	byName    map[string]*sharedListener
	accepting sync.WaitGroup
}

// sharedListener is one listener. It passes each accepted connection to the messenger that is currently using it.
type sharedListener struct {
	listener messenger.Listener
	accepted chan accepted
	closed   chan struct{}
}

type accepted struct {
	conn messenger.Conn
	err  error
}

// openListeners opens all listeners. If one fails, it closes the others and returns an error.
func openListeners(t messenger.Transport, listen map[string]string) (*sharedListeners, error) {
	s := &sharedListeners{Transport: t, byName: make(map[string]*sharedListener)}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(listen)) {
		l, err := t.Listen(listen[name], patternOf(name))
		if err != nil {
			errs = append(errs, fmt.Errorf("listen for %s on %s: %w", name, listen[name], err))
			continue
		}
		s.byName[name] = &sharedListener{l, make(chan accepted), make(chan struct{})}
	}
	if len(errs) > 0 {
		s.close()
	}
	return s, errors.Join(errs...)
}

func patternOf(name string) messenger.Pattern {
	switch name {
	case messenger.Hints:
		return messenger.Pub
	case messenger.Reports:
		return messenger.Pull
	}
	return messenger.Router
}

// run starts accepting connections.
func (s *sharedListeners) run() {
	for _, l := range s.byName {
		s.accepting.Go(l.run)
	}
}

func (l *sharedListener) run() {
	for {
		c, err := l.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		select {
		case l.accepted <- accepted{c, err}:
		case <-l.closed:
			if c != nil {
				c.Close()
			}
			return
		}
	}
}

// close closes the listeners, and waits until their goroutines have exited.
func (s *sharedListeners) close() {
	for _, l := range s.byName {
		close(l.closed)
		l.listener.Close()
	}
	s.accepting.Wait()
}

// Listen returns a handle on the shared listener with the given name.
func (s *sharedListeners) Listen(name string, _ messenger.Pattern) (messenger.Listener, error) {
	l, ok := s.byName[name]
	if !ok {
		return nil, fmt.Errorf("there is no listener for %q", name)
	}
	return &borrowedListener{sharedListener: l, closing: make(chan struct{})}, nil
}

// borrowedListener is a messenger's handle on a shared listener. Closing it leaves the shared listener open.
type borrowedListener struct {
	*sharedListener
	closing chan struct{}
	once    sync.Once
}

func (b *borrowedListener) Accept() (messenger.Conn, error) {
	select {
	case <-b.closing: // checked first, so that a closed handle cannot steal a connection from the next messenger
		return nil, net.ErrClosed
	default:
	}
	select {
	case a := <-b.accepted:
		return a.conn, a.err
	case <-b.closing:
	case <-b.closed:
	}
	return nil, net.ErrClosed
}

func (b *borrowedListener) Endpoint() string { return b.listener.Endpoint() }

func (b *borrowedListener) Close() error {
	b.once.Do(func() { close(b.closing) })
	return nil
}
