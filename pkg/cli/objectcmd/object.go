package objectcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/shell"
	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
	"zeph/pkg/client"
	"zeph/pkg/placement"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

func statCommand(a *app.App) *cobra.Command {
	return objectCommand(a, "stat POOL/NAME...", "Show the size, version, checksum and placement of objects", cmdline.AtLeastOneArg("POOL/NAME"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			targets, err := objectTargets(cmd, args)
			if err != nil {
				return err
			}
			return withClient(a, cmd, func(ctx context.Context, c *client.Client) error {
				all := objectInfos{}
				err := o.each(ctx, c, targets, func(p client.Pool, t target) error {
					info, err := p.Stat(ctx, t.name)
					if err != nil {
						return err
					}
					i := newObjectInfo(t, info)
					if err := o.place(ctx, c, p, t.name, &i); err != nil {
						return err
					}
					if info.Corrupt || info.Striped {
						i.UncheckedChunks, err = probe(ctx, a, p, t.name)
					}
					all = append(all, i)
					return err
				})
				if len(all) == 0 {
					return err
				}
				return errors.Join(a.Print(all), err)
			})
		})
}

// probe returns an error if an object is known to be corrupt. It warns about the chunks that it cannot check, and
// returns their number.
func probe(ctx context.Context, a *app.App, p client.Pool, name string) (unchecked int, err error) {
	unchecked, err = p.ProbeAvailable(ctx, name)
	if err == nil && unchecked > 0 {
		a.Warn("%s/%s: %s could not be reached to check for known corruption; see: zeph health",
			p.Name(), client.QuoteName(name), units.CountText(unchecked, "chunk"))
	}
	return unchecked, err
}

// place looks up the named object's PG and OSDs, and stores them in i.
func (o *objects) place(ctx context.Context, c *client.Client, p client.Pool, name string, i *objectInfo) error {
	m, err := c.Map(ctx, client.MapOptions{})
	if err != nil {
		return err
	}
	pool, ok := m.Pool(p.ID())
	if !ok {
		return nil
	}
	mapper, err := placement.New(m)
	if err != nil {
		return err
	}
	pg := placement.Object{Name: name, Namespace: client.UnquoteName(o.namespace)}.PG(&pool)
	i.PG = pg.String()
	at := mapper.Map(new(placement.Scratch), &pool, pg)
	for _, osd := range at.ActingMembers() {
		i.Acting = append(i.Acting, int32(osd))
	}
	return nil
}

type objectInfos []objectInfo

func (all objectInfos) WriteText(w *bufio.Writer) {
	for n, i := range all {
		if n > 0 {
			w.WriteByte('\n')
		}
		form := "not striped"
		if i.Striped {
			form = "striped"
		}
		for _, line := range [][2]string{
			{"object", i.shown}, {"size", fmt.Sprintf("%d (%s), %s", i.Size, render.Size(i.Size), form)}, {"version", i.Version},
			{"modified", i.Modified}, {"xxh64", i.Sum}, {"pg", i.PG}, {"acting", fmt.Sprint(i.Acting)},
		} {
			if line[1] != "" {
				fmt.Fprintf(w, "%-9s %s\n", line[0], line[1])
			}
		}
	}
}

func rmCommand(a *app.App) *cobra.Command {
	var recursive, everywhere, yes bool
	cmd := objectCommand(a, "rm POOL/NAME...", "Remove objects, or with -r all objects with a prefix", cmdline.AtLeastOneArg("POOL/NAME"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			if recursive {
				if len(args) > 1 {
					return cmdline.Usagef(cmd, "-r accepts only one prefix")
				}
				return o.removeAll(cmd, parseTarget(args[0]), everywhere, yes)
			}
			if everywhere {
				return cmdline.Usagef(cmd, "--all-namespaces requires -r")
			}
			targets, err := objectTargets(cmd, args)
			if err != nil {
				return err
			}
			return withClient(a, cmd, func(ctx context.Context, c *client.Client) error {
				return o.each(ctx, c, targets, func(p client.Pool, t target) error { return p.Remove(ctx, t.name) })
			})
		})
	cmd.Long = `Remove objects. With -r, remove all objects whose names start with NAME. Note that demo/photos also
matches photos.tar, whereas demo/photos/ matches only the directory. An object that is written after
it was listed is kept.`
	cmd.Flags().BoolVarP(&recursive, "recursive", "r", false, "remove all objects whose names start with NAME")
	cmd.Flags().BoolVar(&everywhere, "all-namespaces", false, "with -r, remove the objects from every namespace of the pool")
	cmd.MarkFlagsMutuallyExclusive("all-namespaces", "namespace")
	return cmdline.AddYes(cmd, &yes)
}

