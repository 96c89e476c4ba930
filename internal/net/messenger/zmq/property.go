package zmq

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
)

// Properties that ZMTP defines. Their names are case-insensitive.
const (
	keySocketType = "Socket-Type"
	keyIdentity   = "Identity"
)

const maxIdentity = 255

var errTruncated = errors.New("a property runs past the end")

// checkProperties validates all properties of a READY command, and returns the peer's socket type.
func checkProperties(b []byte) (socketType string, err error) {
	seen := make(map[string]bool)
	for len(b) > 0 {
		var key string
		var value []byte
		if key, value, b, err = nextProperty(b); err != nil {
			return "", err
		}
		folded := strings.ToLower(key)
		if seen[folded] {
			return "", fmt.Errorf("property %q twice", key)
		}
		seen[folded] = true
		switch {
		case strings.EqualFold(key, keySocketType):
			socketType = string(value)
		case strings.EqualFold(key, keyIdentity) && len(value) > maxIdentity:
			return "", fmt.Errorf("an identity of %d bytes, at most %d", len(value), maxIdentity)
		}
	}
	if !seen[strings.ToLower(keySocketType)] {
		return "", errors.New("no socket type")
	}
	return socketType, nil
}

// nextProperty parses the first property in b: the length of its name in one byte, the name, the length of
// its value in four bytes, and the value.
func nextProperty(b []byte) (key string, value, rest []byte, err error) {
	n := int(b[0])
	if len(b) < 1+n+4 {
		return "", nil, nil, errTruncated
	}
	key, b = string(b[1:1+n]), b[1+n:]
	if key == "" || strings.ContainsFunc(key, notInKey) {
		return "", nil, nil, fmt.Errorf("invalid property name %q", key)
	}
	size := binary.BigEndian.Uint32(b)
	if uint64(size) > uint64(len(b)-4) {
		return "", nil, nil, errTruncated
	}
	return key, b[4 : 4+size], b[4+size:], nil
}

// notInKey reports whether r is not a visible ASCII character. ZMTP restricts property names further, but libzmq does
// not enforce that.
func notInKey(r rune) bool { return r <= ' ' || r > '~' }
