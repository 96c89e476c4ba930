package objectcmd

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/run/daemon"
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
			daemon.LimitHeapGrowth() // the whole listing is held until it is sorted
			list, err := collectObjects(p.List(ctx, opt), limit)
			if err != nil {
				return err
			}
			list.long = long
			if !paged {
				slices.SortFunc(list.entries, func(x, y *listEntry) int { return strings.Compare(x.name, y.name) })
			}
			if err := list.print(a); err != nil {
				return err
			}
			if list.Next != "" && a.Output == render.FormatTable {
				if _, err := fmt.Fprintf(a.Stderr, "there are more: --after %s\n", list.Next); err != nil {
					return err
				}
			}
			return reportCorrupt(a, t.pool, list.Corrupt, list.lost)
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

// objectList is the result of ls.
type objectList struct {
	Objects []objectInfo `json:"objects"`           // always empty; print takes them from entries
	Next    string       `json:"next,omitempty"`    // continuation token; empty at the end of the listing
	Corrupt []string     `json:"corrupt,omitempty"` // objects omitted because their metadata is corrupt

	entries []*listEntry
	lost    map[string]bool // for each corrupt object, whether a snapshot has lost it
	long    bool
}

// listEntry is what ls keeps of each of perhaps millions of objects until it has sorted them.
type listEntry struct {
	name, sum string
	size      uint64
	version   client.Version
	modified  int64 // in Unix milliseconds
	striped   bool
}

func (e *listEntry) info() objectInfo {
	return objectInfo{
		Object: e.name, Size: e.size, Version: e.version.String(), Striped: e.striped, Sum: e.sum,
		Modified: render.Stamp(time.UnixMilli(e.modified)),
	}
}

// collectObjects reads a listing, up to limit objects unless that is 0.
func collectObjects(listing iter.Seq2[client.Info, error], limit int) (*objectList, error) {
	list := &objectList{lost: map[string]bool{}}
	for info, err := range listing {
		if isCorrupt(info, err) {
			list.Corrupt = append(list.Corrupt, info.Name)
			list.lost[info.Name] = info.Lost
			continue
		}
		if err != nil {
			return nil, err
		}
		if limit > 0 && len(list.entries) == limit {
			list.Next = base64.RawURLEncoding.EncodeToString([]byte(list.entries[limit-1].name))
			break
		}
		list.entries = append(list.entries, &listEntry{
			name: strings.Clone(info.Name), // which would keep its whole page in memory
			sum:  strings.Clone(info.Sum), size: info.Size, version: info.Version, modified: info.Modified.UnixMilli(), striped: info.Striped,
		})
	}
	return list, nil
}

// print formats the objects one at a time.
func (l *objectList) print(a *app.App) error {
	if a.Output == render.FormatTable || len(l.entries) == 0 {
		return a.Print(l)
	}
	l.Objects = []objectInfo{}
	return writeLongList(a.Stdout, a.Output, l, "objects", func(yield func(objectInfo) bool) {
		for _, e := range l.entries {
			if !yield(e.info()) {
				return
			}
		}
	})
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
		for _, e := range l.entries {
			w.WriteString(client.QuoteName(e.name) + "\n")
		}
		return
	}
	// This is the layout of a render.Table, which would hold every cell in memory.
	size, version, modified := len("SIZE"), len("VERSION"), len("MODIFIED")
	for _, e := range l.entries {
		i := e.info()
		size, version, modified = max(size, len(render.Size(i.Size))), max(version, len(i.Version)), max(modified, len(i.Modified))
	}
	fmt.Fprintf(w, "%-*s  %-*s  %-*s  OBJECT\n", size, "SIZE", version, "VERSION", modified, "MODIFIED")
	for _, e := range l.entries {
		i := e.info()
		fmt.Fprintf(w, "%*s  %*s  %-*s  %s\n", size, render.Size(i.Size), version, i.Version, modified, i.Modified, client.QuoteName(e.name))
	}
}
