package objectcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/placement"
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

// objectsText formats a number of objects.
func objectsText(n int) string { return render.Plural(n, "object") }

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
			return o.change(cmd, t.pool, named(t.name), func(ctx context.Context, p client.Pool) error {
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
