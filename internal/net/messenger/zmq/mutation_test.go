package zmq

import (
	"bytes"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zeromq/zmq4"

	"zeph/internal/net/messenger"
)

// scriptedPeer is a connection whose peer sends the given bytes and closes. It counts the bytes that were
// read.
type scriptedPeer struct {
	net.Conn // only satisfies the interface; never called
	sent     []byte
	read     int
}

func (s *scriptedPeer) Read(p []byte) (int, error) {
	if s.read == len(s.sent) {
		return 0, io.EOF
	}
	n := copy(p, s.sent[s.read:])
	s.read += n
	return n, nil
}

func (s *scriptedPeer) Write(p []byte) (int, error) { return len(p), nil }
func (s *scriptedPeer) SetDeadline(time.Time) error { return nil }
func (s *scriptedPeer) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1}
}

// outcome is the result of a handshake attempt.
type outcome struct {
	err  error
	read int // bytes read from the peer
}

// tryHandshake does a handshake with a peer that sends the given bytes.
func tryHandshake(ours messenger.Pattern, sent []byte) outcome {
	peer := &scriptedPeer{sent: sent}
	c := &conn{net: peer, pattern: ours}
	err := c.Handshake(soon())
	return outcome{err, peer.read}
}

// maxHandshakeBytes is the largest number of bytes that a handshake may read: greeting, frame header and
// body.
const maxHandshakeBytes = greetingSize + 9 + maxReady

// checkHandshake checks the rules that apply to every handshake of a ROUTER, whatever the peer sends.
func checkHandshake(t testing.TB, sent []byte) {
	t.Helper()
	got := tryHandshake(messenger.Router, sent)
	if got.read > maxHandshakeBytes {
		t.Errorf("%d bytes were read, at most %d may be", got.read, maxHandshakeBytes)
	}
	if got.err != nil {
		if len(got.err.Error()) > 2000 {
			t.Errorf("an error of %d bytes", len(got.err.Error()))
		}
		return
	}
	body := sent[greetingSize+2 : got.read]
	if sent[greetingSize]&2 != 0 {
		body = body[7:]
	}
	if kind := socketType(t, body); kind != "DEALER" {
		t.Errorf("a peer of type %q was accepted: %q", kind, body)
	}
}

// socketType returns the socket type that the zmq4 library parses from a READY command that has passed our validation.
func socketType(t testing.TB, body []byte) string {
	t.Helper()
	rest, ok := bytes.CutPrefix(body, []byte("\x05READY"))
	if !ok {
		t.Fatalf("a command that is not READY was accepted: %q", body)
	}
	properties := make(zmq4.Metadata)
	if err := properties.UnmarshalZMTP(rest); err != nil {
		t.Fatalf("the library refuses what the guard has accepted: %v: %q", err, body)
	}
	for key, value := range properties {
		if strings.EqualFold(key, "Socket-Type") {
			return value
		}
	}
	return ""
}

// Every truncated prefix of a valid handshake causes an error.
func TestPrefixes(t *testing.T) {
	for name, r := range goodReadys {
		whole := slices.Concat(greeting(), r)
		step := max(1, len(r)/200)
		for n := 0; n < len(whole); n += step {
			if got := tryHandshake(messenger.Router, whole[:n]); got.err == nil {
				t.Errorf("%s: accepted after %d of %d bytes", name, n, len(whole))
			}
		}
		if got := tryHandshake(messenger.Router, append(whole, "more"...)); got.err != nil || got.read != len(whole) {
			t.Errorf("%s: %v after %d of %d bytes", name, got.err, got.read, len(whole))
		}
	}
}

// Randomly mutated READY commands, whether originally valid or invalid, violate none of the invariants in
// checkHandshake.
func TestMutations(t *testing.T) {
	rng := rand.New(rand.NewPCG(4, 2026))
	var readys [][]byte
	for _, name := range slices.Sorted(maps.Keys(goodReadys)) {
		readys = append(readys, goodReadys[name])
	}
	for _, name := range slices.Sorted(maps.Keys(badReadys)) {
		readys = append(readys, badReadys[name].sent)
	}
	for range 10_000 {
		sent := slices.Clone(readys[rng.IntN(len(readys))])
		for range 1 + rng.IntN(3) {
			sent = mutate(rng, sent)
		}
		checkHandshake(t, slices.Concat(greeting(), sent))
	}
}

// extremes are values that often break the parsing of lengths and flags.
var extremes = []byte{0, 1, 2, 4, 5, 6, 0x7F, 0x80, 0xFE, 0xFF}

func mutate(rng *rand.Rand, b []byte) []byte {
	if len(b) == 0 {
		return []byte{byte(rng.Uint32())}
	}
	i := rng.IntN(len(b))
	j := i + rng.IntN(min(len(b)-i, 40)+1)
	switch rng.IntN(8) {
	case 0:
		b[i] ^= 1 << rng.IntN(8)
	case 1:
		b[i] = byte(rng.Uint32())
	case 2:
		b[i] = extremes[rng.IntN(len(extremes))]
	case 3:
		b = b[:i]
	case 4:
		b = slices.Delete(b, i, j)
	case 5:
		b = slices.Insert(b, i, slices.Clone(b[i:j])...)
	case 6:
		b = slices.Insert(b, i, extremes[rng.IntN(len(extremes))])
	case 7: // a wrong length in the frame header
		b = slices.Concat([]byte{6, 0, 0, 0, 0, 0, 0, byte(rng.IntN(20)), byte(rng.Uint32())}, b[min(2, len(b)):])
	}
	return b
}

// Invalid greetings and READYs cause errors, but never a panic.
func FuzzGreeting(f *testing.F) {
	f.Fuzz(func(t *testing.T, sent []byte) {
		checkHandshake(t, slices.Concat(sent, ready(dealer)))
	})
}

func FuzzReady(f *testing.F) {
	f.Fuzz(func(t *testing.T, sent []byte) {
		checkHandshake(t, slices.Concat(greeting(), sent))
	})
}
