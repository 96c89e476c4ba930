package lineproc

import (
	"os"
	"sync"
	"syscall"
)

// debugPipe collects a program's standard error. A file would be simpler, but a flood between two events would fill the
// disk, and "echo >/dev/stderr" would truncate it.
type debugPipe struct {
	file *os.File
	raw  syscall.RawConn

	mu     sync.Mutex // held while reading too, so that take cannot miss bytes that have just left the pipe
	unread []byte
	chunk  [4096]byte
}

// newDebugPipe also returns the program's end of the pipe. The caller must close that, and the pipe's file.
func newDebugPipe() (d *debugPipe, stderr *os.File, err error) {
	d = new(debugPipe)
	if d.file, stderr, err = os.Pipe(); err != nil {
		return nil, nil, err
	}
	d.raw, _ = d.file.SyscallConn() // fails only for a nil file
	return d, stderr, nil
}

// follow keeps the pipe empty, so that the program does not block. It returns after a flood, or once either end is closed.
func (d *debugPipe) follow() { _ = d.raw.Read(d.drain) }

// drain reads what the pipe holds, without waiting. It reports whether there is no point in reading again.
func (d *debugPipe) drain(fd uintptr) (isOver bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for len(d.unread) <= MaxDebug {
		n, err := readNow(fd, d.chunk[:])
		if n <= 0 {
			return err != syscall.EAGAIN
		}
		d.unread = append(d.unread, d.chunk[:n]...)
	}
	return true
}

func (d *debugPipe) isFlooded() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.unread) > MaxDebug
}

// take returns all that the program has written since the last call. After a flood, it returns only the start.
func (d *debugPipe) take() (text []byte, err error) {
	_ = d.raw.Control(func(fd uintptr) { d.drain(fd) }) // fails only if the file is closed
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.unread) > MaxDebug {
		return d.unread[:200], ErrFlood
	}
	text, d.unread = d.unread, nil
	return text, nil
}
