//go:build !windows

package cli

import (
	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/labcmd"
	"zeph/internal/cli/learncmd"
	"zeph/internal/cli/servecmd"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos"
	"zeph/internal/run/mondaemon"
	"zeph/internal/run/osddaemon"
)

// daemons maps daemon names to entry points. When invoked under one of these names, the binary runs that daemon.
var daemons = map[string]func() int{"zeph-mon": mondaemon.Main, "zeph-osd": osddaemon.Main}

// daemonCommands returns the commands that start daemons or inspect their directories.
func daemonCommands(a *app.App) []*cobra.Command {
	return append(labcmd.Commands(a), learncmd.Command(a), servecmd.Command(a))
}

func init() { lab.HasDaemons = true }

// faultsGrace is how long an interrupted command may take to undo the faults that it has injected.
const faultsGrace = chaos.EndTime

func hasChaosToUndo() bool { return chaos.HasChangesToUndo() }
