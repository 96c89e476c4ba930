//go:build !linux && !windows

package lineproc

import (
	"os/exec"
	"syscall"
)

func setGroup(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return nil
}

func killGroup(leader int) { _ = syscall.Kill(-leader, syscall.SIGKILL) } // fails if the whole group has exited

// Track does nothing here: only Linux can find descendants that have left the process group.
func Track(*exec.Cmd) (killAll func()) { return func() {} }
