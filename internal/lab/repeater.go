package lab

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
)

// Repeater is a proxy that duplicates some of a daemon's messages. It simulates a replay attack, since TCP itself never
// duplicates data. The proxy stops when this process exits; after that, call Mend to remove the redirection so that the
// daemon connects directly again.
type Repeater struct {
	share    int // average number of duplicated messages per million
	listener net.Listener
	pipes    sync.WaitGroup

	mu       sync.Mutex
	open     map[net.Conn]bool // open connections; nil once the proxy is closed
	repeated int               // number of messages duplicated
	broken   error             // the first error, such as data that is not ZMTP
}

// Repeated returns how many messages were duplicated.
func (r *Repeater) Repeated() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.repeated
}

// CanRepeat returns nil if this machine can duplicate messages, and otherwise an error that explains why not.
func CanRepeat() error { return CanCut("") }

// Repeat redirects a daemon's outgoing connections to a proxy, until RemoveProxy is called. share is the average number
// of messages per million that the proxy duplicates. Existing connections are reset on their next packet. The lab must
// have been created with Options.Cuts.
func (l *Lab) Repeat(ctx context.Context, name string, share int) (*Repeater, error) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	r := &Repeater{share: share, listener: listener, open: map[net.Conn]bool{}}
	r.pipes.Go(r.accept)
	if err := l.detour(ctx, name, listener.Addr().(*net.TCPAddr).Port); err != nil {
		return nil, errors.Join(err, l.RemoveProxy(context.WithoutCancel(ctx), name), r.Close())
	}
	return r, nil
}

// RemoveProxy undoes Repeat, so that the daemon connects directly again.
func (l *Lab) RemoveProxy(ctx context.Context, name string) error { return l.detour(ctx, name, 0) }

func (l *Lab) detour(ctx context.Context, name string, port int) error {
	return l.update(ctx, func(s *state) error {
		if s.Groups == 0 {
			return fmt.Errorf("%s: %w", l.dir, ErrNoCuts)
		}
		d, err := s.find(name)
		if err != nil || d.Detour == port {
			return err
		}
		d.Detour = port
		return errors.Join(l.applyDetours(s), l.applyFilter(s))
	})
}

func (l *Lab) detours() Filter {
	return Filter{Hook: "OUTPUT", Owner: ownerPrefix + l.dir, Table: "nat"}
}

// applyDetours installs packet filter rules that redirect the connections of each daemon with a Detour port to the
// proxy on that port.
func (l *Lab) applyDetours(s *state) error {
	var rules []string
	for _, d := range s.Daemons {
		if d.Detour > 0 {
			rules = append(rules, fmt.Sprintf("-p tcp -m owner --gid-owner %d -j REDIRECT --to-ports %d", s.group(d), d.Detour))
		}
	}
	if len(rules) == 0 {
		return l.detours().Remove()
	}
	return l.detours().Set(rules)
}

// accept accepts redirected connections until Close.
func (r *Repeater) accept() {
	for {
		from, err := r.listener.Accept()
		if err != nil {
			return
		}
		r.pipes.Go(func() { r.proxy(from) })
	}
}

// proxy connects to the original destination and copies data in both directions.
func (r *Repeater) proxy(from net.Conn) {
	defer r.untrack(from)
	to, err := originalDestination(from.(*net.TCPConn))
	if err != nil {
		r.recordError(err)
		return
	}
	peer, err := net.Dial("tcp4", to)
	if err != nil {
		return
	}
	defer r.untrack(peer)
	if !r.track(from, peer) {
		return
	}
	r.pipes.Go(func() {
		io.Copy(from, peer)
		r.untrack(from)
	})
	r.recordError(r.repeat(peer, from))
}

// track registers connections to be closed by Close. It returns false if Close has already been called.
func (r *Repeater) track(all ...net.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range all {
		if r.open != nil {
			r.open[c] = true
		}
	}
	return r.open != nil
}

func (r *Repeater) untrack(c net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.open, c)
	c.Close()
}

func (r *Repeater) recordError(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.broken == nil {
		r.broken = err
	}
}

// Constants of ZMTP, the ZeroMQ wire protocol (rfc.zeromq.org, RFC 23). A connection starts with a greeting, followed
// by messages of one or more frames each.
const (
	greeting     = 64
	frameMore    = 1 // frame flags
	frameLong    = 2
	frameCommand = 4
	maxMessage   = 1 << 30 // longest accepted message in bytes
)

// repeat copies one direction of a connection, duplicating some messages. It returns nil when the connection closes.
func (r *Repeater) repeat(to io.Writer, from io.Reader) error {
	in := bufio.NewReaderSize(from, 1<<16)
	if _, err := io.CopyN(to, in, greeting); err != nil {
		return nil
	}
	for {
		message, plain, err := readMessage(in)
		if err != nil {
			return err
		}
		if message == nil {
			return nil
		}
		times := 1
		if plain && rand.IntN(1_000_000) < r.share {
			times = 2
			r.mu.Lock()
			r.repeated++
			r.mu.Unlock()
		}
		for range times {
			if _, err := to.Write(message); err != nil {
				return nil
			}
		}
	}
}

// readMessage reads all frames of a message. plain is true for an application message and false for a ZMTP command.
// message is nil if the connection has closed.
func readMessage(in *bufio.Reader) (message []byte, plain bool, err error) {
	for {
		flags, err := in.ReadByte()
		if err != nil {
			return nil, false, nil
		}
		message = append(message, flags)
		size := make([]byte, 1)
		if flags&frameLong != 0 {
			size = make([]byte, 8)
		}
		if _, err := io.ReadFull(in, size); err != nil {
			return nil, false, nil
		}
		message = append(message, size...)
		n := binary.BigEndian.Uint64(append(make([]byte, 8-len(size)), size...))
		if n > maxMessage || flags > frameMore|frameLong|frameCommand {
			return nil, false, fmt.Errorf("a frame with flags %#x and %d bytes is not valid ZMTP", flags, n)
		}
		at := len(message)
		message = append(message, make([]byte, n)...)
		if _, err := io.ReadFull(in, message[at:]); err != nil {
			return nil, false, nil
		}
		if flags&frameMore == 0 {
			return message, flags&frameCommand == 0, nil
		}
	}
}

// Close closes the proxy and its connections. Any redirection to it must be removed first.
func (r *Repeater) Close() error {
	err := r.listener.Close()
	r.mu.Lock()
	open := r.open
	r.open = nil
	for c := range open {
		c.Close()
	}
	r.mu.Unlock()
	r.pipes.Wait()
	return errors.Join(err, r.broken)
}
