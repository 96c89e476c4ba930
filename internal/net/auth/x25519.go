package auth

import (
	"crypto/ecdh"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"io"

	"github.com/flynn/noise"
)

// x25519 is the Diffie-Hellman function of one handshake. It gives the same results as noise.DH25519 in half the time,
// because that one parses the private key again for every operation, which costs a second scalar multiplication.
type x25519 struct {
	static    *ecdh.PrivateKey
	ephemeral *ecdh.PrivateKey // nil until GenerateKeypair is called
}

func (*x25519) DHLen() int     { return noise.DH25519.DHLen() }
func (*x25519) DHName() string { return noise.DH25519.DHName() }

// GenerateKeypair generates the handshake's ephemeral key, always from the system's random source.
func (x *x25519) GenerateKeypair(io.Reader) (noise.DHKey, error) {
	k, err := ecdh.X25519().GenerateKey(rand.Reader)
	if err != nil {
		return noise.DHKey{}, err
	}
	x.ephemeral = k
	return noise.DHKey{Private: k.Bytes(), Public: k.PublicKey().Bytes()}, nil
}

// DH computes a shared secret from the peer's public key and one of the handshake's two private keys.
func (x *x25519) DH(private, public []byte) ([]byte, error) {
	peer, err := ecdh.X25519().NewPublicKey(public)
	if err != nil {
		return nil, err
	}
	for _, k := range []*ecdh.PrivateKey{x.static, x.ephemeral} {
		if k != nil && subtle.ConstantTimeCompare(k.Bytes(), private) == 1 {
			return k.ECDH(peer)
		}
	}
	return nil, errors.New("the private key does not belong to this handshake")
}
