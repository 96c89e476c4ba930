package placer

import (
	"context"
	"os/exec"
	"syscall"
)

// shellCommand returns a command that runs a line in the system's shell. It passes the line as it is, because cmd.exe
// does not understand how Go escapes the quotes in an argument.
func shellCommand(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "cmd")
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd /S /C "` + line + `"`}
	return cmd
}
