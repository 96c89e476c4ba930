package zmq_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

// foreignPeer is a Zeph daemon or client that does not use package messenger. testdata/zephpeer.py describes
// its commands, and the lines of its eventLog.
type foreignPeer struct {
	*eventLog
	command func(line string) error
	kill    func() // stops the peer as if its process had been killed
}

func (f *foreignPeer) do(t testing.TB, format string, args ...any) {
	t.Helper()
	if err := f.command(fmt.Sprintf(format, args...)); err != nil {
		t.Fatalf("%s: %v", fmt.Sprintf(format, args...), err)
	}
}

// settings map the names of endpoints to addresses. They may also hold options.
type settings map[string]string

// starter starts a foreign peer. The role is bind for a daemon, or connect for a client.
type starter func(t testing.TB, role, name string, gid int, s settings) *foreignPeer

// implementations are the implementations of ZeroMQ that the tests use.
var implementations = map[string]starter{
	"zmq4":   startZMQ4,
	"libzmq": startLibzmq,
}

// eachImplementation runs a test with each implementation.
func eachImplementation(t *testing.T, test func(t *testing.T, start starter)) {
	for _, name := range slices.Sorted(maps.Keys(implementations)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, implementations[name])
		})
	}
}

// startLibzmq starts a foreign peer on libzmq, in a process of its own.
func startLibzmq(t testing.TB, role, name string, gid int, s settings) *foreignPeer {
	t.Helper()
	args := []string{"-B", "testdata/zephpeer.py", role, name, fmt.Sprint(gid)}
	for _, key := range slices.Sorted(maps.Keys(s)) {
		args = append(args, key+"="+s[key])
	}
	complaints := new(bytes.Buffer)
	cmd := exec.Command(testenv.Python(t, "zmq", "python3-zmq"), args...)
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
	f := &foreignPeer{eventLog: newEventLog()}
	f.command = func(line string) error {
		_, err := fmt.Fprintln(in, line)
		return err
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			f.add("%s", lines.Text())
		}
		_ = cmd.Wait() // safe to call now that all output has been read
		if complaints.Len() > 0 {
			f.add("complaint %s", complaints)
		}
	}()
	f.kill = func() {
		_ = cmd.Process.Kill()
		<-ended
	}
	t.Cleanup(func() {
		f.finish(in, ended)
		f.wantNone(t, "complaint")
	})
	return f
}

// finish closes the process's standard input and waits for the process to exit.
func (f *foreignPeer) finish(in io.Closer, ended <-chan struct{}) {
	_ = in.Close()
	<-ended
}

// bound waits until the peer listens, and returns its endpoints.
func (f *foreignPeer) bound(t testing.TB, names ...string) map[string]string {
	t.Helper()
	addrs := make(map[string]string)
	for range names {
		name, endpoint, _ := strings.Cut(f.waitFor(t, "bound "), " ")
		addrs[name] = endpoint
	}
	return addrs
}
