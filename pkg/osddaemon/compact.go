package osddaemon

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"zeph/pkg/daemon"
	"zeph/pkg/store/disk"
	"zeph/pkg/units"
)

func compactCommand() *cobra.Command {
	f := new(folder)
	cmd := &cobra.Command{
		Use:   "compact",
		Short: "Give the unused space of the store back to the file system",
		Long: `Give the unused space of a stopped OSD's store back to the file system.

The command starts the store for a moment, which converts a folder of the first release, as the OSD would do. Then
it copies kv.db without its free pages, and shortens the other files. It needs space for the copy, and refuses to
begin without it. It may be interrupted at any moment, and repeated.`,
		Example: "  zeph-osd store compact --data /var/lib/zeph/osd.3",
		Args:    daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.check(); err != nil {
				return err
			}
			var c disk.Compacted
			line := newProgress(cmd.ErrOrStderr())
			err := untilInterrupted(cmd.Context(), func() (err error) {
				c, err = disk.Compact(cmd.Context(), f.Data, func(step string, done, all uint64) {
					if all == 0 {
						line.show("%s", step)
					} else {
						line.show("%s: %d %%", step, 100*done/all)
					}
				})
				return err
			})
			line.end()
			if errors.Is(err, context.Canceled) {
				return fmt.Errorf("folder %s: interrupted: the store is whole, and the command can be repeated", f.Data)
			}
			if err != nil {
				return withStopAdvice(err)
			}
			return print(cmd.OutOrStdout(), f.output, &c, func(w io.Writer) {
				freed := "nothing" // conversion adds a journal, so the directory can grow
				if c.After < c.Before {
					freed = units.SizeText(c.Before - c.After)
				}
				fmt.Fprintf(w, "freed %s: the folder took %s, and takes %s now\n", freed, units.SizeText(c.Before), units.SizeText(c.After))
				if c.Old > 0 {
					fmt.Fprintf(w, "%d objects are still in kv.db, because the disk is full: free some space, and run the command again\n", c.Old)
				}
			})
		},
	}
	f.flags(cmd.Flags())
	return cmd
}
