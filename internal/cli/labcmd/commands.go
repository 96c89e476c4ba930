//go:build !windows

package labcmd

import (
	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/view"
)

// Commands returns the commands for experiments with real processes. It also lets the other commands see into labs.
func Commands(a *app.App) []*cobra.Command {
	a.Observer = func(hasTrouble bool) ([]view.Daemon, []view.Fault) { return observe(a, hasTrouble) }
	return []*cobra.Command{labCommand(a), s3Command(a), chaosCommand(a)}
}
