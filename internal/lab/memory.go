package lab

import (
	"fmt"
	"os"
	"strings"
)

// Memory returns the peak memory use of the daemon's process, in bytes. It returns 0 if the daemon is not running or
// the OS does not report it.
func (d *Daemon) Memory() uint64 {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", d.Pid))
	if err != nil || d.hasExited() {
		return 0
	}
	_, line, _ := strings.Cut(string(text), "\nVmHWM:")
	var kib uint64
	_, _ = fmt.Sscan(line, &kib)
	return kib << 10
}
