//go:build unix

package connlimit

import (
	"math"
	"syscall"
)

// maxFiles returns the process's limit on open files.
func maxFiles() uint64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxUint64
	}
	return uint64(limit.Cur)
}
