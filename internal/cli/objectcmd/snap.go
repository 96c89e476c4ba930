package objectcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

const flagSnap = "snap"

// withSnap adds the --snap flag to a command that reads objects. The command must come from objectCommand, which
// parses the flag.
func withSnap(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String(flagSnap, "", "read from the pool's snapshot `NAME`")
	return cmd
}

// readSnapFlag stores the value of --snap, if the command has that flag.
func (o *objects) readSnapFlag(cmd *cobra.Command) error {
	if f := cmd.Flags().Lookup(flagSnap); f != nil {
		if o.snap = f.Value.String(); f.Changed && o.snap == "" {
			return cmdline.Usagef(cmd, "--snap: the snapshot's name is empty")
		}
	}
	return nil
}

func snapCommand(a *app.App) *cobra.Command {
	rm := cmdline.Verb("rm POOL SNAP", "Remove a snapshot; its space is freed in the background", cmdline.ExactArgs("POOL", "SNAP"),
		func(cmd *cobra.Command, args []string) error {
			return withLibraryAdvice(a.RunChange(cmd, "snap rm", app.Arguments{"name": args[0], "snap": args[1]}))
		})
	rm.ValidArgsFunction = a.CompletePools
	return cmdline.Group("snap", "Create, list and remove snapshots of a pool, and restore objects",
		snapCreateCommand(a), snapListCommand(a), snapDiffCommand(a), rm, snapRollbackCommand(a))
}

func snapCreateCommand(a *app.App) *cobra.Command {
	var yes bool
	cmd := cmdline.Verb("create POOL SNAP", "Create a snapshot of a pool", cmdline.ExactArgs("POOL", "SNAP"),
		func(cmd *cobra.Command, args []string) error {
			return withClient(a, cmd, func(ctx context.Context, c *client.Client) error {
				p, err := c.Pool(ctx, args[0])
				if err != nil {
					return err
				}
				raw, text, err := a.Change(ctx, app.ClusterConnection{Client: c}, "snap create",
					app.Arguments{"name": args[0], "snap": args[1], "yes": app.BoolArg(yes)})
				if err == nil {
					err = p.AwaitSnap(ctx, args[1])
				}
				if err != nil {
					return err
				}
				return a.PrintDone(raw, text)
			})
		})
	cmd.Long = `Create a snapshot of a replicated pool, with all of its namespaces. No data is copied. The snapshot
contains every write that finished before this command, and none that starts after it.

The cluster's first snapshot asks for confirmation if a client that is too old for snapshots was seen
recently: see zeph features.`
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm that older clients are excluded")
	cmd.ValidArgsFunction = a.CompletePools
	return cmd
}

func snapListCommand(a *app.App) *cobra.Command {
	return objectCommand(a, "ls [POOL[/NAME]]", "List the snapshots of pools, or those that contain an object", cmdline.ArgRange(0, "POOL"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			t := parseTarget(cmdline.Optional(args, 0))
			if t.name != "" {
				return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error { return o.listSnapsOf(ctx, p, t) })
			}
			if cmd.Flags().Changed("namespace") {
				return cmdline.Usagef(cmd, "--namespace needs POOL/NAME, because a snapshot covers all namespaces")
			}
			pool := func([]string) (app.Arguments, error) { return app.Arguments{"name": t.pool}, nil }
			return app.RunQuery(a, "snap ls", pool, showSnaps)(cmd, args)
		})
}

func showSnaps(w *bufio.Writer, list *status.Snaps) {
	if len(list.Snaps) == 0 {
		w.WriteString("no snapshots\n")
		return
	}
	t := render.Columns("POOL<", "ID", "CREATED<", "SNAPSHOT<")
	advice := ""
	for _, s := range list.Snaps {
		name := render.Plain(s.Name)
		if s.Incomplete {
			name += " (incomplete)"
			advice = "An incomplete snapshot has lost objects. To name them: zeph pool export POOL /dev/null --snap SNAPSHOT\n"
		}
		t.Row(render.Plain(s.Pool), fmt.Sprint(s.ID), render.Moment(s.Created), name)
	}
	t.Write(w)
	w.WriteString(advice)
}

// objectSnaps describes an object in each snapshot that contains it.
type objectSnaps struct {
	Snaps []objectSnap `json:"snapshots"`
}

type objectSnap struct {
	ID   uint32 `json:"id"`
	Snap string `json:"snapshot"`
	objectInfo
}

func (o *objects) listSnapsOf(ctx context.Context, p client.Pool, t target) error {
	snaps, err := p.Snaps(ctx)
	if err != nil {
		return err
	}
	list := &objectSnaps{Snaps: []objectSnap{}}
	for _, s := range snaps {
		var info client.Info
		at, err := p.At(ctx, s)
		if err == nil {
			info, err = at.Stat(ctx, t.name)
		}
		if err == nil {
			list.Snaps = append(list.Snaps, objectSnap{uint32(s.ID), s.Name, newObjectInfo(t, info)})
		} else if !errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrNoSnap) {
			return err
		}
	}
	if len(list.Snaps) == 0 { // a name in neither the pool nor any snapshot is probably a typo
		if _, err := p.Stat(ctx, t.name); err != nil {
			return err
		}
	}
	return o.a.Print(list)
}

func (l *objectSnaps) WriteText(w *bufio.Writer) {
	if len(l.Snaps) == 0 {
		w.WriteString("no snapshot contains the object\n")
		return
	}
	t := render.Columns("ID", "SIZE", "VERSION", "MODIFIED<", "SNAPSHOT<")
	for _, s := range l.Snaps {
		t.Row(fmt.Sprint(s.ID), render.Size(s.Size), s.Version, s.Modified, render.Plain(s.Snap))
	}
	t.Write(w)
}
