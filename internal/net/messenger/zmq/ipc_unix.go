//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package zmq

import (
	"os"
	"syscall"
	"time"
)

// restrictMode restricts a socket to its owner. It runs before the socket is bound, so on Linux the socket file is
// created with mode 0600. On other systems, makePrivate sets the mode afterwards.
func restrictMode(_, _ string, sock syscall.RawConn) error {
	return sock.Control(func(fd uintptr) { _ = syscall.Fchmod(int(fd), 0o600) })
}

// lockWait is the timeout for locking a directory, and lockPause is the delay between attempts.
const (
	lockWait  = time.Second
	lockPause = 5 * time.Millisecond
)

// lockDir locks a directory to exclude other processes that are creating sockets in it, and returns a function that
// unlocks it. Locking is best effort: if the lock cannot be acquired within lockWait, the caller proceeds without it.
func lockDir(dir string) (unlock func()) {
	f, err := os.Open(dir)
	if err != nil {
		return func() {}
	}
	for end := time.Now().Add(lockWait); ; time.Sleep(lockPause) {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if (err != syscall.EWOULDBLOCK && err != syscall.EINTR) || time.Now().After(end) {
			return func() { _ = f.Close() }
		}
	}
}
