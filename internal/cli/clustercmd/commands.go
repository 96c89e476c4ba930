package clustercmd

import (
	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
)

// Commands returns the commands that inspect and administer a running cluster.
func Commands(a *app.App) []*cobra.Command {
	return []*cobra.Command{
		statusCommand(a), healthCommand(a), dfCommand(a), versionsCommand(a), featuresCommand(a), heartbeatCommand(a),
		withScrubs(a, osdCommand(a), "OSD", "the PGs whose primary is one of these OSDs; also accepts a bucket, or all", pgsOfPrimary),
		withScrubs(a, poolCommand(a), "POOL", "all PGs of these pools", pgsOfPool),
		hostCommand(a), pgCommand(a), monCommand(a), flagCommand(a), configCommand(a),
		logCommand(a), tapCommand(a), topCommand(a), mapCommand(a), relayCommand(a),
	}
}
