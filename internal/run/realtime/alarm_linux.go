package realtime

import (
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// timerFile is a timerfd: see timerfd_create(2).
type timerFile struct {
	fd   uintptr
	file *os.File
	done chan struct{} // closed when watch has returned
}

// openTimerFile creates a timerfd that calls ring when it fires. It returns nil if timerfds are unavailable.
func openTimerFile(ring func()) *timerFile {
	fd, err := unix.TimerfdCreate(unix.CLOCK_BOOTTIME, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil
	}
	t := &timerFile{fd: uintptr(fd), file: os.NewFile(uintptr(fd), "timer"), done: make(chan struct{})}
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
		_, _, errno := unix.RawSyscall(unix.SYS_READ, fd, uintptr(unsafe.Pointer(&fired)), uintptr(len(fired)))
		return errno == 0
	}
	for file.Read(read) == nil {
		ring()
	}
}

// set arms the timer to fire after the given duration, which must not be 0.
func (t *timerFile) set(in time.Duration) {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(in))}
	_ = unix.TimerfdSettime(int(t.fd), 0, &spec, nil) // a raw system call, which does not wake the runtime's sysmon thread
}

func (t *timerFile) close() {
	_ = t.file.Close()
	<-t.done
}
