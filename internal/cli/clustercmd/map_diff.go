package clustercmd

import (
	"bufio"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

func mapDiffCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Verb("diff EPOCH [EPOCH]", "Compare the osdmaps of two epochs, or one epoch with the newest", cmdline.ArgRange(1, "EPOCH", "EPOCH"), func(cmd *cobra.Command, args []string) error {
		var epochs [2]osdmap.Epoch // an epoch of 0 means the newest osdmap
		for i, arg := range args {
			var err error
			if epochs[i], err = cmdline.ParseEpoch(arg); err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
		}
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			before, err := mapinput.MapAt(ctx, c, epochs[0])
			if err != nil {
				return nil, err
			}
			after, err := mapinput.MapAt(ctx, c, epochs[1])
			if err != nil {
				return nil, err
			}
			return diffMaps(before, after)
		})
	})
	cmd.Example = "  zeph map diff 41 42\n  zeph map diff 41"
	return cmd
}

// mapDiff is the difference between two osdmaps and its effect on PGs.
type mapDiff struct {
	From    osdmap.Epoch        `json:"from_epoch"`
	To      osdmap.Epoch        `json:"to_epoch"`
	Changes []osdmap.Difference `json:"changes"`
	Moves   *placement.Moves    `json:"moves"`
}

func diffMaps(before, after *osdmap.Map) (render.Result, error) {
	was, err := placement.NewTable(before)
	if err != nil {
		return nil, err
	}
	is, err := was.Next(after)
	if err != nil {
		return nil, err
	}
	return &mapDiff{
		From: before.Epoch(), To: after.Epoch(), Changes: append([]osdmap.Difference{}, osdmap.Compare(before, after)...),
		Moves: placement.CompareTables(was, is, nil),
	}, nil
}

func (d *mapDiff) WriteText(w *bufio.Writer) {
	for _, line := range osdmap.Summarize(d.Changes) {
		fmt.Fprintln(w, render.OneLine(line))
	}
	if len(d.Changes) == 0 {
		fmt.Fprintf(w, "no differences between epochs %d and %d\n", d.From, d.To)
		return
	}
	m := d.Moves
	if m.PGs == 0 {
		return // the maps have no pool in common
	}
	if m.Remapped == 0 {
		fmt.Fprintf(w, "PGs: 0 of %d remapped\n", m.PGs)
		return
	}
	fmt.Fprintf(w, "PGs: %d of %d remapped, %s moved", m.Remapped, m.PGs, render.CountOf(uint64(m.Copies), "copy", "copies"))
	if m.Short.Before+m.Short.After > 0 {
		fmt.Fprintf(w, "; %d short of OSDs (before: %d)", m.Short.After, m.Short.Before)
	}
	w.WriteString("\n")
}
