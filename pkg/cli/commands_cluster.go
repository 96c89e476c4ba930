package cli

import "github.com/spf13/cobra"

// clusterCommands returns the commands that show and change a running cluster.
func (a *app) clusterCommands() []*cobra.Command {
	return []*cobra.Command{
		a.statusCommand(), a.healthCommand(), a.dfCommand(), a.versionsCommand(), a.heartbeatCommand(),
		a.osdCommand(), a.poolCommand(), a.pgCommand(), a.monCommand(), a.flagCommand(), a.configCommand(),
		a.logCommand(), a.tapCommand(), a.mapCommand(),
	}
}
