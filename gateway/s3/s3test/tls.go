package s3test

import (
	"crypto/tls"
	"encoding/pem"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
)

// TLS makes the server use HTTPS, which encryption with customer-provided keys (SSE-C) requires. Clients must trust the
// certificate in [Server.CertFile]; [Server.HTTPClient] and [Server.Environ] take care of that.
func TLS() Option { return func(o *options) { o.tls = true } }

// useTLS wraps l in TLS with the certificate of package httptest, which is valid for the loopback addresses.
func (s *Server) useTLS(l net.Listener) net.Listener {
	donor := httptest.NewTLSServer(nil)
	donor.Close()
	s.URL, s.HTTPClient, s.CertFile = "https://"+s.Addr, donor.Client(), filepath.Join(s.t.TempDir(), "cert.pem")
	check(s.t, os.WriteFile(s.CertFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: donor.Certificate().Raw}), 0o600))
	return tls.NewListener(l, donor.TLS)
}
