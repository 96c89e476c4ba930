package objectcmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/client"
)

func snapRollbackCommand(a *app.App) *cobra.Command {
	var recursive recursion
	var yes, dryRun bool
	cmd := objectCommand(a, "rollback POOL/NAME SNAP", "Restore an object from a snapshot, or with -r a directory or a pool",
		cmdline.ExactArgs("POOL/NAME", "SNAP"), func(cmd *cobra.Command, o *objects, args []string) error {
			t := recursive.of(args[0])
			if _, err := t.named(cmd); err != nil && !recursive.isOn {
				return cmdline.WithAdvice(err, "expected POOL/NAME, such as demo/cat.jpg; to roll back a whole pool, add -r")
			}
			return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error {
				snap, err := p.Snap(ctx, args[1])
				if err != nil {
					return err
				}
				r := &rollback{o: o, pool: p, snap: snap, target: t, isRecursive: recursive.isOn, Target: t.String(), Snap: args[1], DryRun: dryRun}
				r.allNamespaces = r.isRecursive && t.name == "" && !cmd.Flags().Changed("namespace")
				if err := r.checkNotGateways(ctx, cmd); err != nil {
					return err
				}
				todo, err := r.plan(ctx)
				if err != nil {
					return err
				}
				if dryRun {
					return cmp.Or(r.show(todo), r.lostError())
				}
				if r.isRecursive && len(todo) > 0 {
					if err := r.confirm(cmd, todo, yes); err != nil {
						return err
					}
				}
				return cmp.Or(r.run(ctx, todo), r.lostError())
			})
		})
	cmd.Long = `Restore an object's data, attributes, omap and modification time from a snapshot. If the snapshot does
not contain the object, it is removed. Objects that already match the snapshot are skipped.

` + recursionHelp + `

The objects are rolled back one by one; if that is interrupted, repeat it. A whole pool is rolled back
with all of its namespaces unless --namespace selects one. For S3 buckets, use zeph-s3 restore.`
	recursive.addTo(cmd, "roll back")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only list the objects that would be restored or removed")
	return cmdline.AddYes(cmd, &yes)
}

// rollback holds the state and the result of one "snap rollback" command.
type rollback struct {
	o             *objects
	pool, snap    client.Pool
	target        *selection
	isRecursive   bool // otherwise only the object with the target's own name is rolled back
	allNamespaces bool
	lost          []string // names of the objects that the snapshot has lost; they are left as they are

	Target    string `json:"target"`
	Snap      string `json:"snapshot"`
	Restored  int64  `json:"restored"`  // number of objects restored to their content in the snapshot
	Removed   int64  `json:"removed"`   // number of objects that were removed because the snapshot does not contain them
	Unchanged int64  `json:"unchanged"` // number of objects that already matched the snapshot

	DryRun  bool              `json:"dry_run,omitempty"`
	Changes []*rollbackChange `json:"changes,omitempty"` // set only in a dry run
}

// rollbackChange is what a rollback does to one object.
type rollbackChange struct {
	Namespace string `json:"namespace,omitempty"` // set only if all namespaces are rolled back
	Name      string `json:"name"`
	Action    string `json:"action"` // actionRestore, actionRemove, or empty if the object matches
	unsure    bool   // only the content can tell whether the object matches
	size      uint64 // the larger of its sizes now and in the snapshot, in bytes, if it was listed
}

// eachChange calls work for each change, several at a time, until a call returns an error.
func eachChange(ctx context.Context, todo []*rollbackChange, work func(context.Context, *rollbackChange) error) error {
	size := func(c *rollbackChange) uint64 { return c.size }
	return forAllWithin(ctx, defaultLimit(largeInFlight), slices.Values(todo), size, work)
}

const (
	actionRestore = "restore"
	actionRemove  = "remove"
)

// plan returns the changes that the rollback has to make, sorted by name.
func (r *rollback) plan(ctx context.Context) ([]*rollbackChange, error) {
	find := r.findOne
	if r.isRecursive {
		find = r.findAll
	}
	todo, err := find(ctx)
	if err != nil {
		return nil, err
	}
	err = eachChange(ctx, todo, func(ctx context.Context, c *rollbackChange) error {
		if !c.unsure {
			return nil
		}
		p, err := r.poolOf(c)
		if err != nil {
			return err
		}
		differs, err := p.Differs(ctx, c.Name, r.snap)
		if r.isRecursive && errors.Is(err, client.ErrDamaged) {
			return nil // run reports it
		}
		if !differs {
			c.Action = ""
		}
		return err
	})
	all := len(todo)
	todo = slices.DeleteFunc(todo, func(c *rollbackChange) bool { return c.Action == "" })
	r.Unchanged += int64(all - len(todo))
	slices.SortFunc(todo, func(a, b *rollbackChange) int {
		return cmp.Or(strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name))
	})
	return todo, err
}

func (r *rollback) findOne(ctx context.Context) ([]*rollbackChange, error) {
	c := &rollbackChange{Name: r.target.name, Action: actionRestore, unsure: true}
	_, err := r.snap.Stat(ctx, c.Name)
	if errors.Is(err, client.ErrNotFound) {
		c.Action, c.unsure = actionRemove, false
		if _, err = r.pool.Stat(ctx, c.Name); errors.Is(err, client.ErrDamaged) {
			err = nil
		}
	}
	return []*rollbackChange{c}, err
}

