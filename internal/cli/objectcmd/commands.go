package objectcmd

import (
	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
)

// Commands returns the commands for objects.
func Commands(a *app.App) []*cobra.Command {
	return []*cobra.Command{
		hintAtOrder(a, putCommand(a)), hintAtOrder(a, withSnap(getCommand(a))), hintAtOrder(a, appendCommand(a)), hintAtOrder(a, casCommand(a)),
		hintAtTransfer(withSnap(cpCommand(a))), withSnap(catCommand(a)), withSnap(lsCommand(a)),
		withSnap(duCommand(a)), withSnap(statCommand(a)), rmCommand(a), withSnap(syncCommand(a)), snapCommand(a),
		truncateCommand(a), xattrCommand(a), omapCommand(a), gcCommand(a), benchCommand(a), traceCommand(a),
		watchCommand(a), notifyCommand(a), watchersCommand(a),
	}
}
