package zmq

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/net/messenger"
)

// dialRaw dials a ROUTER with a plain TCP socket, and returns both ends.
func dialRaw(t testing.TB) (net.Conn, messenger.Conn) {
	t.Helper()
	l := listen(t, Settings{}, "tcp://127.0.0.1:0", messenger.Router)
	nc, err := net.Dial("tcp", l.Endpoint()[len("tcp://"):])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nc.Close() })
	return nc, accept(t, l)
}

func write(t testing.TB, nc net.Conn, sent ...[]byte) {
	t.Helper()
	if _, err := nc.Write(slices.Concat(sent...)); err != nil {
		t.Fatal(err)
	}
}

// wantRefused checks that the handshake fails before its deadline, with an error that contains want.
func wantRefused(t *testing.T, router messenger.Conn, want string) {
	t.Helper()
	err := router.Handshake(soon())
	switch {
	case err == nil:
		t.Error("the handshake succeeded")
	case errors.Is(err, os.ErrDeadlineExceeded):
		t.Errorf("waited for more: %v", err)
	case !strings.Contains(err.Error(), want):
		t.Errorf("got %q, want %q", err, want)
	case len(err.Error()) > 500:
		t.Errorf("the error has %d bytes", len(err.Error()))
	}
}

// Invalid greetings are rejected immediately, although the peer keeps the connection open.
func TestBadGreetings(t *testing.T) {
	for name, tt := range badGreetings {
		t.Run(name, func(t *testing.T) {
			nc, router := dialRaw(t)
			write(t, nc, tt.sent)
			wantRefused(t, router, tt.want)
		})
	}
}

func TestBadReadys(t *testing.T) {
	for name, tt := range badReadys {
		t.Run(name, func(t *testing.T) {
			nc, router := dialRaw(t)
			write(t, nc, greeting(), tt.sent)
			wantRefused(t, router, tt.want)
		})
	}
}

// Bytes that arrive together with READY can be read after the handshake.
func TestGoodHandshakes(t *testing.T) {
	const frame = "\x00\x05hello"
	welcome := func(t *testing.T, greeting, ready []byte) {
		nc, router := dialRaw(t)
		write(t, nc, greeting, ready, []byte(frame))
		handshakes(t, router)
		if got := read(t, router, len(frame)); string(got) != frame {
			t.Errorf("read %q after the handshake", got)
		}
	}
	for name, g := range goodGreetings {
		t.Run("greeting/"+name, func(t *testing.T) { welcome(t, g, ready(dealer)) })
	}
	for name, r := range goodReadys {
		t.Run("READY/"+name, func(t *testing.T) { welcome(t, greeting(), r) })
	}
}

// Our transport sends a ZMTP 3.0 greeting, and a READY command with its socket type and an empty identity.
func TestBytesWeSend(t *testing.T) {
	nc, router := dialRaw(t)
	write(t, nc, greeting(), ready(dealer))
	handshakes(t, router)
	want := greetingWith(8, 0)
	want[11] = 0
	if got := read(t, nc, 64); !bytes.Equal(got, want) {
		t.Errorf("greeting: %x", got)
	}
	kind, identity := property("Socket-Type", "ROUTER"), property("Identity", "")
	got := read(t, nc, len(ready(kind, identity)))
	if !bytes.Equal(got, ready(kind, identity)) && !bytes.Equal(got, ready(identity, kind)) {
		t.Errorf("READY: %q", got)
	}
}

func TestByteByByte(t *testing.T) {
	nc, router := dialRaw(t)
	done := make(chan error, 1)
	go func() { done <- router.Handshake(soon()) }()
	for _, b := range slices.Concat(greeting(), ready(dealer)) {
		write(t, nc, []byte{b})
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

// The handshake must work with peers that send their ZMTP version only after they have received the first part of our
// greeting.
func TestGreetingInTwoParts(t *testing.T) {
	nc, router := dialRaw(t)
	done := make(chan error, 1)
	go func() { done <- router.Handshake(soon()) }()
	write(t, nc, greeting()[:10])
	read(t, nc, 64)
	write(t, nc, greeting()[10:])
	read(t, nc, 2)
	write(t, nc, ready(dealer))
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

// stages returns incomplete handshakes of different lengths.
func stages() map[string][]byte {
	all := make(map[string][]byte)
	whole := slices.Concat(greeting(), ready(dealer))
	for _, n := range []int{0, 1, 9, 10, 11, 12, 32, 33, 63, 64, 65, 66, 67, 72, 80, len(whole) - 1} {
		all[fmt.Sprintf("after %d bytes", n)] = whole[:n]
	}
	all["within a long length"] = slices.Concat(greeting(), []byte{6, 0, 0, 0})
	return all
}

func TestSilenceEndsAtTheDeadline(t *testing.T) {
	for name, sent := range stages() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nc, router := dialRaw(t)
			write(t, nc, sent)
			err := router.Handshake(time.Now().Add(50 * time.Millisecond))
			if !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("got %v, want the deadline", err)
			}
		})
	}
}

