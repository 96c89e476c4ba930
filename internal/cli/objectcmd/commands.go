package objectcmd

import (
	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
)

// Commands returns the commands for objects.
func Commands(a *app.App) []*cobra.Command {
	return []*cobra.Command{
		hintAtOrder(a, withForce(putCommand(a))), hintAtOrder(a, withSnap(getCommand(a))), hintAtOrder(a, withForce(appendCommand(a))), hintAtOrder(a, withForce(casCommand(a))),
		hintAtTransfer(withSnap(withForce(cpCommand(a)))), withSnap(catCommand(a)), withSnap(lsCommand(a)),
		withSnap(duCommand(a)), withSnap(statCommand(a)), withForce(rmCommand(a)), withSnap(withForce(syncCommand(a))), snapCommand(a),
		withForce(truncateCommand(a)), xattrCommand(a), omapCommand(a), gcCommand(a), benchCommand(a), traceCommand(a),
		watchCommand(a), notifyCommand(a), watchersCommand(a),
	}
}