func (o *objects) removeAll(cmd *cobra.Command, t target, everywhere, yes bool) error {
	return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error {
		var names []string
		var found []client.Info
		for info, err := range p.List(ctx, client.ListOptions{Prefix: t.name, AllNamespaces: everywhere}) {
			if err != nil && !isCorrupt(info, err) {
				return err
			}
			names, found = append(names, info.Name), append(found, info)
		}
		if len(names) == 0 && !yes {
			return noMatchError("rm", t)
		}
		slices.Sort(names)
		if err := cmdline.RequireYes(cmd, yes, "%s with the prefix %q would be removed from pool %s: %s", objectsText(len(names)), t.name,
			t.pool, someOf(names, t.name)); err != nil {
			if alone := t.name + "/"; slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, alone) }) {
				err = cmdline.WithAdvice(err, "to confirm, add --yes; for the directory only, use %s", target{t.pool, alone}.shown())
			}
			return err
		}
		fails := &failures{a: o.a}
		removed := atomic.Int64{}
		err := forEachParallel(ctx, 8, found, func(ctx context.Context, object client.Info) (err error) {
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

// removeListed removes the version of an object that a listing reported, but keeps anything written since.
func removeListed(ctx context.Context, p client.Pool, name string, v client.Version) error {
	err := p.RemoveVersion(ctx, name, v)
	if errors.Is(err, client.ErrMismatch) {
		t := target{p.Name(), name}.shown()
		return cmdline.WithAdvice(fmt.Errorf("%s was kept, because it changed after it was listed", t), "to remove it anyway, repeat the command")
	}
	return err
}

// objectsText formats a number of objects.
func objectsText(n int) string { return render.Plural(n, "object") }

// someOf formats up to five of the names that matched prefix, and counts the rest. Names that are not under prefix+"/"
// are listed first, because the user may not expect them to match: the prefix "logs" also matches "logs-old".
func someOf(names []string, prefix string) string {
	const most = 5
	var inside, some []string
	for _, name := range names {
		if strings.HasPrefix(name, prefix+"/") {
			inside = append(inside, name)
		} else if len(some) < most {
			some = append(some, client.QuoteName(name))
		}
	}
	for _, name := range inside[:min(len(inside), most-len(some))] {
		some = append(some, client.QuoteName(name))
	}
	if more := len(names) - len(some); more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(some, ", "), more)
	}
	return strings.Join(some, ", ")
}

// maxAppend is the maximum number of bytes that one command can append to an object, or store as an xattr or omap
// value.
const maxAppend = 16 << 20

func appendCommand(a *app.App) *cobra.Command {
	return objectCommand(a, "append POOL/NAME FILE|-", "Atomically append a file or stdin to an object", cmdline.ExactArgs("POOL/NAME", "FILE"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			t, err := objectTarget(cmd, args[0])
			if err != nil {
				return err
			}
			data, err := readSmallInput(a, cmd, args[1])
			if err != nil {
				return err
			}
			return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error {
				v, err := p.Append(ctx, t.name, data)
				if err != nil {
					return err
				}
				return a.PrintSummary(app.Summary{
					JSON: map[string]any{"object": t.String(), "appended": len(data), "version": v.String()},
					Line: fmt.Sprintf("%s  %s appended   version %v", t.shown(), render.Size(uint64(len(data))), v),
				})
			})
		})
}

func casCommand(a *app.App) *cobra.Command {
	var version string
	var absent bool
	cmd := objectCommand(a, "cas POOL/NAME FILE|- --version V", "Replace an object only if its version still matches (compare and swap)",
		cmdline.ExactArgs("POOL/NAME", "FILE"), func(cmd *cobra.Command, o *objects, args []string) error {
			t, err := objectTarget(cmd, args[0])
			if err != nil {
				return err
			}
			opt := client.PutOptions{IfAbsent: absent}
			switch v, err := parseVersion(version); {
			case absent == (version != ""):
				return cmdline.Usagef(cmd, "expected --version V, with a version from zeph stat, or --absent")
			case err != nil:
				return cmdline.Usagef(cmd, "--version: %w", err)
			case !absent:
				opt.IfVersion = &v
			}
			err = o.putFile(cmd, t, args[1], opt)
			if errors.Is(err, client.ErrMismatch) || errors.Is(err, client.ErrExists) || errors.Is(err, client.ErrNotFound) {
				return cmdline.WithAdvice(err, "nothing was changed; to see the object: zeph stat %s", shell.Quote(t.shown()))
			}
			return err
		})
	cmd.Long = `Replace an object with a file, or with stdin (-), only if it still has version V, so that concurrent
writers do not overwrite each other's changes. With --absent instead of --version, create the object
only if it does not exist.`
	cmd.Flags().StringVar(&version, "version", "", "the expected version `V`, as printed by zeph stat")
	cmd.Flags().BoolVar(&absent, "absent", false, "create the object only if it does not exist")
	return cmd
}

func parseVersion(s string) (v wire.PGVersion, err error) {
	if s == "" {
		return v, nil
	}
	if _, err := fmt.Sscanf(s, "%d'%d", &v.Epoch, &v.Seq); err != nil || v.String() != s {
		return v, fmt.Errorf("version %q: expected the form 12'345", s)
	}
	return v, nil
}

func gcCommand(a *app.App) *cobra.Command {
	var opt client.GCOptions
	cmd := objectCommand(a, "gc POOL", "Remove the leftovers of interrupted uploads", cmdline.ExactArgs("POOL"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			return o.with(cmd, args[0], func(ctx context.Context, p client.Pool) error {
				res, err := p.GC(ctx, opt)
				if err != nil {
					return err
				}
				verb := "removed"
				if opt.DryRun {
					verb = "would remove"
				}
				return a.PrintSummary(app.Summary{JSON: res, Line: fmt.Sprintf("%s %s (%s) of %s, and %s; skipped %s that may be in progress",
					verb, render.Plural(res.Pieces, "chunk"), render.Size(res.Bytes), render.Plural(res.Generations, "put"),
					render.Plural(res.Notes, "note"), render.Plural(res.Young, "put"))})
			})
		})
	cmd.Long = `Remove the leftovers of interrupted uploads.

A put stores a large object in chunks, which become the object only in its last step, so an
interrupted put leaves chunks that belong to no object. gc removes them from all namespaces of the
pool. If such a put is in fact still in progress, it fails with an error and the object is left
unchanged.`
	// Hide --namespace because gc covers all namespaces. MarkHidden fails only for an unknown flag.
	_ = cmd.Flags().MarkHidden("namespace")
	cmd.Flags().DurationVar(&opt.Older, "older", time.Hour, "skip puts that were active within this `duration`, since they may still be in progress")
	cmd.Flags().BoolVar(&opt.DryRun, "dry-run", false, "only print what would be removed")
	return cmd
}
