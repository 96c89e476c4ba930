package objectcmd

import (
	"bufio"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/client"
)

// maxDirs limits du's memory use. If there are more directories than this, du drops the deepest level and counts its
// objects only in the parent directories.
const maxDirs = 100_000

func duCommand(a *app.App) *cobra.Command {
	var depth int
	cmd := objectCommand(a, "du [POOL[/PREFIX]]", "Count objects and bytes by pool and directory", cmdline.ArgRange(0, "POOL"), func(cmd *cobra.Command, o *objects, args []string) error {
		if depth < 0 {
			return cmdline.Usagef(cmd, "--depth %d: expected a number of at least 0", depth)
		}
		return withClient(a, cmd, func(ctx context.Context, c *client.Client) error {
			targets := []target{}
			if len(args) == 1 {
				targets = append(targets, parseTarget(args[0]))
			} else {
				m, err := c.Map(ctx, client.MapOptions{Fresh: true})
				if err != nil {
					return err
				}
				for p := range m.Pools() {
					targets = append(targets, target{pool: p.Name})
				}
				if !cmd.Flags().Changed("depth") {
					depth = 0
				}
			}
			all := &usage{Used: []dirUse{}}
			for _, t := range targets {
				if err := o.count(ctx, c, t, depth, all); err != nil {
					return err
				}
			}
			return a.Print(all)
		})
	})
	cmd.Long = `Count objects and bytes by pool and directory, where a directory is a name prefix that ends in a
slash and includes its subdirectories. Without POOL, print the totals of every pool. Sizes include
the keys and values of omaps.

The command lists every object, which takes a few seconds per million. "zeph df" reports totals
instantly, but counts each chunk of a large object separately.`
	cmd.Flags().IntVarP(&depth, "depth", "d", 1, "levels of directories to show below POOL/PREFIX; 0 shows only the total")
	return cmd
}

// usage is the result of du.
type usage struct {
	Used []dirUse `json:"used"`
}

// dirUse counts the objects whose names start with a prefix.
type dirUse struct {
	Pool    string `json:"pool"`
	Prefix  string `json:"prefix"` // empty for all objects
	Objects uint64 `json:"objects"`
	Bytes   uint64 `json:"size_bytes"`
}

func (u *usage) WriteText(w *bufio.Writer) {
	t := render.Columns("OBJECTS", "SIZE", "NAME<")
	for _, f := range u.Used {
		name := f.Pool
		if f.Prefix != "" {
			name = target{f.Pool, f.Prefix}.shown()
		}
		t.Row(render.Count(f.Objects), render.Size(f.Bytes), render.Plain(name))
	}
	t.Write(w)
}

// count computes the usage of the target t and of each directory under it, and appends the results to all.
func (o *objects) count(ctx context.Context, c *client.Client, t target, depth int, all *usage) error {
	p, err := o.pool(ctx, c, t.pool)
	if err != nil {
		return err
	}
	bar := o.a.StartProgress("counting "+t.pool+":", "objects", -1)
	defer bar.End()
	f := dirTotals{base: strings.LastIndex(t.name, "/") + 1, depth: depth, most: maxDirs, used: map[string]*dirUse{}}
	total := dirUse{Pool: t.pool, Prefix: t.name}
	for info, err := range p.List(ctx, client.ListOptions{Prefix: t.name, OmapBytes: true}) {
		if err != nil {
			return err
		}
		total.add(info.Size + info.OmapBytes)
		f.add(info.Name, info.Size+info.OmapBytes)
		bar.Add(1)
	}
	bar.End()
	if f.depth < depth {
		o.a.Warn("%s has more than %d directories: showing only %s", t.shown(), f.most, render.Plural(f.depth, "level"))
	}
	for _, prefix := range slices.Sorted(maps.Keys(f.used)) {
		one := f.used[prefix]
		one.Pool, one.Prefix = t.pool, prefix
		all.Used = append(all.Used, *one)
	}
	all.Used = append(all.Used, total)
	return nil
}

func (f *dirUse) add(size uint64) {
	f.Objects++
	f.Bytes += size
}

// dirTotals counts objects per directory, down to a given depth.
type dirTotals struct {
	base  int // length of the name prefix being counted; slashes within it do not start a level
	depth int // number of directory levels to count
	most  int // maximum number of directories
	used  map[string]*dirUse
}

// add counts an object in all of its parent directories. If there are too many directories, it drops the deepest level.
func (f *dirTotals) add(name string, size uint64) {
	at := f.base
	for range f.depth {
		i := strings.IndexByte(name[at:], '/')
		if i < 0 {
			break
		}
		at += i + 1
		one := f.used[name[:at]]
		if one == nil {
			one = new(dirUse)
			f.used[strings.Clone(name[:at])] = one
		}
		one.add(size)
	}
	for len(f.used) > f.most {
		maps.DeleteFunc(f.used, func(prefix string, _ *dirUse) bool { return strings.Count(prefix[f.base:], "/") == f.depth })
		f.depth--
	}
}
