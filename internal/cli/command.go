package cli

import (
	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
)

// Command returns the whole command tree for generating documentation. The returned commands must not be executed.
func Command() *cobra.Command { return (&program{app: new(app.App)}).Root() }