// findAll returns the selected objects whose current version is not their version in the snapshot.
func (r *rollback) findAll(ctx context.Context) (todo []*rollbackChange, err error) {
	type name struct{ namespace, name string }
	inSnap := map[name]client.Info{}
	for info, err := range r.target.list(ctx, r.snap, r.allNamespaces) {
		if err != nil && !isCorrupt(info, err) {
			return nil, err
		}
		inSnap[name{info.Namespace, info.Name}] = info
		if info.Lost {
			r.lost = append(r.lost, info.Name)
		}
	}
	for now, err := range r.target.list(ctx, r.pool, r.allNamespaces) {
		if err != nil && !isCorrupt(now, err) {
			return nil, err
		}
		was, ok := inSnap[name{now.Namespace, now.Name}]
		delete(inSnap, name{now.Namespace, now.Name})
		if was.Lost {
			continue
		}
		if ok && err == nil && was.Version == now.Version {
			r.Unchanged++
			continue
		}
		c := &rollbackChange{Namespace: now.Namespace, Name: now.Name, Action: actionRemove, size: max(now.Size, was.Size)}
		if ok {
			c.Action, c.unsure = actionRestore, was.Size == now.Size && was.Modified.Equal(now.Modified)
		}
		todo = append(todo, c)
	}
	for gone, was := range inSnap {
		if !was.Lost {
			todo = append(todo, &rollbackChange{Namespace: gone.namespace, Name: gone.name, Action: actionRestore, size: was.Size})
		}
	}
	if len(todo)+len(r.lost) == 0 && r.Unchanged == 0 && r.target.name != "" {
		return nil, r.target.noMatchError("snap rollback")
	}
	return todo, nil
}

// lostError returns an error if the rollback is incomplete because its snapshot is.
func (r *rollback) lostError() error {
	if len(r.lost) == 0 {
		return nil
	}
	slices.Sort(r.lost)
	return fmt.Errorf("snapshot %s has lost %s, which the rollback leaves unchanged: %s; try another snapshot, or a backup",
		r.Snap, objectsText(len(r.lost)), someOf(r.lost))
}

func (r *rollback) poolOf(c *rollbackChange) (client.Pool, error) {
	if r.allNamespaces {
		return r.pool.Namespace(c.Namespace)
	}
	return r.pool, nil
}

func (r *rollback) confirm(cmd *cobra.Command, todo []*rollbackChange, yes bool) error {
	names := make([]string, len(todo))
	for i, c := range todo {
		names[i] = c.Name
	}
	slices.Sort(names)
	return cmdline.RequireYes(cmd, yes, "%s in pool %s would lose all changes since snapshot %s: %s",
		objectsText(len(names)), r.target.pool, r.Snap, someOf(names))
}

// show prints the result of a dry run.
func (r *rollback) show(todo []*rollbackChange) error {
	for _, c := range todo {
		if c.Action == actionRemove {
			r.Removed++
		}
	}
	r.Changes, r.Restored = todo, int64(len(todo))-r.Removed
	return r.o.a.Print(r)
}

func (r *rollback) WriteText(w *bufio.Writer) {
	for _, c := range r.Changes {
		fmt.Fprintf(w, "%-7s %s", c.Action, render.Plain(c.Name))
		if c.Namespace != "" {
			fmt.Fprintf(w, " (namespace %s)", render.Plain(c.Namespace))
		}
		w.WriteByte('\n')
	}
	fmt.Fprintln(w, r.summary("would roll back"))
}

func (r *rollback) summary(verb string) string {
	line := fmt.Sprintf("%s %s to snapshot %s: %d restored, %d removed", verb, strings.TrimSuffix(r.target.shown(), "/"),
		render.Plain(r.Snap), r.Restored, r.Removed)
	if r.Unchanged > 0 {
		line += fmt.Sprintf(", %d unchanged", r.Unchanged)
	}
	return line
}

// run makes the changes and prints the result. It stops at the first failure, except that a recursive rollback
// continues past objects that the snapshot cannot provide, because repeating it would not help. The removals come
// first, because they free space.
func (r *rollback) run(ctx context.Context, todo []*rollbackChange) error {
	bar := r.o.a.StartProgress(r.target.shown(), "", -1)
	defer bar.End()
	var restored, removed atomic.Int64
	var mu sync.Mutex // guards r.lost and the warnings
	for _, action := range []string{actionRemove, actionRestore} {
		some := slices.DeleteFunc(slices.Clone(todo), func(c *rollbackChange) bool { return c.Action != action })
		err := eachChange(ctx, some, func(ctx context.Context, c *rollbackChange) error {
			p, err := r.poolOf(c)
			if err != nil {
				return err
			}
			info, err := p.Rollback(ctx, c.Name, r.snap, client.PutOptions{Progress: bar.Add})
			switch {
			case err == nil && info.Name == "":
				removed.Add(1)
			case err == nil:
				restored.Add(1)
			case errors.Is(err, client.ErrNotFound) && action == actionRemove:
				return nil // the object was removed after it was listed
			case errors.Is(err, client.ErrDamaged) && action == actionRestore && r.isRecursive: // a listing does not check chunks
				mu.Lock()
				defer mu.Unlock()
				r.lost = append(r.lost, c.Name)
				bar.Clear()
				r.o.a.Warn("%s", render.OneLine(err.Error()))
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	bar.End()
	r.Restored, r.Removed = restored.Load(), removed.Load()
	return r.o.a.PrintSummary(app.Summary{JSON: r, Line: r.summary("rolled back")})
}
