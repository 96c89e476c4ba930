//go:build unix

package zmq_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

var errSilent = errors.New("no answer to heartbeats")

// A server suspended with SIGSTOP appears to hang. Its connections stay open, so calls fail only at their deadline. If
// the server resumes soon enough, the session survives.
func TestStopped(t *testing.T) {
	if serving(t) {
		return
	}
	t.Parallel()
	s := startServer(t, 7, "tcp://127.0.0.1:0")
	client := startZeph(t, "client.x", 9, nil)
	link := client.Link(s.peer(t, 7), wire.Data)
	client.waitFor(t, "up data osd.1 7")
	s.stop(t)
	const late = 5
	for range late {
		client.callBriefly(t, link, context.DeadlineExceeded)
	}
	s.resume()
	client.callUntilAnswered(t, link, "SIGCONT")
	client.wantNone(t, "reset")
	if n := client.Stats().Classes[wire.Data].LateAnswers; n != late {
		t.Errorf("%d late answers for %d calls that had timed out", n, late)
	}
}

// The client resets its session with a suspended server, as it would after a missed heartbeat, which fails the calls in
// flight. The link redials, and gets a session when the server resumes. Replies to calls of the old session are lost.
func TestStoppedAndReset(t *testing.T) {
	if serving(t) {
		return
	}
	for _, scheme := range []string{"IPv4", "ipc"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, 7, schemes[scheme](t))
			client := startZeph(t, "client.x", 9, nil)
			link := client.Link(s.peer(t, 7), wire.Data)
			client.waitFor(t, "up data osd.1 7")
			// Wait for the server's own "up" event too. Otherwise the server could be suspended after sending its
			// welcome but before reporting the event.
			s.waitFor(t, "up data client.x 9")
			s.stop(t)
			client.hold(link, 100*time.Millisecond, openCalls)
			for range openCalls {
				client.waitFor(t, "call ended: "+context.DeadlineExceeded.Error())
			}
			client.wantNone(t, "reset")

			client.hold(link, 0, openCalls)
			link.Reset(errSilent)
			client.waitFor(t, "reset data osd.1 7: "+errSilent.Error())
			client.wantEnded(t, messenger.ErrReset)
			for range 3 {
				client.callBriefly(t, link, context.DeadlineExceeded, messenger.ErrDown)
			}

			s.resume()
			client.callUntilAnswered(t, link, "SIGCONT")
			client.waitFor(t, "up data osd.1 7")
			s.waitFor(t, "reset data client.x 9")
			if all := client.all("call"); len(all) != 2*openCalls {
				t.Errorf("%d of %d calls ended", len(all), 2*openCalls)
			}
			if n := client.Stats().Classes[wire.Data].LateAnswers; n > 0 {
				t.Errorf("%d answers arrived from the old session", n)
			}
		})
	}
}
