//go:build !windows

package labcmd

import (
	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
)

// Commands returns the commands for experiments with real processes.
func Commands(a *app.App) []*cobra.Command {
	return []*cobra.Command{
		labCommand(a), s3Command(a), chaosCommand(a), learnCommand(a), serveCommand(a),
	}
}
