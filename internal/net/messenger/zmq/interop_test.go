package zmq

import (
	"testing"

	"zeph/internal/net/messenger"
)

// dialogue is the exchange that each of our socket types performs right after the handshake, to show that it works with
// a foreign peer. The frames are short, so they have two-byte headers.
//
//	DEALER   sends ping, receives pong      ROUTER   the other way round
//	SUB      subscribes, receives news      PUB      the other way round
//	PULL     receives news                  PUSH     the other way round
type dialogue []line

type line struct {
	action string // "send" or "receive"
	what   string
}

var dialogues = map[messenger.Pattern]dialogue{
	messenger.Dealer: {{"send", "ping"}, {"receive", "pong"}},
	messenger.Router: {{"receive", "ping"}, {"send", "pong"}},
	messenger.Sub:    {{"send", "\x01"}, {"receive", "news"}},
	messenger.Pub:    {{"receive", "\x01"}, {"send", "news"}},
	messenger.Pull:   {{"receive", "news"}},
	messenger.Push:   {{"send", "news"}},
}

// runDialogue performs the handshake and then our side of the test exchange (see dialogue).
func runDialogue(t *testing.T, c messenger.Conn, p messenger.Pattern) {
	t.Helper()
	handshakes(t, c)
	for _, line := range dialogues[p] {
		frame := append([]byte{0, byte(len(line.what))}, line.what...)
		if line.action == "send" {
			if n, err := c.Writev([][]byte{frame}, true); n != len(frame) || err != nil {
				t.Fatalf("send %q: %d, %v", line.what, n, err)
			}
			continue
		}
		if got := read(t, c, len(frame)); string(got) != string(frame) {
			t.Fatalf("received %q, want %q", got, frame)
		}
	}
}

// foreignTypes lists the foreign socket types that each of our types must work with.
var foreignTypes = []struct {
	ours   messenger.Pattern
	theirs string
}{
	{messenger.Dealer, "ROUTER"},
	{messenger.Router, "DEALER"},
	{messenger.Sub, "PUB"},
	{messenger.Sub, "XPUB"},
	{messenger.Pub, "SUB"},
	{messenger.Pub, "XSUB"},
	{messenger.Push, "PULL"},
	{messenger.Pull, "PUSH"},
}
