package zmq

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"zeph/internal/net/messenger"
)

// descriptors returns the number of file descriptors that this process has open.
func descriptors(t *testing.T) int {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skip("no /proc: ", err)
	}
	return len(entries)
}

// Handshakes leave no goroutine or descriptor behind, whether or not they succeed.
func TestNothingIsLeft(t *testing.T) {
	var attempts [][]byte
	for _, bad := range badGreetings {
		attempts = append(attempts, bad.sent)
	}
	for _, bad := range badReadys {
		attempts = append(attempts, slices.Concat(greeting(), bad.sent))
	}
	for _, good := range goodReadys {
		attempts = append(attempts, slices.Concat(greeting(), good))
	}
	goroutines, open := runtime.NumGoroutine(), descriptors(t)
	t.Run("attempts", func(t *testing.T) {
		for _, sent := range attempts {
			nc, router := dialRaw(t)
			write(t, nc, sent)
			_ = router.Handshake(soon())
		}
		for _, sent := range stages() {
			nc, router := dialRaw(t)
			write(t, nc, sent)
			_ = router.Handshake(time.Now().Add(time.Millisecond))
		}
	}) // the end of the subtest closes all connections
	eventually(t, "goroutines end", func() bool { return runtime.NumGoroutine() <= goroutines })
	eventually(t, "descriptors are closed", func() bool { return descriptors(t) <= open })
}

// Accept returns an error while the process is out of file descriptors, and works again once descriptors are freed.
func TestDescriptorsExhausted(t *testing.T) {
	l := listen(t, Settings{}, "tcp://127.0.0.1:0", messenger.Router)
	dealer := dial(t, Settings{}, l.Endpoint(), messenger.Dealer)

	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	next, err := os.Open("/")
	if err != nil {
		t.Fatal(err)
	}
	lower := syscall.Rlimit{Cur: uint64(next.Fd()), Max: limit.Max}
	if err := next.Close(); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &lower); err != nil {
		t.Skip("cannot lower the limit: ", err)
	}
	_, err = l.Accept()
	if again := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); again != nil {
		t.Fatal(again)
	}
	if !errors.Is(err, syscall.EMFILE) {
		t.Errorf("got %v, want %v", err, syscall.EMFILE)
	}
	handshakes(t, dealer, accept(t, l))
}
