package cli

import (
	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
)

// Command returns the program's command, with all below it, for a program that writes their manual. It cannot be run.
func Command() *cobra.Command { return (&program{app: new(app.App)}).Root() }
