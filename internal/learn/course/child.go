//go:build !windows

package course

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"runtime/debug"
	"syscall"
	"time"

	"zeph/internal/web/play"
)

// The child's memory, in bytes. Together with the web UI, it fits into the 512 MiB of a Compose service.
const (
	runsMemory = 128 << 20 // above this, the least recently used runs are dropped
	softMemory = 224 << 20 // the garbage collector's target
	hardMemory = 448 << 20 // mapping more ends the process; about 60 MiB of that is never resident
)

// longestCall is how long one request may take. A simulation cannot be interrupted, so the child then exits.
const longestCall = 5 * time.Minute

// Serve is the child process. It serves the simulator's web UI until parent, its standard input, is closed. It applies
// its limits to the whole process, which must exit when it returns.
func Serve(ctx context.Context, at net.Listener, parent io.Reader) error {
	runtime.GOMAXPROCS(1)
	debug.SetMemoryLimit(softMemory)
	if runtime.GOOS == "linux" { // elsewhere, this limit does not cover the memory that Go maps
		if err := limitMemory(); err != nil {
			return fmt.Errorf("limit the simulator's memory: %w", err)
		}
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		_, _ = io.Copy(io.Discard, parent) // an error also means that the parent is gone
		stop()
	}()

	failed := make(chan error, 1)
	fail := func(err error) {
		select {
		case failed <- err:
		default: // the first error is enough
		}
	}
	simulator := play.NewServer()
	simulator.MaxMemory = runsMemory
	server := &http.Server{ReadHeaderTimeout: 10 * time.Second}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		limit := time.AfterFunc(longestCall, func() { fail(fmt.Errorf("a simulation did not pause for %v", longestCall)) })
		defer limit.Stop()
		simulator.ServeHTTP(w, r)
	})
	go func() { fail(server.Serve(at)) }()
	defer server.Close()
	select {
	case <-ctx.Done():
		return nil
	case err := <-failed:
		return err
	}
}

// limitMemory limits the writable memory of this process to hardMemory, unless its limit is lower already.
func limitMemory() error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_DATA, &limit); err != nil || limit.Cur <= hardMemory {
		return err
	}
	return syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: hardMemory, Max: hardMemory})
}
