package osddaemon

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"zeph/internal/run/daemon"
	"zeph/internal/text/units"
	"zeph/pkg/store/disk"
)

func statsCommand() *cobra.Command {
	f := new(dataDir)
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
					return fmt.Errorf("directory %s: found %s, so numbers may be missing: zeph-osd store inspect lists them", f.Data, units.CountText(n, "problem"))
				}
				return nil
			})
		},
	}
	f.flags(cmd.Flags())
	return cmd
}

// bucketNames maps the name of each key-value bucket in the store's index to a description; see
// docs/reference/store-format.md.
var bucketNames = map[string]string{
	"S": "the store itself", "O": "objects", "B": "locations of additional blocks", "M": "omap entries", "G": "PGs",
	"L": "PG log entries", "R": "PG metadata entries", "D": "format 1: data", "C": "format 1: data checksums",
}

func showUsage(w io.Writer, u *disk.Usage) {
	columns(w, func(w io.Writer) {
		fmt.Fprintln(w, "SIZE\tON DISK\tUSED\tUSED %\t  FILE")
		for _, file := range []struct {
			name string
			disk.SpaceUse
		}{{"block: object data", u.Block}, {"kv.db: the index", u.Index}, {"journal: changes not yet in kv.db", u.Journal}} {
			fmt.Fprintf(w, "%s\t%s\t%s\t%.1f\t  %s\n", units.SizeText(file.Bytes), units.SizeText(file.Disk), units.SizeText(file.Used),
				100*float64(file.Used)/float64(max(file.Bytes, 1)), file.name)
		}
	})
	fmt.Fprintln(w)
	columns(w, func(w io.Writer) {
		fmt.Fprintln(w, "ENTRIES\tKEYS\tVALUES\t  BUCKET")
		for _, b := range u.Buckets {
			fmt.Fprintf(w, "%d\t%s\t%s\t  %s: %s\n", b.Rows, units.SizeText(b.Keys), units.SizeText(b.Values), b.Bucket, bucketNames[b.Bucket])
		}
	})
}
