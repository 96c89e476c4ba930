package realtime

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

var boot = bootTime{mono: sinceStart, ask: func() (time.Duration, bool) {
	var ts unix.Timespec
	// unix.ClockGettime would wake the Go runtime's sysmon thread.
	_, _, e := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&ts)), 0)
	return time.Duration(ts.Nano()), e == 0 // kernels before 2.6.39 do not have this clock
}}

// sinceBoot returns the time since the machine booted, including time spent suspended.
func sinceBoot() time.Duration {
	now := time.Now()
	return boot.read(time.Duration(now.UnixNano()), now.Sub(started))
}
