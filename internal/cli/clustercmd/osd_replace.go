package clustercmd

import (
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
)

func osdReplaceCommand(a *app.App) *cobra.Command {
	var yes, force bool
	cmd := cmdline.Verb("replace OSD... --yes", "Give up the disks of stopped OSDs, so that they can start on empty ones", cmdline.AtLeastOneArg("OSD"), func(cmd *cobra.Command, args []string) error {
		ids, err := a.OSDNumbers(cmd, args...)
		if err != nil {
			return err
		}
		if err := cmdline.RequireYes(cmd, yes, "the cluster would permanently give up the disk and the key of osd.%s", strings.Join(ids, ", osd.")); err != nil {
			return err
		}
		return ReplaceOSDs(a, cmd, ids, force)
	})
	cmd.Long = cmd.Short + `.

Each OSD keeps its id, CRUSH location and weight, and its replicas are rebuilt on the new disk. The
command is rejected while an object may exist only on the old disk, so it does not lose data.`
	cmd.ValidArgsFunction = a.CompleteOSDs
	cmd.Flags().BoolVar(&force, "force", false, "proceed even if that loses data")
	return cmdline.AddYes(cmd, &yes)
}

// ReplaceOSDs tells the monitors that the OSDs with the given ids will restart with empty disks.
func ReplaceOSDs(a *app.App, cmd *cobra.Command, ids []string, force bool) error {
	args := app.Arguments{"ids": strings.Join(ids, ","), "yes": "true", "force": app.BoolArg(force)}
	return a.RunChange(cmd, "osd replace", args)
}
