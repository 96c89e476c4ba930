package world

import (
	"os"
	"syscall"
	"time"
	"unsafe"
)

// timerFile is a timerfd: see timerfd_create(2).
type timerFile struct {
	fd   uintptr
	file *os.File
	done chan struct{} // closed when watch has returned
}

// openTimerFile creates a timerfd that calls ring when it fires. It returns nil if timerfds are unavailable.
func openTimerFile(ring func()) *timerFile {
	fd, _, errno := syscall.Syscall(syscall.SYS_TIMERFD_CREATE, clockBoottime, syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if errno != 0 {
		return nil
	}
	t := &timerFile{fd: fd, file: os.NewFile(fd, "timer"), done: make(chan struct{})}
	sock, err := t.file.SyscallConn()
	if err == nil {
		err = t.file.SetReadDeadline(time.Time{}) // fails if the runtime cannot poll this file
	}
	if err != nil {
		_ = t.file.Close()
		return nil
	}
	go t.watch(sock, ring)
	return t
}

// watch calls ring whenever the file becomes readable, until the file is closed.
func (t *timerFile) watch(file syscall.RawConn, ring func()) {
	defer close(t.done)
	var fired [8]byte // number of expirations since the timer was last set or read
	read := func(fd uintptr) (done bool) {
		_, _, errno := syscall.RawSyscall(syscall.SYS_READ, fd, uintptr(unsafe.Pointer(&fired)), uintptr(len(fired)))
		return errno == 0
	}
	for file.Read(read) == nil {
		ring()
	}
}

// set arms the timer to fire after the given duration, which must not be 0.
func (t *timerFile) set(in time.Duration) {
	spec := [2]syscall.Timespec{1: syscall.NsecToTimespec(int64(in))} // interval and initial expiration
	// Use RawSyscall, because an ordinary system call would wake the Go runtime's sysmon thread.
	_, _, _ = syscall.RawSyscall6(syscall.SYS_TIMERFD_SETTIME, t.fd, 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
}

func (t *timerFile) close() {
	_ = t.file.Close()
	<-t.done
}
