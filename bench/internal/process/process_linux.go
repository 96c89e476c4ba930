// Package process reports the resource usage of processes, and ties child processes to their parent's lifetime.
package process

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// EndWithParent makes the kernel kill a child when the thread that started it exits. It also puts the child in its own
// process group, so that Ctrl-C reaches only the parent, which can then stop the child cleanly.
var EndWithParent = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}

// Daemon is like EndWithParent, but gives the child its own session, as a lab does with its daemons. Linux may divide
// the CPUs between sessions (autogroups), so daemons that shared one would be at a disadvantage on a busy machine.
var Daemon = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}

// ProcessorTime returns the CPU time that all threads of a process have used.
func ProcessorTime(pid int) (time.Duration, error) {
	const schedulerClock = 2 // CPUCLOCK_SCHED: the scheduler's time, in nanoseconds
	var t unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|schedulerClock), &t); err != nil {
		return 0, fmt.Errorf("CPU time of process %d: %w", pid, err)
	}
	return time.Duration(t.Nano()), nil
}

// PeakMemory returns a process's peak RSS in bytes.
func PeakMemory(pid int) (int64, error) { return memory(pid, "VmHWM:") }

// ResetPeakMemory lowers a process's peak RSS to its current RSS.
func ResetPeakMemory(pid int) error {
	const resetPeak = "5" // see proc_pid_clear_refs(5)
	return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte(resetPeak), 0)
}

// OwnMemory returns a process's private resident memory in bytes, which the kernel cannot reclaim.
func OwnMemory(pid int) (int64, error) { return memory(pid, "RssAnon:") }

// MappedMemory returns the resident size of a process's file mappings in bytes, which the kernel can reclaim.
func MappedMemory(pid int) (int64, error) { return memory(pid, "RssFile:") }

func memory(pid int, field string) (int64, error) {
	kib, err := number(pid, "status", field)
	return kib << 10, err
}

// DiskReads returns how many bytes a process has read from storage devices, as opposed to the page cache.
func DiskReads(pid int) (int64, error) { return number(pid, "io", "read_bytes:") }

// DiskWrites returns how many bytes a process has caused to be written to storage devices.
func DiskWrites(pid int) (int64, error) { return number(pid, "io", "write_bytes:") }

// number returns a field of a file in a process's /proc directory.
func number(pid int, file, field string) (n int64, err error) {
	path := fmt.Sprintf("/proc/%d/%s", pid, file)
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(text), field)
	if _, err := fmt.Sscan(rest, &n); err != nil {
		return 0, fmt.Errorf("%s: %s %w", path, field, err)
	}
	return n, nil
}
