package osddaemon

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/run/daemon"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/disk"
)

func inspectCommand() *cobra.Command {
	f := new(dataDir)
	cmd := &cobra.Command{
		Use:   "inspect [POOL-ID/OBJECT]",
		Short: "Show the contents of the data directory, or an object's record",
		Long: `Show the contents of a stopped OSD's data directory, or an object's record.

The command changes nothing, and shows as much of a corrupt directory as it can read. The exit code is 1 if a
problem would keep the OSD from starting.`,
		Example: `  zeph-osd store inspect --data /var/lib/zeph/osd.3
  zeph-osd store inspect --data /var/lib/zeph/osd.3 1/cat.jpg`,
		Args: func(cmd *cobra.Command, args []string) error { return daemon.Usage(cobra.MaximumNArgs(1)(cmd, args)) },
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return f.inspectObject(cmd, args[0])
			}
			return f.read(cmd, func(dir *disk.Folder) error {
				in, err := dir.Inspect()
				if err != nil {
					return err
				}
				if err := print(cmd.OutOrStdout(), f.output, in, func(w io.Writer) { showInspection(w, in) }); err != nil {
					return err
				}
				if n := len(in.Problems); n > 0 {
					return fmt.Errorf("directory %s: found %s: zeph-osd store fsck checks the rest", f.Data, units.CountText(n, "problem"))
				}
				return nil
			})
		},
	}
	f.flags(cmd.Flags())
	return cmd
}

func showInspection(w io.Writer, in *disk.Inspection) {
	fmt.Fprintf(w, "%v of cluster %s\nstore %s, format %d, in %s\n", in.OSD, in.FSID, in.Store, in.Format, in.Folder)
	if in.Moved {
		fmt.Fprintln(w, "the directory is a copy or was moved: the OSD will wait until no other process can serve this store")
	}
	if in.Pending > 0 {
		fmt.Fprintf(w, "the OSD did not stop cleanly; journal batches to replay at its next start: %d\n", in.Pending)
	} else if in.Unclean {
		fmt.Fprintln(w, "the OSD did not stop cleanly")
	}
	if in.Old > 0 {
		fmt.Fprintf(w, "%s still in format 1, which the OSD converts after its next start\n",
			units.CountText(int(in.Old), "object"))
	}
	for _, p := range in.Problems {
		fmt.Fprintf(w, "problem: %s\n", p)
	}
	fmt.Fprintln(w)
	columns(w, func(w io.Writer) {
		fmt.Fprintln(w, "SIZE\tON DISK\t  FILE")
		for _, file := range in.Files {
			fmt.Fprintf(w, "%s\t%s\t  %s\n", units.SizeText(file.Bytes), units.SizeText(file.Disk), file.Name)
		}
	})
	fmt.Fprintf(w, "\n%s; %s, such as osdmaps\n",
		units.CountText(len(in.PGs), "PG"), units.CountText(int(in.Own), "internal object"))
	if len(in.PGs) == 0 {
		return
	}
	columns(w, func(w io.Writer) {
		fmt.Fprintln(w, "PG\tOBJECTS\tBYTES\tOMAP KEYS\tLOG\tNEWEST\t")
		for _, p := range in.PGs {
			fmt.Fprintf(w, "%s\t%d\t%s\t%d\t%d\t%s\t", p.PG, p.Objects, units.SizeText(p.Bytes), p.OmapRows, p.LogEntries, p.Head)
			if p.Damaged {
				fmt.Fprint(w, "  corrupt")
			}
			fmt.Fprintln(w)
		}
	})
}

// inspectObject shows the records of the objects with the given name.
func (f *dataDir) inspectObject(cmd *cobra.Command, arg string) error {
	id, name, found := strings.Cut(arg, "/")
	pool, err := strconv.ParseInt(id, 10, 32)
	if !found || err != nil || pool < 0 || name == "" {
		return daemon.Usage(fmt.Errorf("%q: expected POOL-ID/OBJECT, such as 1/cat.jpg; zeph pool ls shows the ids", arg))
	}
	name = client.UnquoteName(name)
	return f.read(cmd, func(dir *disk.Folder) error {
		records, err := dir.Objects(osdmap.PoolID(pool), name)
		if err != nil {
			return err
		}
		if len(records) == 0 {
			return fmt.Errorf("directory %s: no object %s in pool %d: zeph pg map shows which OSDs should have it", f.Data, client.QuoteName(name), pool)
		}
		return print(cmd.OutOrStdout(), f.output, records, func(w io.Writer) {
			for i := range records {
				showObject(w, &records[i])
			}
		})
	})
}

func showObject(w io.Writer, o *disk.ObjectRecord) {
	fmt.Fprintf(w, "%d/%s", o.Pool, client.QuoteName(o.Name))
	if o.Namespace != "" {
		fmt.Fprintf(w, " in namespace %s", client.QuoteName(o.Namespace))
	}
	if o.Clone != "" {
		fmt.Fprintf(w, ", clone %s", o.Clone)
	}
	if o.Shard != 0 {
		fmt.Fprintf(w, ", shard %d", o.Shard)
	}
	fmt.Fprintf(w, "\n  pg %s, hash %08x, version %s", o.PG, o.Hash, o.Version)
	if o.Modified > 0 {
		fmt.Fprintf(w, " of %s", time.UnixMilli(int64(o.Modified)).UTC().Format("2006-01-02 15:04:05 UTC"))
	}
	fmt.Fprintf(w, "\n  %s, %s\n", units.CountText(int(o.Bytes), "byte"), units.CountText(int(o.OmapRows), "omap key"))
	if o.Damage != "" {
		fmt.Fprintf(w, "  corrupt: %s\n", o.Damage)
	}
	for _, a := range o.Attrs {
		fmt.Fprintf(w, "  attribute %q: %s, %.60q\n", a.Name, units.CountText(len(a.Value), "byte"), a.Value)
	}
	if o.Old {
		fmt.Fprintln(w, "  its data is in kv.db (format 1)")
	}
	for _, r := range o.Blocks {
		fmt.Fprintf(w, "  bytes %d to %d are at %d in the block file\n", r.Off, min(r.Off+r.Bytes, o.Bytes), r.At)
	}
}
