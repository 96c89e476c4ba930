package zmq_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/net/messenger"
)

// fewDescriptorsVar names the environment variable that makes this test binary run as the daemon of
// TestHostileDescriptors.
const fewDescriptorsVar = "ZEPH_TEST_FEW_DESCRIPTORS"

// spareDescriptors is the number of additional descriptors that the daemon may open.
const spareDescriptors = 30

// When sessions exhaust a daemon's file descriptors, the daemon keeps serving those sessions, and accepts new
// connections once descriptors are free again. The daemon runs in its own process, because the limit applies per
// process.
func TestHostileDescriptors(t *testing.T) {
	if os.Getenv(fewDescriptorsVar) != "" {
		fewDescriptors(t)
		return
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	child.Env = append(os.Environ(), fewDescriptorsVar+"=1")
	child.Stderr = os.Stderr
	in, err := child.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	pipe, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer child.Process.Kill()
	out := bufio.NewScanner(pipe)

	endpoint := waitForLine(t, out, "listening ")
	exhausted := make(chan struct{})
	go func() {
		defer close(exhausted)
		for out.Scan() && out.Text() != "exhausted" {
		}
	}()
	crowd := openManySessions(t, endpoint, exhausted)
	waitForLine(t, out, "served")
	for _, raw := range crowd {
		raw.close()
	}
	fmt.Fprintln(in, "gone")
	waitForLine(t, out, "recovered")
	raw := dialRawAt(t, endpoint, "data").openSession()
	raw.wantEcho()
	raw.close()
	_ = in.Close()
	var rest []string
	for out.Scan() {
		rest = append(rest, out.Text())
	}
	if err := child.Wait(); err != nil {
		t.Errorf("%v\n%s", err, strings.Join(rest, "\n"))
	}
}

// openManySessions opens sessions until stop is closed. Some attempts may fail because the daemon has run out of file
// descriptors.
func openManySessions(t *testing.T, endpoint string, stop <-chan struct{}) (crowd []*rawClient) {
	for range 10 * spareDescriptors {
		select {
		case <-stop:
			return crowd
		default:
		}
		raw := dialRawAt(t, endpoint, "data")
		_ = raw.conn.SetDeadline(time.Now().Add(time.Second)) // the daemon might never accept the connection
		_ = raw.write(zmtpGreeting(), raw.ready(), raw.hello())
		// Skip the daemon's greeting and roughly the length of its READY command, which may include part of the
		// welcome.
		_, _ = raw.in.Discard(64 + len(raw.ready()))
		crowd = append(crowd, raw)
	}
	<-stop
	return crowd
}

// waitForLine reads lines until one starts with the given text, and returns the rest of that line.
func waitForLine(t *testing.T, out *bufio.Scanner, begin string) string {
	t.Helper()
	var sent []string
	for out.Scan() {
		if rest, ok := strings.CutPrefix(out.Text(), begin); ok {
			return rest
		}
		sent = append(sent, out.Text())
	}
	t.Fatalf("the daemon ended without %q:\n%s", begin, strings.Join(sent, "\n"))
	return ""
}

// fewDescriptors runs the daemon and its honest client.
func fewDescriptors(t *testing.T) {
	s := startTarget(t, messenger.Limits{Hello: 10 * maxWait})
	in := bufio.NewReader(os.Stdin)
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	limit.Cur = uint64(openDescriptors(t) - 1 + spareDescriptors) // the count includes one temporary descriptor
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	fmt.Println("listening " + s.m.Addrs()["data"])

	waitFor(t, "there are no descriptors left", func() bool { return freeDescriptors() < 2 })
	fmt.Println("exhausted")
	s.whileServing(func() {
		for range 200 {
			if err := s.client.call(1000); err != nil {
				t.Error(err)
			}
		}
	})
	waitFor(t, "there are still no descriptors", func() bool { return freeDescriptors() < 2 })
	fmt.Println("served")
	if _, err := in.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	s.waitForRawSessionsToEnd()
	waitFor(t, "there are descriptors again", func() bool { return freeDescriptors() > spareDescriptors/2 })
	s.whileServing(func() {
		if err := s.connect(2).call(1000); err != nil {
			t.Error("a client that came afterwards: ", err)
		}
	})
	fmt.Println("recovered")
	_, _ = io.Copy(io.Discard, in)
}

// freeDescriptors returns the number of file descriptors that this process could still open. It counts them by briefly
// opening all of them.
func freeDescriptors() (n int) {
	var files []*os.File
	for {
		f, err := os.Open("/")
		if err != nil {
			break
		}
		files = append(files, f)
	}
	for _, f := range files {
		_ = f.Close()
	}
	return len(files)
}
