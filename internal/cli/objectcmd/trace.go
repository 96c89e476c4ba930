package objectcmd

import (
	"bufio"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/text/units"
	"zeph/internal/view/trace"
	"zeph/pkg/client"
)

func traceCommand(a *app.App) *cobra.Command {
	opt := trace.Options{}
	size := "4K"
	cmd := objectCommand(a, "trace POOL/NAME", "Draw the ZeroMQ messages of one write or read, and where the time goes", cmdline.ExactArgs("POOL/NAME"),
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
	cmd.Long = `Trace a write on the running cluster and draw its path: from the client to the primary OSD, to the
replicas, to their disks, and back. Below the drawing, the command names the slowest step that the
client waited for.

The object itself is never changed and need not exist. The command writes to NAME.zeph-trace.X, a
name that maps to the same PG and therefore to the same OSDs and disks. That write creates and
removes an object in one step, so it passes through every log and disk like any other but leaves
nothing behind and is invisible to readers. It requires write permission. With --read, the command
reads the start of the object instead.

An object larger than 4 MiB is striped into chunks that belong to different PGs. The command traces
the path to the object's record or, with --piece, to one chunk.

Each process measures with its own clock, so the machines' clocks need not agree. The time on the
wire is what the sender waited minus what the receiver reports, which includes time spent in full
send queues.`
	cmd.Flags().BoolVar(&opt.Read, "read", false, "read the object instead of writing to its PG")
	cmd.Flags().StringVar(&size, "size", size, "number of bytes to write or read, up to 4M; 0 means as few as possible")
	cmd.Flags().IntVar(&opt.Tries, "count", 3, "trace `N` operations in sequence and draw the one with the median latency")
	cmd.Flags().Uint64Var(&opt.Piece, "piece", 0, "for a striped object, trace chunk `N`, counted from 1")
	return cmd
}

type traceResult trace.Trace

func (r *traceResult) WriteText(w *bufio.Writer) {
	t := (*trace.Trace)(r)
	fmt.Fprintf(w, "%s in pg %s, which holds %s: %s", t.Op, t.PG, r.objectText(), trace.Duration(t.TotalUS))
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
		fmt.Fprintf(w, "\n%v has reported no timings.", osd)
	}
	w.WriteString("\nSlowest: " + t.Text + "\n")
	if len(t.TriesUS) > 1 && slices.Max(t.TriesUS) >= 2*t.TotalUS+10_000 {
		w.WriteString("In the slowest try: " + t.Worst + "\n")
	}
}

// objectText names the traced object. For a striped object, it also says which chunk or record was traced.
func (r *traceResult) objectText() string {
	name := client.QuoteName(r.Object)
	switch {
	case r.Piece > 0:
		return fmt.Sprintf("chunk %d of %d of %s", r.Piece, r.Pieces, name)
	case r.Pieces > 0:
		return fmt.Sprintf("the record of %s (its data is in %s: see --piece)", name, render.Plural(int(r.Pieces), "chunk"))
	}
	return name
}
