package auth

import (
	"crypto/sha256"
	"testing"

	"github.com/flynn/noise"

	"zeph/pkg/wire"
)

// librarySuite is what releases up to 0.11 use.
var librarySuite = noise.NewCipherSuite(noise.DH25519, noise.CipherAESGCM, noise.HashSHA256)

func libraryHandshake(t *testing.T, dials bool) Handshake {
	t.Helper()
	k := NewKey()
	s, err := noise.NewHandshakeState(noise.Config{
		CipherSuite: librarySuite, Pattern: noise.HandshakeIX, Initiator: dials, Prologue: hello,
		StaticKeypair: noise.DHKey{Private: k.secret(), Public: k.public[:]},
	})
	if err != nil {
		t.Fatal(err)
	}
	return Handshake{s}
}

// Either side of a handshake may use the library's own X25519.
func TestHandshakeWithLibrary(t *testing.T) {
	t.Parallel()
	for _, libraryDials := range []bool{false, true} {
		ours, err := newHandshake(NewKey(), !libraryDials, hello)
		if err != nil {
			t.Fatal(err)
		}
		greeted, met := ours, libraryHandshake(t, libraryDials)
		if libraryDials {
			greeted, met = met, greeted
		}
		first, _, _, err := greeted.state.WriteMessage(nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, _, err := met.state.ReadMessage(nil, first); err != nil {
			t.Fatal(err)
		}
		second, answerer, err := met.Answer(&wire.WelcomeProof{Digest: sha256.Sum256(welcome)})
		if err != nil {
			t.Fatal(err)
		}
		_, dialler, err := greeted.Finish(welcome, second)
		if err != nil {
			t.Fatal(err)
		}
		checkDirection(t, dialler.Out, answerer.In)
		checkDirection(t, answerer.Out, dialler.In)
	}
}

func TestLowOrderPointIsRejected(t *testing.T) {
	t.Parallel()
	k := NewKey()
	x := &x25519{static: *k.private}
	if secret, err := x.DH(k.secret(), make([]byte, 32)); err == nil {
		t.Errorf("the shared secret is %x", secret)
	}
}
