package osddaemon

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"zeph/internal/run/daemon"
	"zeph/internal/run/terminal"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/disk"
)

func orphansCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "orphans",
		Short: "List, export or discard the objects that belong to no PG",
		Long: `List, export or discard the objects of a stopped OSD that belong to no PG.

On arm64, releases up to 0.7 moved the last PG of each pool without its objects. The OSD keeps the objects that were
left behind, because they may be the only copies, but does not serve them.`,
		Args: cobra.ArbitraryArgs, // let OneOf, rather than cobra, report unknown subcommands
		RunE: daemon.OneOf,
	}
	cmd.AddCommand(listOrphansCommand(), exportOrphansCommand(), discardOrphansCommand())
	return cmd
}

// orphanRecord is the JSON form of an orphan.
type orphanRecord struct {
	Pool      osdmap.PoolID    `json:"pool"`
	Namespace string           `json:"namespace"`
	Name      string           `json:"name"`
	Bytes     uint64           `json:"bytes"`
	Version   string           `json:"version"`
	Modified  osdmap.UnixMilli `json:"modified_ms"`
	Shard     uint8            `json:"shard,omitempty"`
	Clone     string           `json:"clone,omitempty"`
}

func newOrphanRecord(o disk.Orphan) orphanRecord {
	r := orphanRecord{
		Pool: o.Key.Pool, Namespace: o.Key.Namespace, Name: o.Key.Name, Bytes: o.Info.Size,
		Version: o.Info.Version.String(), Modified: o.Info.Modified, Shard: o.Info.Shard,
	}
	if o.Key.IsClone() {
		r.Clone = o.Key.Clone.String()
	}
	return r
}

func listOrphansCommand() *cobra.Command {
	f := new(dataDir)
	cmd := &cobra.Command{
		Use:     "ls",
		Short:   "List the objects that belong to no PG",
		Example: "  zeph-osd store orphans ls --data /var/lib/zeph/osd.3",
		Args:    daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.read(cmd, func(dir *disk.Folder) error {
				all := []orphanRecord{}
				err := dir.Orphans(func(o disk.Orphan) error {
					all = append(all, newOrphanRecord(o))
					return cmd.Context().Err()
				})
				if err != nil {
					return interrupted(err)
				}
				return print(cmd.OutOrStdout(), f.output, all, func(w io.Writer) { showOrphans(w, all) })
			})
		},
	}
	f.flags(cmd.Flags())
	return cmd
}

func showOrphans(w io.Writer, all []orphanRecord) {
	if len(all) == 0 {
		fmt.Fprintln(w, "every object belongs to a PG")
		return
	}
	columns(w, func(w io.Writer) {
		fmt.Fprintln(w, "POOL\tSIZE\tVERSION\t  OBJECT")
		for _, r := range all {
			fmt.Fprintf(w, "%d\t%s\t%s\t  %q", r.Pool, units.SizeText(r.Bytes), r.Version, r.Name)
			if r.Namespace != "" {
				fmt.Fprintf(w, " in namespace %q", r.Namespace)
			}
			if r.Clone != "" {
				fmt.Fprintf(w, ", clone of %s", r.Clone)
			}
			if r.Shard != 0 {
				fmt.Fprintf(w, ", shard %d", r.Shard)
			}
			fmt.Fprintln(w)
		}
	})
}

func discardOrphansCommand() *cobra.Command {
	f, yes := new(dataDir), false
	cmd := &cobra.Command{
		Use:     "discard",
		Short:   "Permanently delete the objects that belong to no PG",
		Example: "  zeph-osd store orphans discard --data /var/lib/zeph/osd.3 --yes",
		Args:    daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.check(); err != nil {
				return err
			}
			if !yes {
				return daemon.Usage(errors.New(
					"these objects may be the only copies: save them with zeph-osd store orphans export, and then add --yes"))
			}
			var result struct {
				Objects uint64 `json:"objects"`
			}
			line := terminal.NewLine(cmd.ErrOrStderr())
			err := untilInterrupted(cmd.Context(), func() (err error) {
				result.Objects, err = disk.DiscardOrphans(cmd.Context(), f.Data, func(n uint64) {
					line.Update("objects discarded: %d", n)
				})
				return err
			})
			line.Erase()
			if err != nil {
				return withStopAdvice(interrupted(err))
			}
			return print(cmd.OutOrStdout(), f.output, &result, func(w io.Writer) {
				fmt.Fprintf(w, "discarded %s\n", units.CountText(int(result.Objects), "object"))
			})
		},
	}
	f.flags(cmd.Flags())
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm that the objects are no longer needed")
	return cmd
}
