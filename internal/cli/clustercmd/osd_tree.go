package clustercmd

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/status"
)

// osdStates lists the OSD states by which a tree can be filtered.
var osdStates = []string{"up", "down", "in", "out", "destroyed"}

func osdTreeCommand(a *app.App) *cobra.Command {
	var states []string
	var from string
	cmd := cmdline.Verb("tree", "Show the CRUSH hierarchy with the state of each OSD", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			if len(states) == 0 && from == "" {
				raw, _, err := c.MonCommand(ctx, "osd tree", nil)
				if err != nil {
					return nil, err
				}
				return app.NewAnswer(raw, showOSDTree, new(status.OSDTree))
			}
			t, err := AskSubtree(ctx, c, from, states)
			if err != nil {
				return nil, err
			}
			return filteredAnswer(t, showOSDTree)
		})
	})
	cmd.Flags().StringSliceVar(&states, "state", nil, "show only OSDs in all of these `STATES`: up, down, in, out, destroyed")
	cmd.Flags().StringVar(&from, "from", "", "show only this `BUCKET` and its descendants")
	return app.AddWatch(cmd)
}

// filteredAnswer returns a result for a reply that was filtered on the client side.
func filteredAnswer[T any](value *T, show func(*bufio.Writer, *T)) (render.Result, error) {
	raw, err := json.Marshal(value)
	return app.Answer{Raw: raw, Show: func(w *bufio.Writer) { show(w, value) }}, err
}

// subtree returns the part of the hierarchy rooted at a bucket or an OSD, or false if there is no such item.
func subtree(t *status.OSDTree, name string) ([]status.TreeNode, bool) {
	top := slices.IndexFunc(t.Nodes, func(n status.TreeNode) bool { return n.Name == name })
	if top < 0 {
		return nil, false
	}
	end := top + 1
	// Nodes is in depth-first order, so a bucket's descendants follow it
	for end < len(t.Nodes) && t.Nodes[end].Depth > t.Nodes[top].Depth {
		end++
	}
	return t.Nodes[top:end], true
}

// AskSubtree returns a bucket and its descendants, or the whole hierarchy for "". states filters OSDs as in AskOSDTree.
func AskSubtree(ctx context.Context, c app.Commander, bucket string, states []string) (*status.OSDTree, error) {
	if bucket == "" {
		return AskOSDTree(ctx, c, states)
	}
	t, err := AskOSDTree(ctx, c, nil)
	if err != nil {
		return nil, err
	}
	if _, ok := subtree(t, bucket); !ok {
		return nil, cmdline.WithAdvice(fmt.Errorf("bucket %q does not exist", bucket), "list the buckets: zeph osd tree")
	}
	if len(states) > 0 {
		if t, err = AskOSDTree(ctx, c, states); err != nil {
			return nil, err
		}
	}
	nodes, _ := subtree(t, bucket) // ignore ok: the filter removes the bucket if none of its OSDs matches the states
	t.Nodes, t.Stray = append([]status.TreeNode{}, nodes...), t.Stray[:0]
	for i := len(t.Nodes) - 1; i >= 0; i-- {
		t.Nodes[i].Depth -= t.Nodes[0].Depth
	}
	return t, nil
}

// AskOSDTree returns the hierarchy. If states are given, it includes only the OSDs that match every state, and their
// ancestors.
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
	// iterate backward, so that a bucket's descendants are visited before the bucket
	for _, n := range slices.Backward(t.Nodes) {
		if hasStates(&n, states) || n.Depth < above {
			kept[n.ID], above = true, n.Depth
		}
	}
	t.Nodes = slices.DeleteFunc(t.Nodes, func(n status.TreeNode) bool { return !kept[n.ID] })
	t.Stray = slices.DeleteFunc(t.Stray, func(n status.TreeNode) bool { return !hasStates(&n, states) })
	return t, nil
}

// hasStates reports whether an OSD matches every one of the given states. A bucket matches no state.
func hasStates(n *status.TreeNode, states []string) bool {
	for _, state := range states {
		matches := state == n.Status || (state == "in" && n.Reweight != 0) || (state == "out" && n.Reweight == 0)
		if n.Type != "osd" || !matches {
			return false
		}
	}
	return true
}
