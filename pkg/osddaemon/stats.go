package osddaemon

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"zeph/pkg/daemon"
	"zeph/pkg/store/disk"
	"zeph/pkg/units"
)

func statsCommand() *cobra.Command {
	f := new(folder)
	cmd := &cobra.Command{
		Use:   "stats",
		Short: "Show how the store uses its space",
		Args:  daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.read(cmd, func(dir *disk.Folder) error {
				u, err := dir.Usage()
				if err != nil {
					return err
				}
				if err := print(cmd.OutOrStdout(), f.output, u, func(w io.Writer) { showUsage(w, u) }); err != nil {
					return err
				}
				if n := len(dir.Problems()); n > 0 {
					return fmt.Errorf("folder %s: found %s, so numbers may be missing: zeph-osd store inspect lists them", f.Data, problems(n))
				}
				return nil
			})
		},
	}
	f.flags(cmd.Flags())
	return cmd
}

// bucketNames describes the buckets of the index; see docs/reference/store-format.md.
var bucketNames = map[string]string{
	"S": "the store itself", "O": "objects", "B": "places of further blocks", "M": "omap rows of objects", "G": "PGs",
	"L": "log entries of PGs", "R": "rows of PGs", "D": "format 1: data", "C": "format 1: hashes of data",
}

func showUsage(w io.Writer, u *disk.Usage) {
	columns(w, func(w io.Writer) {
		fmt.Fprintln(w, "SIZE\tON DISK\tUSED\tUSED %\t  FILE")
		for _, file := range []struct {
			name string
			disk.SpaceUse
		}{{"block: data of objects", u.Block}, {"kv.db: the index", u.Index}, {"journal: changes that kv.db lacks", u.Journal}} {
			fmt.Fprintf(w, "%s\t%s\t%s\t%.1f\t  %s\n", units.SizeText(file.Bytes), units.SizeText(file.Disk), units.SizeText(file.Used),
				100*float64(file.Used)/float64(max(file.Bytes, 1)), file.name)
		}
	})
	fmt.Fprintln(w)
	columns(w, func(w io.Writer) {
		fmt.Fprintln(w, "ROWS\tKEYS\tVALUES\t  BUCKET")
		for _, b := range u.Buckets {
			fmt.Fprintf(w, "%d\t%s\t%s\t  %s: %s\n", b.Rows, units.SizeText(b.Keys), units.SizeText(b.Values), b.Bucket, bucketNames[b.Bucket])
		}
	})
}
