package osddaemon

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"zeph/internal/disk/durable"
	"zeph/internal/run/daemon"
	"zeph/internal/run/salvage"
	"zeph/internal/run/terminal"
)

func exportCommand() *cobra.Command {
	c := new(daemon.Common)
	cmd := &cobra.Command{
		Use:   "export-maps [FILE]",
		Short: "Export the OSD's maps and settings, to recover lost monitors",
		Long: `Export the maps and settings that the OSD stores to a file or to stdout.

zeph-mon recover --from-osds uses these files to rebuild the monitors when all of them are lost or have an old
state. Run this command on each host, and copy the files to the new monitor's host. The OSD can keep running, unless
the cluster requires authentication. The file contains no objects.`,
		Example: "  zeph-osd export-maps --data /var/lib/zeph/osd.3 osd.3.maps",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := c.Complete(nil); err != nil {
				return daemon.Usage(err)
			}
			kept, err := salvage.Read(cmd.Context(), *c, c.Data)
			if err != nil {
				return fmt.Errorf("export maps: %w", err)
			}
			if len(args) == 0 {
				_, err := terminal.Output(cmd.OutOrStdout()).Write(kept.Encode())
				return err
			}
			if err := durable.WriteFile(args[0], kept.Encode(), 0o600); errors.Is(err, durable.ErrNoDirSync) {
				fmt.Fprintf(cmd.ErrOrStderr(), "warning: a power failure may remove %s, because %v\n", args[0], durable.ErrNoDirSync)
			} else if err != nil {
				return fmt.Errorf("export maps: %w", err)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%v: wrote the maps up to epoch %d to %s\n", kept.OSD, kept.Newest, args[0])
			return nil
		},
	}
	c.Flags(cmd.Flags())
	return cmd
}