func TestPeerCloses(t *testing.T) {
	for name, sent := range stages() {
		t.Run(name, func(t *testing.T) {
			nc, router := dialRaw(t)
			write(t, nc, sent)
			if err := nc.(*net.TCPConn).CloseWrite(); err != nil {
				t.Fatal(err)
			}
			err := router.Handshake(soon())
			if !errors.Is(err, io.ErrUnexpectedEOF) || !strings.Contains(err.Error(), "closed by the peer") {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestPeerResets(t *testing.T) {
	nc, router := dialRaw(t)
	write(t, nc, greeting()[:20])
	if err := nc.(*net.TCPConn).SetLinger(0); err != nil {
		t.Fatal(err)
	}
	if err := nc.Close(); err != nil {
		t.Fatal(err)
	}
	if err := router.Handshake(soon()); err == nil {
		t.Error("the handshake succeeded")
	}
}

func TestDeadlineInThePast(t *testing.T) {
	nc, router := dialRaw(t)
	write(t, nc, greeting(), ready(dealer))
	if err := router.Handshake(time.Now().Add(-time.Second)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}

func TestHandshakeNeedsADeadline(t *testing.T) {
	_, router := dialRaw(t)
	if err := router.Handshake(time.Time{}); err == nil {
		t.Error("the handshake accepted a zero deadline")
	}
}

func TestHandshakeOnce(t *testing.T) {
	dealer, _ := pair(t, Settings{}, "tcp://127.0.0.1:0")
	if err := dealer.Handshake(soon()); err == nil || !strings.Contains(err.Error(), "twice") {
		t.Errorf("got %v", err)
	}
}

// handshakeWithin runs a handshake with timeout d. If the machine is too slow for that, it retries with a longer
// timeout.
func handshakeWithin(t *testing.T, d time.Duration) (net.Conn, messenger.Conn, time.Time) {
	t.Helper()
	nc, router := dialRaw(t)
	write(t, nc, greeting(), ready(dealer))
	deadline := time.Now().Add(d)
	err := router.Handshake(deadline)
	switch {
	case err == nil:
		return nc, router, deadline
	case !errors.Is(err, os.ErrDeadlineExceeded) || d > patience:
		t.Fatal(err)
	}
	return handshakeWithin(t, 2*d)
}

// The deadline of the handshake does not apply to reads and writes after it.
func TestDeadlineEndsWithHandshake(t *testing.T) {
	nc, router, deadline := handshakeWithin(t, 200*time.Millisecond)
	received := make(chan error, 1)
	go func() {
		_, err := router.Read(make([]byte, 1))
		received <- err
	}()
	<-time.After(time.Until(deadline))
	write(t, nc, []byte{0})
	if err := <-received; err != nil {
		t.Errorf("Read: %v", err)
	}
	if n, err := router.Writev([][]byte{{0}}, true); n != 1 || err != nil {
		t.Errorf("Writev: %d, %v", n, err)
	}
}

func TestCloseDuringHandshake(t *testing.T) {
	for name, sent := range stages() {
		t.Run(name, func(t *testing.T) {
			nc, router := dialRaw(t)
			write(t, nc, sent)
			done := make(chan error, 1)
			go func() { done <- router.Handshake(soon()) }()
			read(t, nc, 64) // the handshake has started
			if err := errors.Join(router.Close(), router.Close()); err != nil {
				t.Error(err)
			}
			if err := <-done; !errors.Is(err, net.ErrClosed) {
				t.Errorf("got %v, want %v", err, net.ErrClosed)
			}
		})
	}
}

func TestHandshakeAfterClose(t *testing.T) {
	_, router := dialRaw(t)
	if err := router.Close(); err != nil {
		t.Fatal(err)
	}
	if err := router.Handshake(soon()); !errors.Is(err, net.ErrClosed) {
		t.Errorf("got %v", err)
	}
}

// Each of our socket types accepts only the matching ZMTP socket types.
func TestSocketTypes(t *testing.T) {
	welcome := []string{
		"DEALER ROUTER", "ROUTER DEALER", "SUB PUB", "SUB XPUB", "PUB SUB", "PUB XSUB", "PUSH PULL", "PULL PUSH",
	}
	theirs := []string{"PAIR", "PUB", "SUB", "REQ", "REP", "DEALER", "ROUTER", "PULL", "PUSH", "XPUB", "XSUB", "STREAM", "SERVER"}
	for ours := messenger.Dealer; ours <= messenger.Pull; ours++ {
		for _, their := range theirs {
			err := tryHandshake(ours, slices.Concat(greeting(), ready(property("Socket-Type", their)))).err
			if want := slices.Contains(welcome, fmt.Sprint(ours, " ", their)); want != (err == nil) {
				t.Errorf("ours %v, theirs %s: %v", ours, their, err)
			}
			if err != nil && (!strings.Contains(err.Error(), their) || !strings.Contains(err.Error(), ours.String())) {
				t.Errorf("ours %v, theirs %s: %v does not name both", ours, their, err)
			}
		}
	}
}
