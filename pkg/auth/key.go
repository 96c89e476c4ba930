// Package auth proves who a daemon or client is.
//
//   - A Key is the secret of one entity, such as client.app. The handshake of a session shows that the peer holds it.
//   - A ticket states that a public key belongs to an entity, which has these caps. The ClusterKey, which all monitors hold,
//     signs tickets. Every process that knows its public half can check them.
//   - A Keyring is a file with keys, in Ceph's form.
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

// Key is the secret of an entity: an X25519 private key and its public half. The zero Key stands for a missing key.
type Key struct {
	private *[32]byte // a pointer, because package fmt does not follow it: so no verb prints the secret
	public  wire.PublicKey
}

// NewKey returns a random key.
func NewKey() Key {
	k, err := ecdh.X25519().GenerateKey(rand.Reader)
	if err != nil {
		panic("auth: " + err.Error()) // the random numbers of the system never fail
	}
	private := [32]byte(k.Bytes())
	return Key{&private, wire.PublicKey(k.PublicKey().Bytes())}
}

// ParseKey parses the form that Text returns. Most typing errors are found, because both halves must match.
func ParseKey(text string) (Key, error) {
	b, err := decode(text, 64)
	if err != nil {
		return Key{}, fmt.Errorf("key: %w", err)
	}
	p, err := ecdh.X25519().NewPrivateKey(b[:32])
	if err != nil || string(p.PublicKey().Bytes()) != string(b[32:]) {
		return Key{}, errors.New("key: its halves do not match, so it was changed or mistyped")
	}
	return Key{(*[32]byte)(b), wire.PublicKey(b[32:])}, nil
}

// Text returns the key in base64. It is secret.
func (k Key) Text() string {
	if k.IsZero() {
		return ""
	}
	return base64.StdEncoding.EncodeToString(append(k.private[:], k.public[:]...))
}

// Public returns the public half.
func (k Key) Public() wire.PublicKey { return k.public }

// IsZero reports whether there is no key.
func (k Key) IsZero() bool { return k.public.IsZero() }

// String returns the public half, so that the secret never gets into a log.
func (k Key) String() string { return "key with the public half " + k.public.String() }

// ClusterKey is the secret that all monitors of a cluster hold: an Ed25519 key, which signs tickets. The zero ClusterKey stands for a missing key.
type ClusterKey struct {
	private *ed25519.PrivateKey // see Key
}

// NewClusterKey returns a random key.
func NewClusterKey() ClusterKey {
	_, k, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		panic("auth: " + err.Error()) // the random numbers of the system never fail
	}
	return ClusterKey{&k}
}

// ParseClusterKey parses the form that Text returns.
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

// Text returns the key in base64. It is secret.
func (k ClusterKey) Text() string {
	if k.IsZero() {
		return ""
	}
	return base64.StdEncoding.EncodeToString(*k.private)
}

// Public returns the public half, which proves monitors to clients.
func (k ClusterKey) Public() ClusterPublic {
	if k.IsZero() {
		return ClusterPublic{}
	}
	return ClusterPublic((*k.private)[ed25519.SeedSize:])
}

// Derive returns a secret of 32 bytes for a purpose. It reveals nothing about the cluster key or about the secrets for
// other purposes. Stored data is encrypted with these secrets, so the derivation must never change.
func (k ClusterKey) Derive(purpose string) []byte {
	secret, err := hkdf.Key(sha256.New, k.private.Seed(), nil, "zeph derived secret: "+purpose, 32)
	if err != nil {
		panic("auth: " + err.Error()) // only for invalid lengths
	}
	return secret
}

// IsZero reports whether there is no key.
func (k ClusterKey) IsZero() bool { return k.private == nil }

// String returns the public half, so that the secret never gets into a log.
func (k ClusterKey) String() string { return "cluster key with the public half " + k.Public().String() }

// ClusterPublic is the public half of a ClusterKey.
type ClusterPublic [ed25519.PublicKeySize]byte

// ParseClusterPublic parses the form that String returns.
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

// ID returns the first 8 bytes, by which monitors compare their keys.
func (p ClusterPublic) ID() []byte { return p[:8:8] }

func decode(text string, size int) ([]byte, error) {
	b, err := base64.StdEncoding.Strict().DecodeString(text)
	if err != nil || len(b) != size {
		return nil, fmt.Errorf("expected %d characters of base64, not %d", base64.StdEncoding.EncodedLen(size), len(text))
	}
	return b, nil
}
