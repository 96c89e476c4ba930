//go:build !linux

package proctime

import (
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// list returns the processes of some groups.
func list(isWanted func(group int) bool) (all []process, err error) {
	cmd := exec.Command("ps", "-A", "-S", "-o", "pid=", "-o", "ppid=", "-o", "pgid=", "-o", "rss=", "-o", "state=", "-o", "time=")
	out, err := cmd.Output()
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(out)) {
		p := process{Usage: Usage{Tasks: 1}}
		var state, cpu string
		if _, err := fmt.Sscan(line, &p.pid, &p.parent, &p.group, &p.Memory, &state, &cpu); err != nil {
			return nil, fmt.Errorf("ps printed %q: %w", line, err)
		}
		p.Memory <<= 10
		p.IsRunnable = strings.ContainsAny(state[:1], "RUD")
		if state[0] != 'Z' {
			p.Alive = 1
		}
		for part := range strings.SplitSeq(cpu, ":") {
			n, _ := strconv.ParseFloat(part, 64)
			p.CPU = 60*p.CPU + time.Duration(n*float64(time.Second))
		}
		if p.pid != cmd.Process.Pid && isWanted(p.group) {
			all = append(all, p)
		}
	}
	return all, nil
}

// withThreads returns the usage of a process. The state that ps prints already covers all threads.
func (p process) withThreads() Usage { return p.Usage }

// Waited would return how long a process has waited for a CPU, which only Linux reports.
func Waited(int) (time.Duration, error) { return 0, errors.ErrUnsupported }
