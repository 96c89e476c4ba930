package runninglab

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// psProgram has no fixed path on Linux, where only tests run it.
var psProgram = "ps"

// Process is what the OS reports about a process.
type Process struct {
	Began   string // boot id and start time
	Stopped bool   // stopped by a signal
	Exiting bool   // all threads have exited except one that is blocked on a hung disk
	Exited  bool   // a zombie: it has exited but has not been reaped
}

// FindProcess looks up a process in /proc/PID/stat, whose 22nd field is the start time in ticks since boot.
func FindProcess(pid int) (Process, bool) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return Process{}, false
	}
	f := statFields(stat)
	if len(f) < 20 {
		return Process{}, false
	}
	p := Process{Began: bootID() + "/" + f[19], Exiting: isExiting(pid, f[0])}
	if !p.Exiting {
		p.Stopped, p.Exited = isStopped(pid, f[0]), f[0] == "Z" || f[0] == "X"
	}
	return p, true
}

// identify implements IdentifyDaemon with the process's start time and working directory.
func identify(pid int, began, dir string) (Process, error) {
	p, ok := FindProcess(pid)
	isSame := ok && p.Began == began && (dir == "" || worksIn(pid, dir))
	if !isSame {
		return Process{}, os.ErrProcessDone
	}
	return p, nil
}

// worksIn reports whether a process's working directory is the given directory. It also returns true if that cannot be
// determined, because the directory was removed or the process belongs to another user.
func worksIn(pid int, dir string) bool {
	at, err := os.Stat(fmt.Sprintf("/proc/%d/cwd", pid))
	if err != nil {
		return true
	}
	is, err := os.Stat(dir)
	return err != nil || os.SameFile(at, is)
}

// isExiting reports whether a process has exited except for one thread, which strace is blocking to simulate a hung
// disk. Such a process still has its files open, so the daemon cannot be restarted yet.
//
// state is the main thread's state in /proc. A process is exiting in two cases: the main thread is a zombie (Z) and
// another thread remains, or the main thread is itself blocked by strace (t) and is the only one left. The second case
// is unambiguous, because a Go program that is not exiting always has several threads.
func isExiting(pid int, state string) bool {
	if state != "Z" && state != "t" {
		return false
	}
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid))
	return (state == "t") == (len(threads) == 1)
}

// statFields returns the fields of a stat file, starting with the third, which is the state.
func statFields(stat []byte) []string {
	i := bytes.LastIndexByte(stat, ')') // the last ')' ends the command name, which may itself contain parentheses
	if i < 0 {
		return nil
	}
	return strings.Fields(string(stat[i+1:]))
}

// isStopped reports whether a process was stopped by a signal, given the state of its main thread. State "t" (stopped
// under strace) is ambiguous, because a simulated disk hang also stops individual threads. In that case the process
// counts as stopped only if all its threads are.
func isStopped(pid int, state string) bool {
	if state != "t" {
		return state == "T"
	}
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	for _, path := range threads {
		stat, _ := os.ReadFile(path)
		if f := statFields(stat); len(f) > 0 && f[0] != "t" && f[0] != "T" {
			return false
		}
	}
	return true
}

// bootID returns an identifier for the current boot.
func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if len(id) > 8 {
		id = id[:8]
	}
	return string(id)
}
