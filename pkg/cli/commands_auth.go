package cli

import "github.com/spf13/cobra"

// authCommands returns the commands for keys, logins and the audit log.
func (a *app) authCommands() []*cobra.Command {
	return []*cobra.Command{
		a.authCommand(), a.whoamiCommand(), a.loginCommand(), a.logoutCommand(), a.auditCommand(),
	}
}
