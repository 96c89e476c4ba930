package auth

import (
	"crypto/sha256"
	"encoding/binary"

	"zeph/pkg/wire"
)

// GID derives the global id (gid) of a client incarnation from the client's public key and a random salt. OSDs
// deduplicate writes by gid, so a client must not be able to claim another client's gid.
func GID(key wire.PublicKey, salt []byte) wire.GID {
	sum := sha256.Sum256(append(key[:], salt...))
	return wire.GID(binary.LittleEndian.Uint64(sum[:]) | 1)
}
