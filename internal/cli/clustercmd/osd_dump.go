package clustercmd

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func osdDumpCommand(a *app.App) *cobra.Command {
	var form string
	cmd := cmdline.Verb("dump [EPOCH]", "Print the current osdmap, or an earlier epoch", cmdline.ArgRange(0, "EPOCH"), func(cmd *cobra.Command, args []string) error {
		var epoch osdmap.Epoch
		if len(args) > 0 {
			var err error
			if epoch, err = cmdline.ParseEpoch(args[0]); err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
		}
		switch form {
		case "":
			return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
				asked := app.Arguments{}
				if epoch > 0 {
					asked["epoch"] = fmt.Sprint(epoch)
				}
				raw, _, err := c.MonCommand(ctx, "osd dump", asked)
				if err != nil {
					return nil, mapinput.AdviseOnEpochs(err)
				}
				return app.NewAnswer(raw, showClusterMap, new(status.ClusterMap))
			})
		case "ceph":
			return cephDump(a, cmd, epoch)
		}
		return cmdline.WithAdvice(cmdline.Usagef(cmd, "--format %s: expected ceph", form), "other formats: -o json, -o yaml")
	})
	cmd.Long = cmd.Short + `.

With --format ceph, the output matches "ceph osd dump -f json", for scripts written for Ceph.`
	cmd.Example = "  zeph osd dump 41\n  zeph osd dump --format ceph > osdmap.json"
	cmd.Flags().StringVar(&form, "format", "", "output `FORMAT`; ceph prints Ceph's JSON")
	return cmd
}

// cephDump prints the osdmap of the given epoch in Ceph's JSON format.
func cephDump(a *app.App, cmd *cobra.Command, epoch osdmap.Epoch) error {
	if a.Output == render.FormatTable {
		a.Output = render.FormatJSON // Ceph's format exists only as JSON
	}
	return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
		m, err := mapinput.MapAt(ctx, c, epoch)
		if err != nil {
			return nil, err
		}
		return render.JSON{Value: json.RawMessage(m.Dump())}, nil
	})
}
