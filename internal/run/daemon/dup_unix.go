//go:build unix

package daemon

import "syscall"

// dup duplicates a file descriptor. Child processes do not inherit the duplicate.
func dup(fd int) (int, error) {
	spare, err := syscall.Dup(fd)
	if err == nil {
		syscall.CloseOnExec(spare)
	}
	return spare, err
}
