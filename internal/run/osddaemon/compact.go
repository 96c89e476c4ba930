package osddaemon

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"zeph/internal/run/daemon"
	"zeph/internal/run/terminal"
	"zeph/internal/text/units"
	"zeph/pkg/store/disk"
)

func compactCommand() *cobra.Command {
	f := new(dataDir)
	cmd := &cobra.Command{
		Use:   "compact",
		Short: "Return the store's unused space to the file system",
		Long: `Return the unused space in a stopped OSD's store to the file system.

The command opens the store briefly, which converts a directory from release 0.1 just as the OSD would. It then
moves data from the end of the block file into free space, copies kv.db without its free pages, and truncates the
files. It needs enough space for the copy, and does not start without it. It is safe to interrupt at any time and to
run again.

A running OSD returns most unused space by itself, but keeps a reserve.`,
		Example: "  zeph-osd store compact --data /var/lib/zeph/osd.3",
		Args:    daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.check(); err != nil {
				return err
			}
			var c disk.Compacted
			line := terminal.NewLine(cmd.ErrOrStderr())
			err := untilInterrupted(cmd.Context(), func() (err error) {
				c, err = disk.Compact(cmd.Context(), f.Data, func(step string, done, all uint64) {
					if all == 0 {
						line.Update("%s", step)
					} else {
						line.Update("%s: %d %%", step, 100*done/all)
					}
				})
				return err
			})
			line.Erase()
			if errors.Is(err, context.Canceled) {
				return fmt.Errorf("directory %s: interrupted: the store is intact, and the command can be run again", f.Data)
			}
			if err != nil {
				return withStopAdvice(err)
			}
			return print(cmd.OutOrStdout(), f.output, &c, func(w io.Writer) {
				// compaction may free nothing, or even use more space if it adds a journal to an old-format store
				freed := "nothing"
				if c.After < c.Before {
					freed = units.SizeText(c.Before - c.After)
				}
				fmt.Fprintf(w, "freed %s: the directory went from %s to %s\n", freed, units.SizeText(c.Before), units.SizeText(c.After))
				if c.Old > 0 {
					fmt.Fprintf(w, "kv.db still holds %s because the disk is full: free some space and run the command again\n",
						units.CountText(int(c.Old), "object"))
				}
			})
		},
	}
	f.flags(cmd.Flags())
	return cmd
}
