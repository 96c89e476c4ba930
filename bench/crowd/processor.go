package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"zeph/internal/lab"
)

// The kinds of processes that are measured.
const (
	monitors = "monitors"
	osds     = "OSDs"
	clients  = "clients"
)

// usage maps each pid to the CPU time that the process has used. The times are 0 on systems without /proc.
type usage map[int]used

type used struct {
	kind string
	time time.Duration
}

func processorTimes(l *lab.Lab, c *crowd) usage {
	u := usage{}
	daemons, _ := l.List()
	for _, d := range daemons {
		kind := osds
		if d.Kind == lab.Mon {
			kind = monitors
		}
		u[d.Pid] = used{kind, processorTime(d.Pid)}
	}
	for _, p := range c.processes {
		u[p.cmd.Process.Pid] = used{clients, processorTime(p.cmd.Process.Pid)}
	}
	return u
}

// since returns the CPU time that the running processes of a kind have used since an earlier measurement.
func (u usage) since(before usage, kind string) (sum time.Duration) {
	for pid, now := range u {
		if now.kind == kind {
			sum += now.time - before[pid].time
		}
	}
	return sum
}

func processorTime(pid int) time.Duration {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, rest, _ := strings.Cut(string(text), ") ")
	fields := strings.Fields(rest)
	if len(fields) < 13 {
		return 0
	}
	const tick = time.Second / 100 // /proc reports CPU time in USER_HZ ticks, regardless of the kernel's own tick rate
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * tick
}
