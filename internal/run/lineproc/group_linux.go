package lineproc

import (
	"bytes"
	"crypto/rand"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"
)

func setGroup(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	return nil
}

func killGroup(leader int) { _ = syscall.Kill(-leader, syscall.SIGKILL) } // fails if the whole group has exited

// Track puts a random mark into a command's environment. The function that it returns kills the processes that have
// inherited the mark, which catches descendants that have left the process group, as a daemon does.
func Track(cmd *exec.Cmd) (killAll func()) {
	mark := "ZEPH_PROCESS_MARK=" + rand.Text()
	cmd.Env = append(cmd.Environ(), mark)
	return func() {
		const rounds = 500 // a process may fork between the listing and its death
		since := statField("self", startTime)
		for range rounds {
			if !killMarked([]byte(mark+"\x00"), since) {
				return
			}
			time.Sleep(time.Millisecond)
		}
	}
}

// killMarked kills the marked processes among those that started at or after a time. It reports whether some may be left.
func killMarked(mark []byte, since uint64) (again bool) {
	entries, _ := os.ReadDir("/proc") // without it, only the group is killed
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || statField(e.Name(), startTime) < since {
			continue
		}
		process, err := os.FindProcess(pid) // a handle, so that a process that reuses the pid cannot be hit
		if err != nil {
			continue
		}
		switch environment, err := os.ReadFile("/proc/" + e.Name() + "/environ"); {
		case bytes.Contains(environment, mark):
			again = process.Kill() == nil || again
		case err == nil && len(environment) == 0:
			again = again || mayHaveEnvironment(e.Name())
		}
		_ = process.Release()
	}
	return again
}

// mayHaveEnvironment reports whether a process whose environment read as empty was only in the middle of an exec.
func mayHaveEnvironment(pid string) bool {
	end := statField(pid, environmentEnd)
	return statField(pid, virtualSize) > 0 && (end == 0 || end > statField(pid, environmentStart))
}

// The numbers of fields in /proc/PID/stat.
const (
	startTime        = 22 // in clock ticks since boot
	virtualSize      = 23 // 0 for a zombie or a kernel thread
	environmentStart = 50
	environmentEnd   = 51
)

// statField returns a numeric field of a process's status, or 0 if it is unknown.
func statField(pid string, number int) uint64 {
	const first = 3 // after the command's name, which may contain spaces
	stat, _ := os.ReadFile("/proc/" + pid + "/stat")
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if number-first >= len(fields) {
		return 0
	}
	n, _ := strconv.ParseUint(string(fields[number-first]), 10, 64)
	return n
}
