package objectcmd

import (
	"bufio"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
	"zeph/pkg/client"
	"zeph/pkg/trace"
	"zeph/pkg/units"
)

func traceCommand(a *app.App) *cobra.Command {
	opt := trace.Options{}
	size := "4K"
	cmd := objectCommand(a, "trace POOL/NAME", "Show where the time of one write or read goes, and which part is the slowest", cmdline.ExactArgs("POOL/NAME"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			t, err := objectTarget(cmd, args[0])
			if err != nil {
				return err
			}
			n, err := units.ParseSize(size)
			if err != nil || n > client.PieceSize {
				return cmdline.Usagef(cmd, "--size %q: expected at most 4M, such as 64K", size)
			}
			opt.Size = n
			if opt.Tries < 1 {
				return cmdline.Usagef(cmd, "--count must be at least 1")
			}
			return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error {
				got, err := trace.Run(ctx, p, t.name, opt)
				if err != nil {
					return err
				}
				return a.Print((*traceResult)(got))
			})
		})
	cmd.Long = "Write to the running cluster, and draw the way of the write: from the client to the primary OSD, to the copies, to their\n" +
		"disks, and back. Below the drawing, the command names the slowest part of what the client waited for.\n\n" +
		"The object itself is never changed, and need not exist. The command writes under another name, NAME.zeph-trace.X, which\n" +
		"belongs to the same PG, and so to the same OSDs and disks. This write creates an object and removes it in one step: it goes\n" +
		"through all logs and disks like any other, but leaves nothing, and no reader sees it. It needs permission to write.\n" +
		"With --read, the command reads the beginning of the object instead.\n\n" +
		"An object larger than 4 MiB is stored in pieces, which belong to different PGs. The command traces the way to the object's\n" +
		"record, or with --piece the way to one piece.\n\n" +
		"Each process measures by its own clock, so the clocks of the machines need not agree. The time on the way between two\n" +
		"processes is what the sender waited less what the receiver reports. It includes connections that were full."
	cmd.Flags().BoolVar(&opt.Read, "read", false, "read the object, instead of writing to its PG")
	cmd.Flags().StringVar(&size, "size", size, "number of bytes to write or read, up to 4M; 0: as few as possible")
	cmd.Flags().IntVar(&opt.Tries, "count", 3, "trace `N` operations one after the other, and draw the one with the median time")
	cmd.Flags().Uint64Var(&opt.Piece, "piece", 0, "of an object in pieces, trace the way to piece `N`, counted from 1")
	return cmd
}

type traceResult trace.Trace

func (r *traceResult) WriteText(w *bufio.Writer) {
	t := (*trace.Trace)(r)
	fmt.Fprintf(w, "%s in pg %s, that of %s: %s", t.Op, t.PG, r.objectText(), trace.Duration(t.TotalUS))
	if n := len(t.TriesUS); n > 1 {
		fmt.Fprintf(w, ", the median of %d tries", n)
	}
	w.WriteString("\n\n" + t.Draw() + "\n")
	osds := render.Columns("OSD<", "WIRE", "QUEUE", "DISK")
	for _, row := range t.Table() {
		if row.Silent {
			osds.Row(row.At, "?", "?", "?")
			continue
		}
		osds.Row(row.At, trace.Duration(row.WireUS), trace.Duration(row.QueueUS), trace.Duration(row.DiskUS))
	}
	osds.Write(w)
	for _, osd := range t.Silent {
		fmt.Fprintf(w, "\n%v runs an older release, which measures nothing.", osd)
	}
	w.WriteString("\nSlowest: " + t.Text + "\n")
	if len(t.TriesUS) > 1 && slices.Max(t.TriesUS) >= 2*t.TotalUS+10_000 {
		w.WriteString("In the longest try: " + t.Worst + "\n")
	}
}

// objectText describes what was traced.
func (r *traceResult) objectText() string {
	name := client.QuoteName(r.Object)
	switch {
	case r.Piece > 0:
		return fmt.Sprintf("piece %d of %d of %s", r.Piece, r.Pieces, name)
	case r.Pieces > 0:
		return fmt.Sprintf("the record of %s (its bytes are in %d pieces: see --piece)", name, r.Pieces)
	}
	return name
}
