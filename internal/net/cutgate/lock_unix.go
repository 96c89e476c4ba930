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

func hashOf(daemon string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(daemon))
	return h.Sum64()
}

// byteOf returns a lock on the byte of the directory that stands for a daemon.
func byteOf(daemon string, kind int16) *syscall.Flock_t {
	return &syscall.Flock_t{Type: kind, Start: int64(hashOf(daemon) & (1<<62 - 1)), Len: 1}
}

// incarnationsOf returns the first of the 2^32 bytes that stand for a daemon's incarnations. They lie above byteOf.
func incarnationsOf(daemon string) int64 { return int64(1<<62 | (hashOf(daemon)&(1<<29-1))<<32) }

// ownIncarnation identifies this process.
var ownIncarnation = incarnationAt(time.Now())

// presence is this process's hold on a Dir. A process loses its locks on a directory when it closes any descriptor of
// it, so it opens only one, and keeps it.
type presence struct {
	open    func() (*os.File, error)
	daemons sync.Map // has the names that it has acknowledged, because a process does not see its own locks
}

var presences sync.Map // maps a Dir to its *presence

// acknowledge shows, until this process exits, that a daemon obeys the faults in d. It writes nothing. It ignores
// errors, because the daemon must start anyway; Ungated then lists the daemon.
func (d Dir) acknowledge(daemon string) {
	entry, _ := presences.LoadOrStore(d, &presence{open: sync.OnceValues(func() (*os.File, error) { return os.Open(string(d)) })})
	p := entry.(*presence)
	f, err := p.open()
	if err != nil {
		return
	}
	p.daemons.Store(daemon, true)
	own := &syscall.Flock_t{Type: syscall.F_RDLCK, Start: incarnationsOf(daemon) + int64(ownIncarnation), Len: 1}
	_ = syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, own)
	_ = syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, byteOf(daemon, syscall.F_RDLCK))
}

// incarnationOf returns the incarnation of a daemon's process, or 0 if none is seen to run.
func (d Dir) incarnationOf(daemon string) uint32 {
	var f *os.File
	var err error
	if entry, isDaemon := presences.Load(d); isDaemon {
		p := entry.(*presence)
		if _, isOwn := p.daemons.Load(daemon); isOwn {
			return ownIncarnation
		}
		f, err = p.open()
	} else if f, err = os.Open(string(d)); err == nil {
		defer f.Close()
	}
	if err != nil {
		return 0
	}
	lock := &syscall.Flock_t{Type: syscall.F_WRLCK, Start: incarnationsOf(daemon), Len: 1 << 32}
	if syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, lock) != nil || lock.Type == syscall.F_UNLCK {
		return 0
	}
	return uint32(lock.Start)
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
