//go:build !windows

package placer

import (
	"context"
	"os/exec"

	"zeph/internal/run/userscript"
)

// shellCommand returns a command that runs a line in the system's shell.
func shellCommand(ctx context.Context, line string) *exec.Cmd {
	return exec.CommandContext(ctx, "sh", "-c", userscript.ShellLine(line))
}
