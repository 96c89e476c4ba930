package main

import (
	"encoding/pem"
	"os"
	"path/filepath"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// certificatesPath is where Go programs on Linux look for root certificates first.
const certificatesPath = "etc/ssl/certs/ca-certificates.crt"

// certificates returns Mozilla's root certificates as PEM. Monitors need them to reach an identity provider. They come
// from a pinned module, not from this machine, so that releases are reproducible and never include a private CA.
func certificates() []byte {
	var text []byte
	for root := range bundle.Roots() {
		if root.Constraint == nil { // skip roots with trust constraints, which PEM cannot express
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return text
}

// writeCertificates writes the root certificates to a file that the image's user can read, regardless of the umask.
func writeCertificates(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(path, certificates(), 0o644); err != nil {
		return err
	}
	return os.Chmod(path, 0o644)
}
