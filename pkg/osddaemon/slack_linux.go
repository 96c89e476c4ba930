package osddaemon

import (
	"runtime"
	"syscall"
	"time"
)

// timerSlack is how long the kernel may delay the process's timers when GOMAXPROCS is 1. Go's timers are no more
// precise than this anyway.
const timerSlack = time.Millisecond

// relaxTimers keeps the Go runtime's monitor thread from waking every few microseconds while the OSD waits for the
// disk, which otherwise causes half of the context switches of a small write. It does nothing if the process has
// several processors, because the scheduler then relies on short sleeps to steal work.
func relaxTimers() {
	if runtime.GOMAXPROCS(0) == 1 {
		// The call fails in binaries that use cgo. The error is ignored because the only consequence is higher CPU
		// usage.
		_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(timerSlack), 0)
	}
}
