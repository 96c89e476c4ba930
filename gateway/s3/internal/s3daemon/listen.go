package s3daemon

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"zeph/internal/run/daemon"
	"zeph/internal/text/textfile"
)

// listen opens a listener for a --listen address.
func listen(address string) (net.Listener, error) {
	l, err := daemon.Listen(address)
	if errors.Is(err, daemon.ErrPortInUse) {
		err = fmt.Errorf("%w; to use a free one: --listen 127.0.0.1:0", err)
	}
	return l, err
}

// reachable returns an address that local clients can use to reach a listener.
func reachable(a net.Addr) string {
	if tcp, ok := a.(*net.TCPAddr); ok && tcp.IP.IsUnspecified() {
		return fmt.Sprintf("127.0.0.1:%d", tcp.Port)
	}
	return a.String()
}

// certificate is a TLS certificate loaded from files. When the files are replaced, for example by a renewal tool, new
// connections use the new certificate.
type certificate struct {
	cert, key string // paths

	mu     sync.Mutex
	loaded *tls.Certificate
	at     time.Time // the later of the two files' modification times, as of the last load
}

// listener wraps l in TLS, or returns l unchanged if there is no certificate.
func (c *certificate) listener(l net.Listener) (net.Listener, error) {
	if c.cert == "" && c.key == "" {
		return l, nil
	}
	if c.cert == "" || c.key == "" {
		return nil, daemon.Usage(errors.New("TLS needs both --tls-cert and --tls-key"))
	}
	if _, err := c.get(nil); err != nil {
		return nil, fmt.Errorf("--tls-cert, --tls-key: %w", err)
	}
	return tls.NewListener(l, &tls.Config{GetCertificate: c.get, MinVersion: tls.VersionTLS12}), nil
}

// get returns the certificate. If the new files cannot be used, perhaps because only one has been replaced so far, it
// returns the old certificate.
func (c *certificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	changed := c.changed()
	if c.loaded != nil && changed.Equal(c.at) {
		return c.loaded, nil
	}
	pair, err := c.read()
	if err == nil {
		c.loaded, c.at = &pair, changed
	}
	if c.loaded == nil {
		return nil, err
	}
	return c.loaded, nil
}

// read loads the certificate and its private key from their PEM files.
func (c *certificate) read() (tls.Certificate, error) {
	var texts [2][]byte
	for i, path := range []string{c.cert, c.key} {
		src, err := os.ReadFile(path)
		if err != nil {
			return tls.Certificate{}, err
		}
		if texts[i], err = textfile.Text(src); err != nil {
			return tls.Certificate{}, fmt.Errorf("%s: expected PEM, not a binary file", path)
		}
	}
	return tls.X509KeyPair(texts[0], texts[1])
}

// changed returns the later modification time of the two files.
func (c *certificate) changed() time.Time {
	var last time.Time
	for _, path := range []string{c.cert, c.key} {
		if file, err := os.Stat(path); err == nil && file.ModTime().After(last) {
			last = file.ModTime()
		}
	}
	return last
}
