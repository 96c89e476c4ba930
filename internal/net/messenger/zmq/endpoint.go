package zmq

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"strconv"
	"strings"
)

// address is a parsed endpoint, in the form that package net needs.
type address struct {
	scheme  string // "tcp", "ipc" or "fd"
	network string // "tcp4", "tcp6", "tcp" for a host name, or "unix"
	addr    string // host:port or a socket path; if empty, a path is chosen automatically
	number  int    // the port for tcp, the descriptor for fd
}

const knownEndpoints = "expected tcp://host:port, ipc:///path, ipc://@name or fd://number"

// parse parses an endpoint.
func parse(endpoint string) (address, error) {
	scheme, rest, ok := strings.Cut(endpoint, "://")
	if !ok {
		return address{}, errors.New("no scheme; " + knownEndpoints)
	}
	switch scheme {
	case "tcp":
		return parseTCP(rest)
	case "ipc":
		return parseIPC(rest)
	case "fd":
		return parseFD(rest)
	}
	return address{}, fmt.Errorf("unknown scheme %.20q; %s", scheme, knownEndpoints)
}

func parseTCP(hostport string) (address, error) {
	host, port, err := net.SplitHostPort(hostport)
	if err != nil {
		return address{}, fmt.Errorf("not host:port: %w", err)
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return address{}, fmt.Errorf("port %.20q: expected a number up to 65535", port)
	}
	if host == "*" { // as in ZeroMQ; package net listens on whichever of IPv4 and IPv6 the machine has
		return address{scheme: "tcp", network: "tcp", addr: ":" + port, number: int(number)}, nil
	}
	network, err := family(host)
	if err != nil {
		return address{}, err
	}
	return address{scheme: "tcp", network: network, addr: net.JoinHostPort(host, port), number: int(number)}, nil
}

// family returns the network to listen on for a host. Plain "tcp" is not always enough, because for the host 0.0.0.0
// package net would then listen on IPv6 as well.
func family(host string) (string, error) {
	ip, err := netip.ParseAddr(host)
	switch {
	case err == nil && ip.Is4():
		return "tcp4", nil
	case err == nil:
		return "tcp6", nil
	case host == "":
		return "", errors.New("no host; use * for all addresses of this machine, or 0.0.0.0 or [::] for one family")
	case len(host) > 253 || strings.Trim(host, "0123456789.") == "" || strings.ContainsFunc(host, notInName):
		return "", fmt.Errorf("%.100q is neither an IP address nor the name of a host", host)
	}
	return "tcp", nil
}

func notInName(r rune) bool {
	return r != '-' && r != '.' && r != '_' && (r < '0' || r > '9') && (r < 'A' || r > 'Z') && (r < 'a' || r > 'z')
}

// parseIPC parses a Unix socket path or abstract socket name. A path must be absolute, so that the endpoint does not
// depend on a process's working directory.
func parseIPC(path string) (address, error) {
	a := address{scheme: "ipc", network: "unix", addr: path}
	switch {
	case path == "":
		return a, nil
	case len(path) > maxSocketPath:
		return address{}, fmt.Errorf("path of %d bytes, at most %d are allowed", len(path), maxSocketPath)
	case strings.ContainsFunc(path, func(r rune) bool { return r < ' ' || r == 0x7F }):
		return address{}, errors.New("the path has control characters")
	case path == "@":
		return address{}, errors.New("no name after @")
	case path[0] == '@' && runtime.GOOS != "linux":
		return address{}, errors.New("abstract names (@) exist only on Linux")
	case path[0] != '@' && path[0] != '/':
		return address{}, errors.New("the path must be absolute: ipc:///path, or ipc://@name")
	}
	return a, nil
}

func parseFD(number string) (address, error) {
	fd, err := strconv.ParseUint(number, 10, 31)
	if err != nil {
		return address{}, fmt.Errorf("descriptor %.20q: expected a number", number)
	}
	if fd < 3 {
		return address{}, fmt.Errorf("descriptor %d is a standard stream, not a socket", fd)
	}
	return address{scheme: "fd", number: int(fd)}, nil
}

// dialable returns an error if the address is valid only for listening and cannot be dialled.
func (a address) dialable() error {
	switch {
	case a.scheme == "fd":
		return errors.New("a descriptor can only be listened on")
	case a.scheme == "tcp" && strings.HasPrefix(a.addr, ":"):
		return errors.New("the host * can only be listened on")
	case a.addr == "":
		return errors.New("no path")
	case a.scheme == "tcp" && a.number == 0:
		return errors.New("port 0 can only be listened on")
	}
	return nil
}

// endpointOf converts a net.Addr to an endpoint that can be dialled.
func endpointOf(a net.Addr) string {
	switch a := a.(type) {
	case *net.TCPAddr:
		return "tcp://" + a.String()
	case *net.UnixAddr:
		if a.Name == "" || a.Name == "@" {
			return "ipc (unnamed)" // the dialling end has no address
		}
		return "ipc://" + a.Name
	}
	return fmt.Sprint(a)
}
