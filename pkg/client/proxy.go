package client

import (
	"bytes"
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"

	"zeph/internal/net/socks"
	"zeph/internal/text/shell"
)

// proxyAdvice is what to do about a proxy that accepts no connections.
const proxyAdvice = "start the relay or tunnel; under Docker Compose: docker compose --profile relay up -d"

// whyProxyIsDown returns a short description if there is a proxy and it accepts no connection, and otherwise "". That one
// fact explains why no monitor replies, so it replaces their errors.
func whyProxyIsDown(url string) string {
	const patience = time.Second
	proxy, err := socks.ParseProxy(url)
	if url == "" || err != nil {
		return ""
	}
	c, err := net.DialTimeout("tcp", string(proxy), patience)
	if err == nil {
		c.Close()
		return ""
	}
	if failure, ok := errors.AsType[net.Error](err); ok && failure.Timeout() { // a slow link proves nothing
		return ""
	}
	return "cannot connect to the proxy " + url
}

// proxyError is a failure to connect to a cluster whose proxy is down.
type proxyError struct {
	text  string
	cause error
}

func (e *proxyError) Error() string { return e.text }

func (e *proxyError) Unwrap() error { return e.cause }

// composeAdvice says how to get a cluster file, if dir has Zeph's Compose file. Otherwise it returns "".
func composeAdvice(dir string) string {
	text, err := os.ReadFile(filepath.Join(dir, "docker-compose.yml"))
	if err != nil || !bytes.Contains(text, []byte("ZEPH_RELAY_ADDRESS")) {
		return ""
	}
	return "; under Docker Compose: " + shell.Quote(filepath.Join(dir, "scripts", "up.sh"))
}
