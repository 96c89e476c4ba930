package world

import (
	"syscall"
	"time"
	"unsafe"
)

const clockBoottime = 7 // CLOCK_BOOTTIME

var boot = bootTime{mono: sinceStart, ask: func() (time.Duration, bool) {
	var ts syscall.Timespec
	_, _, e := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&ts)), 0)
	return time.Duration(ts.Nano()), e == 0 // kernels before 2.6.39 do not have this clock
}}

// sinceBoot returns the time since the machine booted, including time spent suspended.
func sinceBoot() time.Duration {
	now := time.Now()
	return boot.read(time.Duration(now.UnixNano()), now.Sub(started))
}
