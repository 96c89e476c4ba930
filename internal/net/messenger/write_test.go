package messenger

import (
	"net"
	"testing"
	"time"

	"zeph/pkg/wire"
)

// fullConn never has room for a write, and does not report that it is closed. The zmq4 transport behaves like this for
// every write that must not wait.
type fullConn struct {
	scriptedConn
	onWrite func()
	writes  int
}

func (c *fullConn) Writev([][]byte, bool) (int, error) {
	c.onWrite()
	if c.writes++; c.writes > 100 {
		return 0, net.ErrClosed // ends a loop that would otherwise spin forever
	}
	return 0, nil
}

// If a session closes during a write, its messages are released without another attempt to write them.
func TestCloseDuringWrite(t *testing.T) {
	m, err := New(Config{Entity: fuzzSelf.Entity, GID: fuzzSelf.GID, Transport: noTransport{}})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close(t.Context())
	s := m.newLink(fuzzPeer, wire.Data).Session()
	c := &fullConn{onWrite: func() { s.end(ErrReset) }}
	openForFuzz(t, s, c)

	freed := 0
	request := &Message{Header: wire.Header{Type: wire.TypeEcho}, Bulk: make([]byte, 32*kib), Free: func() { freed++ }}
	s.startCall(request, time.Minute, func(*Message, error) {})
	s.finish(true)
	if c.writes != 1 || freed != 1 {
		t.Errorf("%d writes, and the message was freed %d times; want one of each", c.writes, freed)
	}
}
