package crushcmd

import (
	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
)

// Commands returns "zeph crush" and "zeph place".
func Commands(a *app.App) []*cobra.Command {
	return []*cobra.Command{
		crushCommand(a), placeCommand(a),
	}
}
