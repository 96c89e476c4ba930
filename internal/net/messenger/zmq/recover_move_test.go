//go:build unix

package zmq_test

import (
	"errors"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// Another incarnation of the server starts at the same address. The link to the old incarnation never opens again, and
// its messages do not reach the new incarnation. A link to the new incarnation works.
func TestAddressOfANewRun(t *testing.T) {
	if serving(t) {
		return
	}
	for _, scheme := range []string{"IPv4", "ipc"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, 7, schemes[scheme](t))
			client := startZeph(t, "client.x", 9, nil)
			old := client.Link(s.peer(t, 7), wire.Data)
			client.waitFor(t, "up data osd.1 7")
			if err := old.Send(note("old")); err != nil {
				t.Fatal(err)
			}
			s.waitFor(t, "note client.x old")
			s.kill()
			client.waitFor(t, "reset data osd.1 7")

			s = startServer(t, 8, s.endpoint)
			for range 3 {
				client.waitFor(t, "unreachable data osd.1 7: wrong peer")
				_ = old.Send(note("old")) // it may wait for a session that never opens
				if err := client.call(old, 100); !errors.Is(err, messenger.ErrDown) {
					t.Errorf("a call to the old run: %v", err)
				}
			}
			link := client.Link(s.peer(t, 8), wire.Data)
			client.callUntilAnswered(t, link, "linking with the new run")
			if err := link.Send(note("new")); err != nil {
				t.Fatal(err)
			}
			s.waitFor(t, "note client.x new")
			client.waitFor(t, "unreachable data osd.1 7: wrong peer") // the link keeps trying

			s.wantNone(t, "note client.x old")
			if up := s.all("up"); len(up) != 1 {
				t.Errorf("the new run had the sessions %q", up)
			}
			if up := client.all("up data osd.1 7"); len(up) != 1 || old.Up() {
				t.Errorf("the old link has been up %d times", len(up))
			}
		})
	}
}
