//go:build unix

package cutgate

import (
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"sync"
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

// byteOf returns a lock on the byte of the directory that stands for a daemon.
func byteOf(daemon string, kind int16) *syscall.Flock_t {
	h := fnv.New64a()
	h.Write([]byte(daemon))
	return &syscall.Flock_t{Type: kind, Start: int64(h.Sum64() & (1<<62 - 1)), Len: 1}
}

// acknowledged maps each Dir to a function that opens it once. A process loses its locks on a directory when
// it closes any descriptor of it, so it opens only one, and keeps it.
var acknowledged sync.Map

// acknowledge shows, until this process exits, that a daemon obeys the faults in d. It writes nothing. It ignores
// errors, because the daemon must start anyway; Ungated then lists the daemon.
func (d Dir) acknowledge(daemon string) {
	open, _ := acknowledged.LoadOrStore(d, sync.OnceValues(func() (*os.File, error) { return os.Open(string(d)) }))
	if f, err := open.(func() (*os.File, error))(); err == nil {
		_ = syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, byteOf(daemon, syscall.F_RDLCK))
	}
}

// Ungated returns the given daemons for which no other process obeys the faults in d.
func (d Dir) Ungated(daemons []string) (ungated []string, err error) {
	f, err := os.Open(string(d))
	if errors.Is(err, os.ErrNotExist) {
		return daemons, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	for _, name := range daemons {
		lock := byteOf(name, syscall.F_WRLCK)
		if err := syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, lock); err != nil {
			return nil, fmt.Errorf("read the locks of %s: %w", d, err)
		}
		if lock.Type == syscall.F_UNLCK {
			ungated = append(ungated, name)
		}
	}
	return ungated, nil
}
