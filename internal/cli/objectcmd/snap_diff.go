package objectcmd

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/client"
)

func snapDiffCommand(a *app.App) *cobra.Command {
	cmd := objectCommand(a, "diff POOL[/PREFIX] SNAP [LATER]", "List the objects that have changed since a snapshot", cmdline.ArgRange(2, "POOL", "SNAP", "LATER"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			t := parseTarget(args[0])
			return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error {
				old, err := p.Snap(ctx, args[1])
				if err == nil && len(args) == 3 {
					p, err = p.Snap(ctx, args[2])
				}
				if err != nil {
					return err
				}
				bar := a.StartProgress(t.shown()+":", "objects", -1)
				changes, err := p.Diff(ctx, old, client.DiffOptions{Namespace: o.onlyNamespace(cmd), Prefix: t.name, Progress: func() { bar.Add(1) }})
				bar.End()
				if err != nil {
					return err
				}
				d := &snapDiff{Pool: t.pool, Snap: args[1], Later: cmdline.Optional(args, 2), Changes: []objectChange{}}
				for _, c := range changes {
					d.add(c)
				}
				return a.Print(d)
			})
		})
	cmd.Long = `List the objects that were added, removed or modified since the snapshot SNAP, or between SNAP and the
snapshot LATER. An object is modified if its data, attributes or omap differ, so one that was rewritten
or rolled back to the same content is not listed.`
	cmd.Flags().Lookup("namespace").Usage = "only the objects in the namespace `NAME` (default all namespaces)"
	return cmd
}

// snapDiff is the result of "snap diff".
type snapDiff struct {
	Pool     string         `json:"pool"`
	Snap     string         `json:"snapshot"`
	Later    string         `json:"later_snapshot,omitempty"`
	Added    int            `json:"added"`
	Removed  int            `json:"removed"`
	Modified int            `json:"modified"`
	Changes  []objectChange `json:"changes"`
}

type objectChange struct {
	Change    string   `json:"change"` // added, removed or modified
	Namespace string   `json:"namespace,omitempty"`
	Object    string   `json:"object"`
	Parts     []string `json:"parts,omitempty"`
	Before    uint64   `json:"size_before"`
	After     uint64   `json:"size_after"`
}

func (d *snapDiff) add(c client.Change) {
	change, count := "modified", &d.Modified
	if c.Added {
		change, count = "added", &d.Added
	} else if c.Removed {
		change, count = "removed", &d.Removed
	}
	*count++
	d.Changes = append(d.Changes, objectChange{change, c.Namespace, c.Name, c.Parts, c.Before, c.After})
}

func (d *snapDiff) WriteText(w *bufio.Writer) {
	if len(d.Changes) == 0 {
		w.WriteString("no changes\n")
		return
	}
	t := render.Columns("CHANGE<", "BEFORE", "AFTER", "DIFFERS IN<", "NAMESPACE<", "OBJECT<")
	for _, c := range d.Changes {
		before, after := render.Size(c.Before), render.Size(c.After)
		switch c.Change {
		case "added":
			before = "-"
		case "removed":
			after = "-"
		}
		t.Row(c.Change, before, after, strings.Join(c.Parts, ","), client.QuoteName(c.Namespace), client.QuoteName(c.Object))
	}
	t.Write(w)
	fmt.Fprintf(w, "%d added, %d removed, %d modified\n", d.Added, d.Removed, d.Modified)
}
