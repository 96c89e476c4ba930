//go:build !windows

package labcmd

import (
	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/view"
)

// Commands returns the commands for experiments with real processes. It also lets the other commands see into labs.
func Commands(a *app.App) []*cobra.Command {
	a.LabDaemons = func() []view.Daemon { return labDaemons(a) }
	return []*cobra.Command{
		labCommand(a), s3Command(a), chaosCommand(a), learnCommand(a), serveCommand(a),
	}
}
