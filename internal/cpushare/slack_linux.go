package cpushare

import (
	"runtime"
	"syscall"
	"time"
)

// timerSlack is how long the kernel may delay the process's timers when GOMAXPROCS is 1. Go's timers are no more
// precise than this anyway.
const timerSlack = time.Millisecond

// RelaxTimers keeps the Go runtime's monitor thread from waking every few microseconds while the OSD waits for the
// disk, which otherwise causes half of the context switches of a small write. It does nothing if the process has
// several processors, because the scheduler then relies on short sleeps to steal work.
func RelaxTimers() {
	if runtime.GOMAXPROCS(0) == 1 {
		// The call fails in binaries that use cgo. The error is ignored because the only consequence is higher CPU
		// usage.
		_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(timerSlack), 0)
	}
}

// restoreTimers undoes RelaxTimers for the calling thread. Goroutines move between threads, so repeated calls soon
// reach every thread that steals work, but never the monitor thread. Changing all threads at once would stop the world
// until every disk request in flight has returned.
func restoreTimers() {
	const kernelDefault = 50 * time.Microsecond
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(kernelDefault), 0)
}
