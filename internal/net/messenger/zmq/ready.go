package zmq

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"

	"zeph/internal/net/messenger"
)

// maxReady is the maximum accepted size of a READY command's body, in bytes. A typical body is about fifty bytes.
const maxReady = 4 << 10

// Flags in the first byte of a frame.
const (
	flagLong    = 2
	flagCommand = 4
)

// readReady reads the peer's READY command, checks that its socket type is compatible with ours, and returns that type.
func readReady(r io.Reader, ours messenger.Pattern) (string, error) {
	body, err := readCommand(r)
	if err != nil {
		return "", err
	}
	properties, err := checkCommand(body)
	if err != nil {
		return "", err
	}
	socketType, err := checkProperties(properties)
	if err != nil {
		return "", fmt.Errorf("malformed READY: %w", err)
	}
	if !slices.Contains(partners[ours], socketType) {
		err := fmt.Errorf("socket type %.20q does not match %v", socketType, ours)
		return "", misuse{err, "use a " + strings.Join(partners[ours], " or ") + " socket"}
	}
	return socketType, nil
}

// partners lists the peer socket types that each pattern accepts. ZMTP allows more combinations, such as REQ with
// ROUTER, but those cannot carry a session.
var partners = map[messenger.Pattern][]string{
	messenger.Dealer: {"ROUTER"},
	messenger.Router: {"DEALER"},
	messenger.Sub:    {"PUB", "XPUB"},
	messenger.Pub:    {"SUB", "XSUB"},
	messenger.Push:   {"PULL"},
	messenger.Pull:   {"PUSH"},
}

// readCommand reads a ZMTP command frame and returns its body. A frame consists of a flags byte, a one- or eight-byte
// length, and the body.
func readCommand(r io.Reader) ([]byte, error) {
	var head [9]byte
	if err := readPart(r, head[:2], "head of READY"); err != nil {
		return nil, err
	}
	size := uint64(head[1])
	switch head[0] {
	case flagCommand:
	case flagCommand | flagLong:
		if err := readPart(r, head[2:], "length of READY"); err != nil {
			return nil, err
		}
		size = binary.BigEndian.Uint64(head[1:])
	default:
		return nil, fmt.Errorf("a frame with flags 0x%02x instead of a READY command", head[0])
	}
	if size > maxReady {
		return nil, fmt.Errorf("a command of %d bytes instead of READY, which has at most %d", size, maxReady)
	}
	body := make([]byte, size)
	return body, readPart(r, body, "READY")
}

// readPart reads enough bytes to fill p. The part argument names the data in error messages.
func readPart(r io.Reader, p []byte, part string) error {
	if n, err := io.ReadFull(r, p); err != nil {
		return readError(err, part, n, len(p))
	}
	return nil
}

// checkCommand verifies that body is a READY command, and returns the data that follows the command name.
func checkCommand(body []byte) ([]byte, error) {
	if len(body) == 0 || body[0] == 0 || int(body[0]) > len(body)-1 {
		return nil, fmt.Errorf("a command without a name (%d bytes) instead of READY", len(body))
	}
	n := 1 + int(body[0])
	name, rest := body[1:n], body[n:]
	switch string(name) {
	case "READY":
		return rest, nil
	case "ERROR":
		return nil, fmt.Errorf("the peer refused the connection: %q", reason(rest))
	}
	return nil, fmt.Errorf("command %q instead of READY", name)
}

// reason returns the text of an ERROR command. A length byte precedes the text, but some peers omit it.
func reason(body []byte) []byte {
	if len(body) > 0 && int(body[0]) == len(body)-1 {
		body = body[1:]
	}
	return body[:min(len(body), 255)]
}

// plainReady returns the frame that the library reads in place of the peer's READY. The frame contains only the
// validated socket type, spelled the way the library expects.
func plainReady(socketType string) []byte {
	body := append([]byte{5}, "READY"...)
	body = append(body, byte(len(keySocketType)))
	body = append(body, keySocketType...)
	body = binary.BigEndian.AppendUint32(body, uint32(len(socketType)))
	body = append(body, socketType...)
	return append([]byte{flagCommand, byte(len(body))}, body...)
}
