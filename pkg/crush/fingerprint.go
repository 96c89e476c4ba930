package crush

import (
	"crypto/sha256"
	"encoding/hex"
)

// Fingerprint returns a hash of the map's content. The hash is the same in every process, and differs between different
// maps. It is empty if the map cannot be encoded.
func (m *Map) Fingerprint() string {
	b, err := m.encode()
	if err != nil {
		return ""
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:8])
}
