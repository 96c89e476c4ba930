package osdmap

import (
	"crypto/sha256"
	"encoding/binary"
)

// Digest returns a hash of everything in the map except its epoch and modification time, so an empty Change preserves
// it. It costs as much as Encode, so use a Digester for a series of maps. The result is 0, which means unknown, for the
// empty map of epoch 0 and for a map that cannot be encoded.
//
// Daemons of different releases compare digests, so the digest of a given map must never change.
func (m *Map) Digest() uint64 {
	if m.epoch == 0 {
		return 0
	}
	content := *m
	content.epoch, content.modified = 0, 0
	b, err := content.Encode()
	if err != nil {
		return 0
	}
	sum := sha256.Sum256(b)
	return digestOf(sum[:])
}

// digestOf shortens a SHA-256 sum to a digest.
func digestOf(sum []byte) uint64 {
	return binary.BigEndian.Uint64(sum) | 1<<63 // never 0, and always of the same length on the wire
}
