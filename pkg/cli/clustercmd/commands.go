package clustercmd

import (
	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
)

// Commands returns the commands that inspect and administer a running cluster.
func Commands(a *app.App) []*cobra.Command {
	return []*cobra.Command{
		statusCommand(a), healthCommand(a), dfCommand(a), versionsCommand(a), featuresCommand(a), heartbeatCommand(a),
		osdCommand(a), hostCommand(a), poolCommand(a), pgCommand(a), monCommand(a), flagCommand(a), configCommand(a),
		logCommand(a), tapCommand(a), mapCommand(a),
	}
}
