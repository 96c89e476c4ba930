//go:build unix

package fault

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"
)

// A writer holds the lock for a moment, unless it has been suspended.
const (
	lockTimeout  = 10 * time.Second
	lockInterval = 2 * time.Millisecond
)

func lockFile(name string) (unlock func(), err error) {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDONLY, 0o644)
	if err != nil {
		return nil, err
	}
	for end := time.Now().Add(lockTimeout); ; time.Sleep(lockInterval) {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return func() { f.Close() }, nil
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) || time.Now().After(end) {
			f.Close()
			return nil, fmt.Errorf("lock %s: %w", name, err)
		}
	}
}

// lockByte makes one byte the only one that this process has locked in the range of a sign.
func lockByte(f *os.File, first int64, stamp uint32) {
	_ = syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_UNLCK, Start: first, Len: signBytes})
	_ = syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_RDLCK, Start: first + int64(stamp), Len: 1})
}

// lockedByte returns the byte that another process has locked in the range of a sign, or 0.
func lockedByte(f *os.File, first int64) (stamp uint32, err error) {
	lock := &syscall.Flock_t{Type: syscall.F_WRLCK, Start: first, Len: signBytes}
	if err := syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, lock); err != nil || lock.Type == syscall.F_UNLCK {
		return 0, err
	}
	return uint32(lock.Start), nil
}
