package cutgate

import (
	"context"
	"fmt"
	"os"
	"time"

	"zeph/internal/fault"
	"zeph/internal/net/messenger"
)

// dialTimeout is how long a dial waits for a partition to heal. It matches the default of zmq.Settings.DialTimeout.
const dialTimeout = 4 * time.Second

// Wrap puts a gate in front of a transport if fault.DirEnv is set. daemon is this process's name, such as osd.3, or
// empty if the process only talks to a daemon.
func Wrap(t messenger.Transport, daemon string) messenger.Transport {
	dir := fault.Dir(os.Getenv(fault.DirEnv))
	if dir == "" || daemon == "" {
		return t
	}
	dir.Acknowledge(daemon)
	return &transport{t, newGate(dir, daemon)}
}

type transport struct {
	messenger.Transport
	gate *gate
}

func (t *transport) Listen(endpoint string, p messenger.Pattern) (messenger.Listener, error) {
	l, err := t.Transport.Listen(endpoint, p)
	if err != nil {
		return nil, err
	}
	return &listener{l, t.gate}, nil
}

// Dial takes a round trip, as TCP's handshake does.
func (t *transport) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	to := &peer{}
	if entity := messenger.DialledPeer(ctx); !entity.IsZero() {
		to.name = entity.String()
	}
	waiting, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	if !await(waiting, time.Now(), func() effect { return t.gate.roundTrip(to) }) {
		return nil, fmt.Errorf("dial %q: %w", endpoint, waiting.Err())
	}
	c, err := t.Transport.Dial(ctx, endpoint, p)
	if err != nil {
		return nil, err
	}
	return newConn(c, t.gate, to), nil
}

type listener struct {
	messenger.Listener
	gate *gate
}

func (l *listener) Accept() (messenger.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return newConn(c, l.gate, &peer{}), nil
}
