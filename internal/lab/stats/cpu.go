package stats

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"time"
)

// CPUTime returns the user and system time of a process. It requires Linux.
func CPUTime(pid int) (time.Duration, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	// Fields 14 and 15 in proc(5) count ticks of 10 ms. They follow the command's name, which may contain spaces.
	var user, system time.Duration
	_, err = fmt.Sscan(strings.Join(strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))[11:13], " "), &user, &system)
	return (user + system) * 10 * time.Millisecond, err
}
