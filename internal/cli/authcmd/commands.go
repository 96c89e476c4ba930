package authcmd

import (
	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
)

// Commands returns the commands for keys, logins and the audit log.
func Commands(a *app.App) []*cobra.Command {
	return []*cobra.Command{
		authCommand(a), whoamiCommand(a), loginCommand(a), logoutCommand(a), auditCommand(a),
	}
}
