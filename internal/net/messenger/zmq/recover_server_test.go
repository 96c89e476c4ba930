//go:build unix

package zmq_test

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/pkg/wire"
)

// serveVar names the environment variable that makes this test binary run as the server osd.1. Its value holds the
// server's gid and data endpoint.
const serveVar = "ZEPH_TEST_SERVE"

// serving checks whether this process was started as the server. If so, it runs osd.1 until its input ends, prints the
// server's events, and returns true. Every test that starts a server must call it first.
func serving(t *testing.T) bool {
	var gid int
	var endpoint string
	if n, _ := fmt.Sscan(os.Getenv(serveVar), &gid, &endpoint); n != 2 {
		return false
	}
	p := &zephPeer{eventLog: newEventLog()}
	p.print = true
	m, err := messenger.New(messenger.Config{
		Entity: named(t, "osd.1"), GID: wire.GID(gid), Transport: zmq.New(zmq.Settings{}),
		Listen: map[string]string{"data": endpoint}, Handler: p.handle, OnPeer: p.onPeer,
	})
	if errors.Is(err, syscall.EADDRINUSE) {
		p.add("taken")
		return true
	}
	if err != nil {
		t.Fatal(err)
	}
	p.Messenger = m
	p.add("listening %s", m.Addrs()["data"])
	_, _ = io.Copy(io.Discard, os.Stdin)
	p.end()
	return true
}

// server is osd.1 in a process of its own.
type server struct {
	*eventLog
	endpoint string
	process  *os.Process
	ended    chan struct{}
}

// startServer starts osd.1 at an endpoint. The server gets the first of the sockets as fd://3.
func startServer(t *testing.T, gid int, endpoint string, sockets ...*os.File) *server {
	t.Helper()
	for end := time.Now().Add(eventually); time.Now().Before(end); {
		s := launch(t, gid, endpoint, sockets)
		sent := ""
		for !strings.HasPrefix(sent, "listening ") && sent != "taken" {
			// A client that was already waiting may open its session before the server prints "listening", so skip
			// other lines.
			sent = s.waitFor(t, "")
		}
		if at, ok := strings.CutPrefix(sent, "listening "); ok {
			s.endpoint = at
			return s
		}
		t.Log("another process has the address for a moment") // the port was taken while the server was restarting
	}
	t.Fatal("another process keeps ", endpoint)
	return nil
}

func launch(t *testing.T, gid int, endpoint string, sockets []*os.File) *server {
	t.Helper()
	test, _, _ := strings.Cut(t.Name(), "/")
	cmd := exec.Command(os.Args[0], "-test.run=^"+test+"$")
	cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%d %s", serveVar, gid, endpoint))
	cmd.ExtraFiles = sockets
	complaints := new(bytes.Buffer)
	cmd.Stderr = complaints
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	s := &server{eventLog: newEventLog(), process: cmd.Process, ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			s.add("%s", lines.Text())
		}
		_ = cmd.Wait() // safe to call now that all output has been read
		if complaints.Len() > 0 {
			s.add("complaint %s", complaints)
		}
	}()
	t.Cleanup(func() {
		_ = in.Close()
		s.resume()
		<-s.ended
		s.wantNone(t, "complaint")
	})
	return s
}

// kill kills the process. To its peers, this looks like a power failure.
func (s *server) kill() {
	_ = s.process.Kill()
	<-s.ended
}

// stop suspends the process with SIGSTOP, and waits until all its threads have stopped.
func (s *server) stop(t *testing.T) {
	t.Helper()
	if err := s.process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	var status syscall.WaitStatus
	_, err := syscall.Wait4(s.process.Pid, &status, syscall.WUNTRACED, nil)
	for err == syscall.EINTR {
		_, err = syscall.Wait4(s.process.Pid, &status, syscall.WUNTRACED, nil)
	}
	if err != nil || !status.Stopped() {
		t.Fatalf("osd.1 did not stop: %v, status %#x", err, status)
	}
}

func (s *server) resume() { _ = s.process.Signal(syscall.SIGCONT) }

// peer returns the peer to dial; run is the gid of its incarnation, or 0 for any incarnation.
func (s *server) peer(t *testing.T, run int) messenger.Peer {
	return messenger.Peer{Entity: named(t, "osd.1"), GID: wire.GID(run), Addrs: map[string]string{"data": s.endpoint}}
}
