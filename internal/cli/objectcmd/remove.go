package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/pkg/client"
)

func rmCommand(a *app.App) *cobra.Command {
	var recursive recursion
	var everywhere, yes bool
	cmd := objectCommand(a, "rm POOL/NAME...", "Remove objects, or with -r a whole directory", cmdline.AtLeastOneArg("POOL/NAME"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			if recursive.isOn {
				if len(args) > 1 {
					return cmdline.Usagef(cmd, "-r accepts only one POOL/NAME")
				}
				return o.removeAll(cmd, recursive.of(args[0]), everywhere, yes)
			}
			if everywhere {
				return cmdline.Usagef(cmd, "--all-namespaces requires -r")
			}
			targets, err := objectTargets(cmd, args)
			if err != nil {
				return err
			}
			return withClient(a, cmd, func(ctx context.Context, c *client.Client) error {
				return o.each(ctx, c, targets, func(p client.Pool, t target) error {
					if err := o.checkChange(ctx, cmd, p, named(t.name)); err != nil {
						return err
					}
					return p.Remove(ctx, t.name)
				})
			})
		})
	cmd.Long = "Remove objects.\n\n" + recursionHelp + " An object that is written\nafter it was listed is kept."
	recursive.addTo(cmd, "remove")
	cmd.Flags().BoolVar(&everywhere, "all-namespaces", false, "with -r, remove the objects from every namespace of the pool")
	cmd.MarkFlagsMutuallyExclusive("all-namespaces", "namespace")
	return cmdline.AddYes(cmd, &yes)
}

func (o *objects) removeAll(cmd *cobra.Command, t *selection, everywhere, yes bool) error {
	return o.change(cmd, t.pool, t.scope(everywhere), func(ctx context.Context, p client.Pool) error {
		var names []string
		var found []client.Info
		for info, err := range t.list(ctx, p, everywhere) {
			if err != nil && !isCorrupt(info, err) {
				return err
			}
			names, found = append(names, info.Name), append(found, info)
		}
		if len(names) == 0 && !yes {
			return t.noMatchError("rm")
		}
		if len(names) == 0 && len(t.nearMisses) > 0 { // not an error, because repeating a removal must succeed
			o.a.Warn("%s", t.noMatchText())
		}
		slices.Sort(names)
		err := cmdline.RequireYes(cmd, yes, "%s would be removed from pool %s: %s", objectsText(len(names)), t.pool, someOf(names))
		if err != nil {
			return err
		}
		fails := &failures{a: o.a}
		removed := atomic.Int64{}
		limit := defaultLimit(largeInFlight)
		err = forAllWithin(ctx, limit, slices.Values(found), sizeOfChunks, func(ctx context.Context, object client.Info) (err error) {
			in := p
			if everywhere {
				if in, err = p.Namespace(object.Namespace); err != nil {
					return fails.add(err)
				}
			}
			err = removeListed(ctx, in, object.Name, object.Version)
			if err == nil {
				removed.Add(1)
			}
			if errors.Is(err, client.ErrNotFound) {
				err = nil
			}
			return fails.add(err)
		})
		if err != nil {
			return err
		}
		n := removed.Load()
		return errors.Join(o.a.PrintSummary(app.Summary{JSON: map[string]int64{"removed": n}, Line: "removed " + objectsText(int(n))}), fails.end())
	})
}

// sizeOfChunks returns how much of an object is in chunks, which its removal must remove with further requests.
func sizeOfChunks(object client.Info) uint64 {
	if object.Striped {
		return object.Size
	}
	return 0
}

// removeListed removes the version of an object that a listing reported, but keeps anything written since.
func removeListed(ctx context.Context, p client.Pool, name string, v client.Version) error {
	err := p.RemoveVersion(ctx, name, v)
	if errors.Is(err, client.ErrMismatch) {
		t := target{p.Name(), name}.shown()
		return cmdline.WithAdvice(fmt.Errorf("%s was kept, because it changed after it was listed", t), "to remove it anyway, repeat the command")
	}
	return err
}
