package clustercmd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
	"zeph/pkg/status"
)

// osdStates lists the states of OSDs by which a tree can be filtered.
var osdStates = []string{"up", "down", "in", "out", "destroyed"}

func osdTreeCommand(a *app.App) *cobra.Command {
	var states []string
	cmd := cmdline.Verb("tree", "Show the hierarchy with the state of its OSDs", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			if len(states) == 0 {
				raw, _, err := c.MonCommand(ctx, "osd tree", nil)
				if err != nil {
					return nil, err
				}
				return app.NewAnswer(raw, showOSDTree, new(status.OSDTree))
			}
			t, err := AskOSDTree(ctx, c, states)
			if err != nil {
				return nil, err
			}
			raw, err := json.Marshal(t)
			if err != nil {
				return nil, err
			}
			return app.NewAnswer(raw, showOSDTree, t)
		})
	})
	cmd.Flags().StringSliceVar(&states, "state", nil, "show only OSDs in all of these `STATES`: up, down, in, out, destroyed")
	return app.AddWatch(cmd)
}

// AskOSDTree returns the hierarchy. With states, it has only OSDs in all of these, and the buckets above them.
func AskOSDTree(ctx context.Context, c app.Commander, states []string) (*status.OSDTree, error) {
	for _, state := range states {
		if !slices.Contains(osdStates, state) {
			return nil, cmdline.Usage(fmt.Errorf("osd tree: state %q: expected one of %s", state, render.List(osdStates)))
		}
	}
	t, err := app.Ask[status.OSDTree](ctx, c, "osd tree", nil)
	if err != nil || len(states) == 0 {
		return t, err
	}
	kept, above := make(map[int32]bool), 0
	for _, n := range slices.Backward(t.Nodes) { // what is in a bucket comes after it, and is deeper
		if hasStates(&n, states) || n.Depth < above {
			kept[n.ID], above = true, n.Depth
		}
	}
	t.Nodes = slices.DeleteFunc(t.Nodes, func(n status.TreeNode) bool { return !kept[n.ID] })
	t.Stray = slices.DeleteFunc(t.Stray, func(n status.TreeNode) bool { return !hasStates(&n, states) })
	return t, nil
}

// hasStates reports whether an OSD is in all of the states. A bucket is in none.
func hasStates(n *status.TreeNode, states []string) bool {
	for _, state := range states {
		if n.Type != "osd" || state != n.Status && (state != "in" || n.Reweight == 0) && (state != "out" || n.Reweight != 0) {
			return false
		}
	}
	return true
}
