package main

import (
	"archive/tar"
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// testLayer returns the file system of an image with placeholder binaries.
func testLayer(t *testing.T) []byte {
	from := t.TempDir()
	if err := os.WriteFile(filepath.Join(from, "zeph"), []byte("program"), 0o755); err != nil {
		t.Fatal(err)
	}
	layer, err := layer(from)
	if err != nil {
		t.Fatal(err)
	}
	return layer
}

// TestRootCertificates checks that the image's user can verify the public CAs that Okta and AWS use.
func TestRootCertificates(t *testing.T) {
	files := tar.NewReader(bytes.NewReader(testLayer(t)))
	for {
		h, err := files.Next()
		if err != nil {
			t.Fatalf("no root certificates: %v", err)
		}
		if h.Mode&0o004 == 0 {
			t.Errorf("%s has the mode %o", h.Name, h.Mode)
		}
		if h.Name == "etc/ssl/certs/ca-certificates.crt" {
			break
		}
	}
	text, err := io.ReadAll(files)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, cert.Subject.CommonName)
	}
	for _, want := range []string{"Amazon Root CA 1", "DigiCert Global Root G2", "ISRG Root X1"} {
		if !slices.Contains(names, want) {
			t.Errorf("%s is not among the %d certificates", want, len(names))
		}
	}
}

// TestComplete checks that both tar files end with the 1024-byte trailer, without which tar rejects them.
func TestComplete(t *testing.T) {
	layer := testLayer(t)
	image, err := archive("zeph", layer, []byte("{}"))
	if err != nil {
		t.Fatal(err)
	}
	for name, file := range map[string][]byte{"layer": layer, "image": image} {
		if len(file)%512 != 0 || !bytes.HasSuffix(file, make([]byte, 1024)) {
			t.Errorf("%s: %d bytes, without the end of a tar file", name, len(file))
		}
	}
}
