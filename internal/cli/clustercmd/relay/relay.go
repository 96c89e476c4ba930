package relay

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"time"

	"zeph/internal/fault"
	"zeph/internal/net/socks"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
)

// Config configures a relay. All fields but Faults are required.
type Config struct {
	Cluster        *realtime.Cluster                             // its monitors are always allowed
	Connect        func(context.Context) (*client.Client, error) // connects to read the maps; retried on failure
	MaxConnections int
	Logger         *slog.Logger
	Faults         fault.Dir // the list of injected faults; empty if the cluster has none
}

const (
	handshakeTimeout = 5 * time.Second
	// dialTimeout allows for two lost SYNs, and expires before the client's own 4 s so that the client learns the cause.
	dialTimeout = 3500 * time.Millisecond
	// lingerTimeout limits how long one direction of a connection stays open after the other has closed.
	lingerTimeout = 30 * time.Second
	acceptPause   = 100 * time.Millisecond // after an error such as running out of file descriptors
)

// server serves the connections of one listener.
type server struct {
	allows func(ctx context.Context, target string) bool // target is in canonical form
	dial   socks.DialFunc
	slots  chan struct{} // holds one element for each open connection
	log    *limitedLog
	faults fault.Dir
}

// Run serves clients until ctx is done. It then closes the listener and all connections.
func Run(ctx context.Context, l net.Listener, cfg Config) error {
	ctx, cancel := context.WithCancel(ctx)
	var following sync.WaitGroup
	defer following.Wait()
	defer cancel()
	t := newTargets(cfg.Cluster)
	following.Go(func() { t.follow(ctx, cfg.Connect, cfg.Logger) })
	dialer := net.Dialer{Timeout: dialTimeout, Control: limitRetransmission}
	s := &server{allows: t.allows, dial: dialer.DialContext, slots: make(chan struct{}, cfg.MaxConnections), log: &limitedLog{to: cfg.Logger}}
	s.faults = cfg.Faults
	following.Go(func() { settleFaults(ctx, cfg.Faults) })
	return s.run(ctx, l)
}

func (s *server) run(ctx context.Context, l net.Listener) error {
	ctx, cancel := context.WithCancel(ctx)
	var conns sync.WaitGroup
	defer conns.Wait()
	defer cancel()
	defer l.Close()
	context.AfterFunc(ctx, func() { l.Close() })
	for {
		c, err := l.Accept()
		switch {
		case err == nil:
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, net.ErrClosed):
			return err
		default:
			s.log.warn("cannot accept a connection", "err", err)
			sleep(ctx, acceptPause)
			continue
		}
		select {
		case s.slots <- struct{}{}:
			conns.Go(func() {
				s.serve(ctx, c)
				<-s.slots
			})
		default:
			s.log.warn("too many connections; raise --max-connections", "client", c.RemoteAddr(), "limit", cap(s.slots))
			c.Close()
		}
	}
}

// serve relays one connection until it closes.
func (s *server) serve(ctx context.Context, c net.Conn) {
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	c.SetDeadline(time.Now().Add(handshakeTimeout))
	target, err := socks.ReadRequest(c)
	if errors.Is(err, socks.ErrAsksFaults) {
		s.tellFaults(c)
		return
	}
	if err != nil {
		if err != io.EOF && ctx.Err() == nil { // a port probe connects and sends nothing
			s.log.warn("invalid handshake", "client", c.RemoteAddr(), "err", err)
		}
		return
	}
	c.SetDeadline(time.Time{}) // the reply fits in the socket's buffer
	if target = canonical(target); !s.allows(ctx, target) {
		s.log.warn("denied: the target is neither a monitor nor an OSD that is up", "client", c.RemoteAddr(), "target", target)
		_ = socks.WriteReply(c, socks.NotAllowed) // the connection is closed either way
		return
	}
	daemon, err := s.dial(ctx, "tcp", target)
	if err != nil {
		_ = socks.WriteReply(c, replyFor(err))
		return
	}
	defer daemon.Close()
	defer context.AfterFunc(ctx, func() { daemon.Close() })()
	if socks.WriteReply(c, socks.Succeeded) != nil {
		return
	}
	var up sync.WaitGroup
	up.Go(func() { forward(daemon, c) })
	forward(c, daemon)
	up.Wait()
}

// replyFor returns the reply for a failed dial.
func replyFor(err error) socks.Reply {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return socks.Refused
	}
	return socks.HostUnreachable
}

// forward copies one direction of a connection, and then passes on the half-close. It does so after an error too,
// instead of closing both sockets: a daemon that rejects a session sends the reason and closes, which can fail a write
// to that daemon while the reason is still being forwarded.
func forward(to, from net.Conn) {
	// The wrappers disable splice(2), which would hold a pipe, and so two more descriptors, for each idle direction.
	_, _ = io.Copy(struct{ io.Writer }{to}, struct{ io.Reader }{from})
	if half, ok := to.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // fails only if the peer is gone, which the opposite direction notices
	}
	deadline := time.Now().Add(lingerTimeout)
	to.SetReadDeadline(deadline)
	from.SetWriteDeadline(deadline)
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
