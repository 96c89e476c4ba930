package zmq

import (
	"bufio"
	"bytes"
	"io"
	"os/exec"
	"strings"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/internal/test/testenv"
)

// libzmqReceives maps each libzmq socket type to the text that the socket must receive and print during the test
// exchange.
var libzmqReceives = map[string]string{
	"ROUTER": "ping", "DEALER": "pong", "SUB": "news", "XSUB": "news", "PULL": "news",
}

// Every socket type works with libzmq over TCP, whichever side dials. DEALER and ROUTER are tested over Unix
// sockets, too.
func TestLibzmq(t *testing.T) {
	python := pythonWithZMQ(t)
	for _, scheme := range []string{"tcp", "ipc"} {
		for _, tt := range foreignTypes {
			if scheme == "ipc" && tt.ours > messenger.Router {
				continue
			}
			t.Run(scheme+"/we dial "+tt.theirs, func(t *testing.T) {
				endpoint := "tcp://127.0.0.1:*"
				if scheme == "ipc" {
					endpoint = "ipc://" + socketPath(t)
				}
				peer := startPeer(t, python, tt.theirs, "bind", endpoint)
				runDialogue(t, dial(t, Settings{}, peer.line(t), tt.ours), tt.ours)
				peer.finish(t, libzmqReceives[tt.theirs])
			})
			t.Run(scheme+"/we listen to "+tt.theirs, func(t *testing.T) {
				endpoint := "tcp://127.0.0.1:0"
				if scheme == "ipc" {
					endpoint = "ipc://"
				}
				l := listen(t, Settings{}, endpoint, tt.ours)
				peer := startPeer(t, python, tt.theirs, "connect", l.Endpoint())
				runDialogue(t, accept(t, l), tt.ours)
				peer.finish(t, libzmqReceives[tt.theirs])
			})
		}
	}
}

// ZMTP allows REQ to talk to ROUTER, but our ROUTER rejects it.
func TestLibzmqREQIsRefused(t *testing.T) {
	l := listen(t, Settings{}, "tcp://127.0.0.1:0", messenger.Router)
	peer := startPeer(t, pythonWithZMQ(t), "REQ", "connect", l.Endpoint())
	wantRefused(t, accept(t, l), `socket type "REQ" does not match ROUTER`)
	peer.finish(t, "")
}

// pythonWithZMQ returns a Python interpreter that has the libzmq binding.
func pythonWithZMQ(t testing.TB) string {
	t.Helper()
	return testenv.Python(t, "zmq", "python3-zmq")
}

// peer is a libzmq socket in a process of its own.
type peer struct {
	cmd    *exec.Cmd
	in     io.Closer
	out    *bufio.Scanner
	errors *bytes.Buffer
}

func startPeer(t *testing.T, python, kind, role, endpoint string) *peer {
	t.Helper()
	cmd := exec.Command(python, "testdata/peer.py", kind, role, endpoint)
	p := &peer{cmd: cmd, errors: new(bytes.Buffer)}
	cmd.Stderr = p.errors
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	p.in, p.out = in, bufio.NewScanner(out)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if cmd.ProcessState == nil {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
	})
	return p
}

// line returns the next line that the peer prints.
func (p *peer) line(t *testing.T) string {
	t.Helper()
	if !p.out.Scan() {
		_ = p.cmd.Wait()
		t.Fatalf("the peer has ended: %v\n%s", p.out.Err(), p.errors)
	}
	return p.out.Text()
}

// finish checks what the peer has received, and waits until it has exited.
func (p *peer) finish(t *testing.T, want string) {
	t.Helper()
	if want != "" {
		if got := p.line(t); got != want {
			t.Errorf("the peer received %q, want %q", got, want)
		}
	}
	_ = p.in.Close()
	if err := p.cmd.Wait(); err != nil {
		t.Errorf("the peer: %v\n%s", err, strings.TrimSpace(p.errors.String()))
	}
}
