//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package zmq

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"zeph/internal/net/messenger"
)

// Listen waits while another process holds the lock on the socket's directory. The wait is bounded, because any user
// who can read a directory can lock it.
func TestLockedDirectory(t *testing.T) {
	t.Parallel()
	path := socketPath(t)
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	listen(t, Settings{}, "ipc://"+path, messenger.Router)
	if waited := time.Since(began); waited < lockWait {
		t.Errorf("waited %v for the lock, not %v", waited, lockWait)
	}
}
