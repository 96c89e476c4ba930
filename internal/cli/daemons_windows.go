package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
)

// daemons is empty because the daemons do not run on Windows.
var daemons map[string]func() int

// daemonCommands returns stubs in place of the commands that start daemons or inspect their directories.
func daemonCommands(*app.App) []*cobra.Command {
	return []*cobra.Command{missing("lab"), missing("s3"), missing("chaos"), missing("learn"), missing("serve")}
}

// missing returns a hidden stub command that explains why the real one is unavailable.
func missing(name string) *cobra.Command {
	return &cobra.Command{Use: name, Hidden: true, DisableFlagParsing: true, RunE: func(*cobra.Command, []string) error {
		return cmdline.WithAdvice(errors.New("zeph "+name+" needs daemons, which do not run on Windows"), "use it on Linux, on macOS or in WSL; on Windows, select a cluster with --cluster FILE")
	}}
}

const faultsGrace = 0

func hasChaosToUndo() bool { return false }
