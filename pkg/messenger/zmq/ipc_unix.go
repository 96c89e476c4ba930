//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package zmq

import (
	"os"
	"syscall"
	"time"
)

// restrictMode restricts a socket to its owner. It runs before the socket is bound. On Linux, the socket file has this
// mode from the start. On other systems, makePrivate sets the mode afterwards.
func restrictMode(_, _ string, sock syscall.RawConn) error {
	return sock.Control(func(fd uintptr) { _ = syscall.Fchmod(int(fd), 0o600) })
}

// lockWait is the timeout for locking a directory, and lockPause is the delay between attempts.
const (
	lockWait  = time.Second
	lockPause = 5 * time.Millisecond
)

// lockDir locks a directory against other processes that start to listen in it, and returns a function that unlocks it.
// The lock is only a precaution: if the directory cannot be locked within lockWait, it is used unlocked.
func lockDir(dir string) (unlock func()) {
	f, err := os.Open(dir)
	if err != nil {
		return func() {}
	}
	for end := time.Now().Add(lockWait); ; time.Sleep(lockPause) {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err != syscall.EWOULDBLOCK && err != syscall.EINTR || time.Now().After(end) {
			return func() { _ = f.Close() }
		}
	}
}
