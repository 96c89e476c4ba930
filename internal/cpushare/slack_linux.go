package cpushare

import (
	"runtime"
	"syscall"
	"time"
)

// timerSlack is how long the kernel may delay the process's timers when GOMAXPROCS is 1. Go's timers are no more
// precise than this anyway.
const timerSlack = time.Millisecond

// TuneTimers adapts the process's timer slack to GOMAXPROCS. With one processor, it keeps the Go runtime's monitor
// thread from waking every few microseconds while the process waits for the disk, which otherwise causes half of the
// context switches of a small write. With several, the scheduler relies on short sleeps to steal work.
func TuneTimers() {
	slack := 50 * time.Microsecond // the kernel's default
	if runtime.GOMAXPROCS(0) == 1 {
		slack = timerSlack
	}
	// The call fails in binaries that use cgo. The error is ignored because the only consequence is higher CPU usage.
	_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(slack), 0)
}
