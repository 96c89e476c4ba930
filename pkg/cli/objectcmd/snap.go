package objectcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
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
		snapCreateCommand(a), snapListCommand(a), rm, snapRollbackCommand(a))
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

The cluster's first snapshot permanently excludes clients and daemons of releases 0.1 and 0.2. If such a
client was seen recently, the command asks for confirmation.`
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
	for _, s := range list.Snaps {
		t.Row(render.Plain(s.Pool), fmt.Sprint(s.ID), render.Moment(s.Created), render.Plain(s.Name))
	}
	t.Write(w)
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

func snapRollbackCommand(a *app.App) *cobra.Command {
	var recursive, yes bool
	cmd := objectCommand(a, "rollback POOL/NAME SNAP", "Restore an object from a snapshot, or with -r all objects with a prefix",
		cmdline.ExactArgs("POOL/NAME", "SNAP"), func(cmd *cobra.Command, o *objects, args []string) error {
			t := parseTarget(args[0])
			if _, err := t.named(cmd); err != nil && !recursive {
				return cmdline.WithAdvice(err, "expected POOL/NAME, such as demo/cat.jpg; to roll back a whole pool, add -r")
			}
			return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error {
				snap, err := p.Snap(ctx, args[1])
				if err != nil {
					return err
				}
				r := &rollback{o: o, pool: p, snap: snap, Target: t.String(), Snap: args[1]}
				if recursive {
					return r.all(ctx, cmd, t, yes)
				}
				return r.run(ctx, t, []client.Info{{Name: t.name}})
			})
		})
	cmd.Long = `Restore an object's data, attributes and omap from a snapshot. If the snapshot does not contain the
object, it is removed. The data passes through this command.

With -r, roll back all objects whose names start with NAME, one by one. A whole pool is rolled back
with all of its namespaces unless --namespace selects one. If that is interrupted, repeat it.`
	cmd.Flags().BoolVarP(&recursive, "recursive", "r", false, "roll back all objects whose names start with NAME")
	return cmdline.AddYes(cmd, &yes)
}

// rollback holds the state and the result of one "snap rollback" command.
type rollback struct {
	o             *objects
	pool, snap    client.Pool
	allNamespaces bool

	Target   string `json:"target"`
	Snap     string `json:"snapshot"`
	Restored int64  `json:"restored"` // number of objects restored to their content in the snapshot
	Removed  int64  `json:"removed"`  // number of objects that were removed because the snapshot does not contain them
}

// all rolls back every object under the target's prefix whose current version differs from its version in the snapshot.
func (r *rollback) all(ctx context.Context, cmd *cobra.Command, t target, yes bool) error {
	r.allNamespaces = t.name == "" && !cmd.Flags().Changed("namespace")
	differing := map[[2]string]client.Info{}
	listed := 0
	for _, p := range []client.Pool{r.snap, r.pool} {
		for info, err := range p.List(ctx, client.ListOptions{Prefix: t.name, AllNamespaces: r.allNamespaces}) {
			if err != nil && !isCorrupt(info, err) {
				return err
			}
			listed++
			key := [2]string{info.Namespace, info.Name}
			if was, ok := differing[key]; ok && err == nil && was.Version == info.Version {
				delete(differing, key)
			} else {
				differing[key] = info
			}
		}
	}
	if listed == 0 && t.name != "" {
		return noMatchError("snap rollback", t)
	}
	var todo []client.Info
	var names []string
	for _, info := range differing {
		todo, names = append(todo, info), append(names, info.Name)
	}
	slices.Sort(names)
	if len(todo) > 0 {
		if err := cmdline.RequireYes(cmd, yes, "%s in pool %s would lose all changes since snapshot %s: %s",
			objectsText(len(names)), t.pool, r.Snap, someOf(names, t.name)); err != nil {
			return err
		}
	}
	return r.run(ctx, t, todo)
}

// run rolls back the objects and prints the result. It stops at the first failure.
func (r *rollback) run(ctx context.Context, t target, todo []client.Info) error {
	bar := startProgress(r.o.a, t.shown(), -1)
	defer bar.end()
	var restored, removed atomic.Int64
	err := forEachParallel(ctx, 8, todo, func(ctx context.Context, object client.Info) (err error) {
		p := r.pool
		if r.allNamespaces {
			if p, err = p.Namespace(object.Namespace); err != nil {
				return err
			}
		}
		info, err := p.Rollback(ctx, object.Name, r.snap, client.PutOptions{Progress: bar.add})
		switch {
		case err == nil && info.Name == "":
			removed.Add(1)
		case err == nil:
			restored.Add(1)
		case errors.Is(err, client.ErrNotFound) && object.Version != (client.Version{}):
			return nil // the object was removed after it was listed
		}
		return err
	})
	if bar.end(); err != nil {
		return err
	}
	r.Restored, r.Removed = restored.Load(), removed.Load()
	line := fmt.Sprintf("rolled back %s to snapshot %s: %d restored, %d removed", strings.TrimSuffix(t.shown(), "/"),
		render.Plain(r.Snap), r.Restored, r.Removed)
	return r.o.a.PrintSummary(app.Summary{JSON: r, Line: line})
}
