package main

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"syscall"
)

// usage holds the resources that a process has used since its start.
type usage struct {
	CPU     int64 `json:"cpu"`     // microseconds, user and system
	Mallocs int64 `json:"mallocs"` // cumulative number of heap allocations
	Peak    int64 `json:"peak"`    // peak memory in KiB; 0 if unknown
}

func usageNow() usage {
	var ru syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &ru) // cannot fail with RUSAGE_SELF
	var ms runtime.MemStats
	runtime.ReadMemStats(&ms)
	return usage{ru.Utime.Nano()/1000 + ru.Stime.Nano()/1000, int64(ms.Mallocs), peak()}
}

// since returns the resources used since an earlier measurement. Peak is returned unchanged.
func (u usage) since(earlier usage) usage {
	u.CPU -= earlier.CPU
	u.Mallocs -= earlier.Mallocs
	return u
}

// peak returns the process's peak RSS in KiB, or 0 if the kernel does not report it.
func peak() int64 {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0
	}
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kib int64
	fmt.Sscan(rest, &kib)
	return kib
}
