//go:build !linux

package running

import (
	"os/exec"
	"strconv"
	"strings"
)

// Process is what the OS reports about a process.
type Process struct {
	Began   string
	Stopped bool // stopped by a signal
	Exiting bool // always false: disks can be made to hang on Linux only
	Exited  bool // a zombie: it has exited but has not been reaped
}

// FindProcess looks up a process by pid.
func FindProcess(pid int) (Process, bool) {
	out, err := exec.Command("ps", "-o", "state=,lstart=", "-p", strconv.Itoa(pid)).Output()
	state, began, ok := strings.Cut(strings.TrimSpace(string(out)), " ")
	if err != nil || !ok {
		return Process{}, false
	}
	return Process{Began: strings.TrimSpace(began), Stopped: state[0] == 'T', Exited: state[0] == 'Z'}, true
}

// worksIn always returns true, because a process's working directory can be checked only on Linux.
func worksIn(int, string) bool { return true }
