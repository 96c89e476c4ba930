package cephcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/internal/disk/filestat"
	"zeph/internal/run/terminal"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

var radosList = converted(func(l *struct{ Objects []struct{ Object string } }, given arguments) any {
	objects := []object{}
	for _, o := range l.Objects {
		objects = append(objects, object{"namespace": strings.Join(given["NAMESPACE"], ""), "name": o.Object})
	}
	return objects
})

// objectRead is a rados command that reads one object.
type objectRead struct {
	a     *app.App
	pool  client.Pool
	name  string
	given arguments
	out   *bufio.Writer

	format string // see translation.format; most commands ignore it
}

// reading returns a cephAnswer that reads an object and prints plain text regardless of --format, as rados does.
func reading(read func(context.Context, *objectRead) error) *cephAnswer {
	return &cephAnswer{run: func(ctx context.Context, a *app.App, given arguments, t *translation) error {
		c, err := a.Open(ctx, a)
		if err != nil {
			return err
		}
		defer c.Close()
		r := &objectRead{a: a, name: given["OBJECT"][0], given: given, out: bufio.NewWriter(a.Stdout), format: t.format}
		if r.pool, err = c.Pool(ctx, given["POOL"][0]); err != nil {
			return err
		}
		if r.pool, err = r.pool.Namespace(client.UnquoteName(strings.Join(given["NAMESPACE"], ""))); err != nil {
			return err
		}
		if snap := given["SNAP"]; snap != nil {
			if r.pool, err = r.pool.Snap(ctx, snap[0]); err != nil {
				return err
			}
		}
		return errors.Join(read(ctx, r), r.out.Flush())
	}}
}

// line prints an object name or key on its own line. On a terminal, control characters are escaped.
func (r *objectRead) line(text string) {
	if terminal.Is(r.a.Stdout) {
		text = render.Plain(text)
	}
	r.out.WriteString(text + "\n")
}

// dump prints the size and content of an omap value.
func (r *objectRead) dump(value []byte) {
	fmt.Fprintf(r.out, "value (%d bytes) :\n", len(value))
	r.hexdump(value)
	r.out.WriteString("\n")
}

// hexdump prints a value in hexadecimal, 16 bytes per line.
func (r *objectRead) hexdump(value []byte) {
	for at := 0; at < len(value); at += 16 {
		row := slices.Clone(value[at:min(at+16, len(value))])
		half := min(8, len(row))
		fmt.Fprintf(r.out, "%08x  %-23s  %-23s  |", at, fmt.Sprintf("% x", row[:half]), fmt.Sprintf("% x", row[half:]))
		for i, b := range row {
			if b < ' ' || b > '~' {
				row[i] = '.'
			}
		}
		fmt.Fprintf(r.out, "%s|\n", row)
	}
	if len(value) > 0 {
		fmt.Fprintf(r.out, "%08x\n", len(value))
	}
}

var radosStat = reading(func(ctx context.Context, r *objectRead) error {
	info, err := r.pool.Stat(ctx, r.name)
	if err != nil {
		return err
	}
	if r.given[literals][0] == "stat" { // only stat2 shows fractions of a second
		info.Modified = info.Modified.Truncate(time.Second)
	}
	r.line(fmt.Sprintf("%s/%s mtime %s, size %d", r.given["POOL"][0], r.name, osdmap.UnixMilli(info.Modified.UnixMilli()).Timestamp(), info.Size))
	return nil
})

var radosXattrs = reading(func(ctx context.Context, r *objectRead) error {
	attrs, err := r.pool.Xattrs(ctx, r.name)
	// A put adds this for a private file, but scripts expect only the attributes that they have set.
	delete(attrs, filestat.Attr)
	for _, name := range slices.Sorted(maps.Keys(attrs)) {
		r.line(name)
	}
	return err
})

var radosOmap = reading(func(ctx context.Context, r *objectRead) error {
	for entry, err := range r.pool.Omap(ctx, r.name, "") {
		if err != nil {
			return err
		}
		r.line(entry.Key)
		if r.given[literals][0] == "listomapvals" {
			r.dump(entry.Value)
		}
	}
	return nil
})

var radosOmapValue = reading(func(ctx context.Context, r *objectRead) error {
	value, err := r.pool.GetOmap(ctx, r.name, r.given["ATTR"][0])
	if err != nil {
		return err
	}
	if file := r.given["FILE"]; file != nil {
		return r.a.WriteFile(file[0], value)
	}
	r.dump(value)
	return nil
})
