//go:build !windows

package cli

import "github.com/spf13/cobra"

// labCommands returns the commands for experiments with real processes.
func (a *app) labCommands() []*cobra.Command {
	return []*cobra.Command{
		a.labCommand(), a.s3Command(), a.chaosCommand(), a.learnCommand(), a.serveCommand(),
	}
}
