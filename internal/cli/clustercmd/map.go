package clustercmd

import (
	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
)

func mapCommand(a *app.App) *cobra.Command {
	return cmdline.Group("map", "Show the osdmap's history: who changed what, and when",
		mapLogCommand(a),
		mapDiffCommand(a),
	)
}
