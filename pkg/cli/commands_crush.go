package cli

import "github.com/spf13/cobra"

// crushCommands returns "zeph crush" and "zeph place".
func (a *app) crushCommands() []*cobra.Command {
	return []*cobra.Command{
		a.crushCommand(), a.placeCommand(),
	}
}
