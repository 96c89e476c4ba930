package lab

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"syscall"
	"time"
)

// sockets holds a daemon's listening sockets, which the lab opens before it starts the daemon.
type sockets struct {
	files []*os.File
	addrs []Address
}

// bind opens a daemon's sockets, in its network namespace if it has one. Because cluster files list the monitors'
// ports, a monitor reuses its previous ports unless another process has taken any of them.
func (l *Lab) bind(s *state, d *Daemon) (socks *sockets, err error) {
	host, err := s.host(d)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d.Name, err)
	}
	err = l.inDaemonNamespace(s, d, func() (err error) {
		if d.Kind == OSD {
			socks, err = bind(host, noAddresses(OSD), "0")
			return err
		}
		socks, err = bind(host, d.Addresses, "")
		if errors.Is(err, syscall.EADDRINUSE) {
			socks, err = bind(host, noAddresses(Mon), "")
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d.Name, err)
	}
	return socks, nil
}

// inDaemonNamespace calls do in the daemon's network namespace, or directly if the lab does not use namespaces.
func (l *Lab) inDaemonNamespace(s *state, d *Daemon, do func() error) error {
	if !s.Netns {
		return do()
	}
	return inNamespace(l.namespace(d.Name), do)
}

// bind opens a listening socket for each address, falling back to host and port where the address is empty. If port is
// also empty, it picks a port that is likely to still be free when the daemon restarts.
func bind(host string, addrs []Address, port string) (*sockets, error) {
	s := &sockets{}
	for _, a := range addrs {
		l, err := listen(host, port, strings.TrimPrefix(a.Addr, "tcp://"))
		if err == nil {
			err = s.add(a.Name, l)
		}
		if err != nil {
			s.close()
			return nil, fmt.Errorf("listener %s: %w", a.Name, err)
		}
	}
	return s, nil
}

func (s *sockets) add(name string, l net.Listener) error {
	defer l.Close() // safe, because l.File returns a duplicate of the descriptor
	f, err := l.(*net.TCPListener).File()
	if err != nil {
		return err
	}
	s.files = append(s.files, f)
	s.addrs = append(s.addrs, Address{name, "tcp://" + l.Addr().String()})
	return nil
}

func listen(host, port, at string) (net.Listener, error) {
	switch {
	case at != "":
		return listenAtOld(at)
	case port != "":
		return net.Listen("tcp", net.JoinHostPort(host, port))
	}
	low, high := stablePorts()
	for range min(20, high-low) {
		l, err := net.Listen("tcp", net.JoinHostPort(host, fmt.Sprint(low+rand.IntN(high-low))))
		if !errors.Is(err, syscall.EADDRINUSE) {
			return l, err
		}
	}
	return net.Listen("tcp", net.JoinHostPort(host, "0"))
}

// stablePorts returns a port range [low, high) below the ephemeral range, so that a stopped lab finds its ports still
// free when it restarts. The range is empty if there are no such ports.
func stablePorts() (low, high int) {
	low, high = 10_000, 32_768 // 32768 is where Linux's ephemeral port range starts by default
	text, _ := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range")
	_, _ = fmt.Sscan(string(text), &high)
	return low, max(low, high)
}

// listenAtOld listens on a daemon's previous address. If the port is in use, it retries for up to portTimeout, because
// a short-lived outgoing connection may be using it as its source port.
func listenAtOld(at string) (net.Listener, error) {
	for end := time.Now().Add(portTimeout); ; time.Sleep(10 * pollInterval) {
		l, err := net.Listen("tcp", at)
		if !errors.Is(err, syscall.EADDRINUSE) || time.Now().After(end) {
			return l, err
		}
	}
}

const portTimeout = 3 * time.Second

// flags returns the daemon's flags for the sockets, whose descriptors start at 3 in the child process.
func (s *sockets) flags() []string {
	var flags []string
	for i, a := range s.addrs {
		flags = append(flags, "--listen", fmt.Sprintf("%s=fd://%d", a.Name, 3+i))
	}
	return flags
}

func (s *sockets) close() {
	for _, f := range s.files {
		f.Close()
	}
}

// noAddresses returns the listeners for daemons of kind k, with their addresses left empty.
func noAddresses(k Kind) []Address {
	var addrs []Address
	for _, name := range k.listeners() {
		addrs = append(addrs, Address{Name: name})
	}
	return addrs
}
