package objectcmd

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

func lsCommand(a *app.App) *cobra.Command {
	var long bool
	var limit int
	var after string
	cmd := objectCommand(a, "ls [POOL[/PREFIX]]", "List the pools, or a pool's objects", cmdline.ArgRange(0, "POOL"), func(cmd *cobra.Command, o *objects, args []string) error {
		if len(args) == 0 {
			return listPools(a, cmd, long)
		}
		t := parseTarget(args[0])
		paged := cmd.Flags().Changed("limit") || after != ""
		if limit < 0 || (limit == 0 && cmd.Flags().Changed("limit")) {
			return cmdline.Usagef(cmd, "--limit %d: expected a number of at least 1", limit)
		}
		opt := client.ListOptions{Prefix: t.name}
		if limit > 0 {
			opt.Limit = limit + 1 // fetch one extra to learn whether there are more
		}
		if after != "" {
			last, err := base64.RawURLEncoding.DecodeString(after)
			if err != nil || len(last) == 0 {
				return cmdline.WithAdvice(cmdline.Usagef(cmd, "--after %q: not a valid token", after), "the token is \"next\" in the JSON output of the previous zeph ls --limit")
			}
			opt.After = string(last)
		}
		return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error {
			list := &objectList{long: long}
			lost := map[string]bool{}
			for info, err := range p.List(ctx, opt) {
				if isCorrupt(info, err) {
					list.Corrupt = append(list.Corrupt, info.Name)
					lost[info.Name] = info.Lost
					continue
				}
				if err != nil {
					return err
				}
				if limit > 0 && len(list.Objects) == limit {
					list.Next = base64.RawURLEncoding.EncodeToString([]byte(list.Objects[limit-1].Object))
					break
				}
				i := newObjectInfo(target{t.pool, info.Name}, info)
				i.Object = info.Name
				list.Objects = append(list.Objects, i)
			}
			if !paged {
				slices.SortFunc(list.Objects, func(x, y objectInfo) int { return strings.Compare(x.Object, y.Object) })
			}
			if err := a.Print(list); err != nil {
				return err
			}
			if list.Next != "" && a.Output == render.FormatTable {
				if _, err := fmt.Fprintf(a.Stderr, "there are more: --after %s\n", list.Next); err != nil {
					return err
				}
			}
			return reportCorrupt(a, t.pool, list.Corrupt, lost)
		})
	})
	cmd.Long = `List objects, sorted by name. Names that contain newlines, tabs or other unprintable characters are
shown as $'a\nb', a form that all commands accept. Without POOL, list the pools.

With --limit, a large pool can be listed in pages, which are in the cluster's internal order rather
than sorted by name. If there are more objects, the output includes a token ("next" in JSON) that
--after accepts at any later time. Every object that exists throughout the listing appears exactly
once, whatever happens to other objects or to the cluster.`
	cmd.Flags().BoolVarP(&long, "long", "l", false, "also show size, version and modification time")
	cmd.Flags().IntVar(&limit, "limit", 0, "list at most this `number` of objects, and print a continuation token")
	cmd.Flags().StringVar(&after, "after", "", "continue a listing from this `TOKEN`")
	return cmd
}

// listPools prints the names of the pools. Its long and JSON forms are the same as the output of zeph pool ls.
func listPools(a *app.App, cmd *cobra.Command, long bool) error {
	for _, flag := range []string{"limit", "after", "namespace", flagSnap} {
		if cmd.Flags().Changed(flag) {
			return cmdline.Usagef(cmd, "--%s needs a POOL", flag)
		}
	}
	if table, _, err := cmd.Root().Find([]string{"pool", "ls"}); long && err == nil {
		return table.RunE(cmd, nil)
	}
	return app.RunQuery(a, "pool ls", nil, func(w *bufio.Writer, l *status.Pools) {
		for _, p := range l.Pools {
			w.WriteString(render.OneLine(p.Name) + "\n")
		}
	})(cmd, nil)
}

type objectList struct {
	Objects []objectInfo `json:"objects"`
	Next    string       `json:"next,omitempty"`    // continuation token; empty at the end of the listing
	Corrupt []string     `json:"corrupt,omitempty"` // objects omitted because their metadata is corrupt
	long    bool
}

// isCorrupt reports whether a listing entry is an error about a single object whose metadata record is corrupt. The
// listing continues after such an entry.
func isCorrupt(info client.Info, err error) bool { return err != nil && info.Name != "" }

// reportCorrupt prints the names of the corrupt objects that a listing omitted, and returns an error if there are any.
// lost tells which of them a snapshot has lost.
func reportCorrupt(a *app.App, pool string, names []string, lost map[string]bool) error {
	if len(names) == 0 {
		return nil
	}
	advice := "try another snapshot, or a backup"
	for _, name := range names {
		if lost[name] {
			a.Warn("%s: the snapshot has lost it", target{pool, name}.shown())
			continue
		}
		a.Warn("%s: its record is corrupt", target{pool, name}.shown())
		advice = "restore with zeph put, or remove with zeph rm; if the name itself is garbled, zeph pg repair removes the record"
	}
	return cmdline.WithAdvice(fmt.Errorf("skipped %s that cannot be read or repaired", objectsText(len(names))), "%s", advice)
}

func (l *objectList) WriteText(w *bufio.Writer) {
	if !l.long {
		for _, i := range l.Objects {
			w.WriteString(client.QuoteName(i.Object) + "\n")
		}
		return
	}
	t := render.Columns("SIZE", "VERSION", "MODIFIED<", "OBJECT<")
	for _, i := range l.Objects {
		t.Row(render.Size(i.Size), i.Version, i.Modified, client.QuoteName(i.Object))
	}
	t.Write(w)
}
