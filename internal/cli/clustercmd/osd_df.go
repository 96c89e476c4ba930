package clustercmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/status"
)

func osdDFCommand(a *app.App) *cobra.Command {
	var only string
	cmd := cmdline.Verb("df", "Show how full each OSD is", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		if only == "" {
			return app.RunQuery(a, "osd df", nil, showOSDDF)(cmd, nil)
		}
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			d, err := AskOSDDF(ctx, c, only)
			if err != nil {
				return nil, err
			}
			return filteredAnswer(d, showOSDDF)
		})
	})
	cmd.Long = cmd.Short + ".\n\nDEVIATION compares the bytes of its PGs with its share by weight. Each PG counts\n" +
		"as at least 1 MiB, so with little data it compares numbers of PGs."
	cmd.Flags().StringVar(&only, "only", "", "show only the OSD, bucket or device class with this `NAME`")
	return app.AddWatch(cmd)
}

// AskOSDDF returns OSD utilization. name selects an OSD, a bucket or a device class, and "" selects all OSDs.
func AskOSDDF(ctx context.Context, c app.Commander, name string) (*status.OSDDF, error) {
	d, err := app.Ask[status.OSDDF](ctx, c, "osd df", nil)
	if err != nil || name == "" {
		return d, err
	}
	t, err := AskOSDTree(ctx, c, nil)
	if err != nil {
		return nil, err
	}
	nodes, isItem := subtree(t, name)
	below := make(map[int32]bool)
	for _, n := range nodes {
		below[n.ID] = true
	}
	d.OSDs = slices.DeleteFunc(d.OSDs, func(o status.OSDUse) bool {
		return !below[int32(o.ID)] && (isItem || (o.Class != name && o.ID.String() != name))
	})
	if len(d.OSDs) == 0 && !isItem {
		return nil, cmdline.WithAdvice(fmt.Errorf("osd df: %q is not an OSD, a bucket or a device class", name), "list them: zeph osd tree")
	}
	d.All = status.OSDUse{ID: d.All.ID}
	for _, o := range d.OSDs {
		d.All.SizeBytes += o.SizeBytes
		d.All.UsedBytes += o.UsedBytes
		d.All.AvailBytes += o.AvailBytes
		d.All.PGs += o.PGs
		d.All.Primary += o.Primary
		d.All.CrushWeight += o.CrushWeight
	}
	d.All.Used = status.Share(d.All.UsedBytes, d.All.SizeBytes)
	return d, nil
}
