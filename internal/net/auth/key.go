// Package auth authenticates daemons and clients.
//
//   - A Key is the secret of one entity, such as client.app. A session's handshake proves that the peer holds it.
//   - A ticket states that a public key belongs to an entity, and lists that entity's caps. Tickets are signed with the
//     ClusterKey, which all monitors hold, and any process that knows the cluster's public key can verify them.
//   - A Keyring is a file of keys in Ceph's format.
package auth

import (
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"

	"zeph/pkg/wire"
)

// Key is an entity's secret: an X25519 key pair. The zero Key means no key.
type Key struct {
	private **ecdh.PrivateKey // behind two pointers so that no fmt verb prints the secret
	public  wire.PublicKey
}

func keyOf(k *ecdh.PrivateKey) Key { return Key{&k, wire.PublicKey(k.PublicKey().Bytes())} }

// secret returns the private key's 32 bytes.
func (k Key) secret() []byte { return (*k.private).Bytes() }

// NewKey returns a random key.
func NewKey() Key {
	k, err := ecdh.X25519().GenerateKey(rand.Reader)
	if err != nil {
		panic("auth: " + err.Error()) // the system's random source never fails
	}
	return keyOf(k)
}

// ParseKey parses the format that Text returns. It catches most typos, because the text holds both the private and the
// public key, and the two must match.
func ParseKey(text string) (Key, error) {
	b, err := decode(text, 64)
	if err != nil {
		return Key{}, fmt.Errorf("key: %w", err)
	}
	p, err := ecdh.X25519().NewPrivateKey(b[:32])
	if err != nil || string(p.PublicKey().Bytes()) != string(b[32:]) {
		return Key{}, errors.New("key: its halves do not match, so it was changed or mistyped")
	}
	return keyOf(p), nil
}

// Text returns the key in base64. The result is secret.
func (k Key) Text() string {
	if k.IsZero() {
		return ""
	}
	return base64.StdEncoding.EncodeToString(append(k.secret(), k.public[:]...))
}

// Public returns the public key.
func (k Key) Public() wire.PublicKey { return k.public }

// Derive derives a 32-byte secret for the given purpose, which reveals nothing about the key or about the secrets for
// other purposes. The key must not be zero.
func (k Key) Derive(purpose string) []byte { return derive(k.secret(), purpose) }

// IsZero reports whether there is no key.
func (k Key) IsZero() bool { return k.public.IsZero() }

// String describes only the public key, so that the secret never ends up in a log.
func (k Key) String() string { return "key with the public half " + k.public.String() }

// ClusterKey is the secret that all of a cluster's monitors hold: an Ed25519 key that signs tickets. The zero
// ClusterKey means no key.
type ClusterKey struct {
	private *ed25519.PrivateKey // behind a pointer so that no fmt verb prints the secret
}

// NewClusterKey returns a random key.
func NewClusterKey() ClusterKey {
	_, k, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		panic("auth: " + err.Error()) // the system's random source never fails
	}
	return ClusterKey{&k}
}

// ParseClusterKey parses the format that Text returns.
func ParseClusterKey(text string) (ClusterKey, error) {
	b, err := decode(text, ed25519.PrivateKeySize)
	if err != nil {
		return ClusterKey{}, fmt.Errorf("cluster key: %w", err)
	}
	k := ed25519.NewKeyFromSeed(b[:ed25519.SeedSize])
	if string(k) != string(b) {
		return ClusterKey{}, errors.New("cluster key: its halves do not match, so it was changed or mistyped")
	}
	return ClusterKey{&k}, nil
}

// Text returns the key in base64. The result is secret.
func (k ClusterKey) Text() string {
	if k.IsZero() {
		return ""
	}
	return base64.StdEncoding.EncodeToString(*k.private)
}

// Public returns the public key, which clients use to authenticate the monitors.
func (k ClusterKey) Public() ClusterPublic {
	if k.IsZero() {
		return ClusterPublic{}
	}
	return ClusterPublic((*k.private)[ed25519.SeedSize:])
}

// Derive derives a 32-byte secret for the given purpose from the cluster key. The secret reveals nothing about the
// cluster key or about the secrets for other purposes. Stored data is encrypted with these secrets, so the derivation
// must never change.
func (k ClusterKey) Derive(purpose string) []byte { return derive(k.private.Seed(), purpose) }

func derive(key []byte, purpose string) []byte {
	secret, err := hkdf.Key(sha256.New, key, nil, "zeph derived secret: "+purpose, 32)
	if err != nil {
		panic("auth: " + err.Error()) // HKDF fails only if the requested length is invalid
	}
	return secret
}

// IsZero reports whether there is no key.
func (k ClusterKey) IsZero() bool { return k.private == nil }

// String describes only the public key, so that the secret never ends up in a log.
func (k ClusterKey) String() string { return "cluster key with the public half " + k.Public().String() }

// ClusterPublic is the public key of a ClusterKey.
type ClusterPublic [ed25519.PublicKeySize]byte

// ParseClusterPublic parses the format that String returns.
func ParseClusterPublic(text string) (ClusterPublic, error) {
	b, err := decode(text, ed25519.PublicKeySize)
	if err != nil {
		return ClusterPublic{}, fmt.Errorf("public key of a cluster: %w", err)
	}
	return ClusterPublic(b), nil
}

// String returns the key in base64.
func (p ClusterPublic) String() string { return base64.StdEncoding.EncodeToString(p[:]) }

// IsZero reports whether there is no key.
func (p ClusterPublic) IsZero() bool { return p == ClusterPublic{} }

// ID returns the key's first 8 bytes, which monitors compare to check that they share a cluster key.
func (p ClusterPublic) ID() []byte { return p[:8:8] }

func decode(text string, size int) ([]byte, error) {
	b, err := base64.StdEncoding.Strict().DecodeString(text)
	if err != nil || len(b) != size {
		return nil, fmt.Errorf("expected %d characters of base64, not %d", base64.StdEncoding.EncodedLen(size), len(text))
	}
	return b, nil
}
