package objectcmd

import (
	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
)

// Commands returns the commands for objects.
func Commands(a *app.App) []*cobra.Command {
	return []*cobra.Command{
		putCommand(a), getCommand(a), catCommand(a), lsCommand(a), duCommand(a), statCommand(a), rmCommand(a), cpCommand(a),
		appendCommand(a), truncateCommand(a), casCommand(a), xattrCommand(a), omapCommand(a), gcCommand(a), benchCommand(a), traceCommand(a),
	}
}
