package objectcmd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/run/terminal"
	"zeph/pkg/client"
)

// pairs is a list of key-value pairs: an object's xattrs or omap entries.
type pairs []pair

type pair struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

func (all pairs) WriteText(w *bufio.Writer) {
	for _, p := range all {
		fmt.Fprintf(w, "%s  %s\n", client.QuoteName(p.Name), strconv.Quote(p.Value))
	}
}

// value returns an argument as bytes, or the data from stdin for "-".
func value(a *app.App, arg string) ([]byte, error) {
	if arg != "-" {
		return []byte(arg), nil
	}
	return io.ReadAll(io.LimitReader(terminal.Input(a.Stdin, a.Stderr), maxAppend))
}

// oneObjectCommand returns a command for one object. run gets the arguments after POOL/NAME.
func oneObjectCommand(a *app.App, use, short string, args cobra.PositionalArgs, run func(context.Context, client.Pool, string, []string) error) *cobra.Command {
	return objectCommand(a, use, short, args, func(cmd *cobra.Command, o *objects, args []string) error {
		t, err := objectTarget(cmd, args[0])
		if err != nil {
			return err
		}
		work := func(ctx context.Context, p client.Pool) error { return run(ctx, p, t.name, args[1:]) }
		if cmdline.EffectOf(cmd) == cmdline.Looks {
			return o.with(cmd, t.pool, work)
		}
		return o.change(cmd, t.pool, named(t.name), work)
	})
}

func xattrCommand(a *app.App) *cobra.Command {
	return cmdline.Group("xattr", "Show and change an object's extended attributes",
		withSnap(oneObjectCommand(a, "ls POOL/NAME", "List an object's attributes", cmdline.ExactArgs("POOL/NAME"), func(ctx context.Context, p client.Pool, name string, _ []string) error {
			attrs, err := p.Xattrs(ctx, name)
			if err != nil {
				return err
			}
			all := pairs{}
			for _, k := range slices.Sorted(maps.Keys(attrs)) {
				all = append(all, pair{k, string(attrs[k])})
			}
			return a.Print(all)
		})),
		withSnap(oneObjectCommand(a, "get POOL/NAME ATTR", "Write an attribute's value to stdout", cmdline.ExactArgs("POOL/NAME", "ATTR"),
			func(ctx context.Context, p client.Pool, name string, args []string) error {
				v, err := p.GetXattr(ctx, name, client.UnquoteName(args[0]))
				if err != nil {
					return err
				}
				return raw(a, v)
			})),
		withForce(oneObjectCommand(a, "set POOL/NAME ATTR VALUE|-", "Set an attribute; a VALUE of - reads stdin", cmdline.ExactArgs("POOL/NAME", "ATTR", "VALUE"),
			func(ctx context.Context, p client.Pool, name string, args []string) error {
				v, err := value(a, args[1])
				if err != nil {
					return err
				}
				return p.SetXattr(ctx, name, client.UnquoteName(args[0]), v)
			})),
		withForce(oneObjectCommand(a, "rm POOL/NAME ATTR", "Remove an attribute", cmdline.ExactArgs("POOL/NAME", "ATTR"),
			func(ctx context.Context, p client.Pool, name string, args []string) error {
				return p.RemoveXattr(ctx, name, client.UnquoteName(args[0]))
			})),
	)
}

// raw writes a value to stdout verbatim. If stdout is a terminal, it instead escapes the value and adds a newline.
func raw(a *app.App, v []byte) error {
	if terminal.Is(a.Stdout) {
		v = append([]byte(render.Plain(string(v))), '\n')
	}
	_, err := terminal.Output(a.Stdout).Write(v)
	return err
}

func omapCommand(a *app.App) *cobra.Command {
	return cmdline.Group("omap", "Show and change an object's omap, a sorted key-value map",
		withSnap(oneObjectCommand(a, "ls POOL/NAME", "List the keys and values in an object's omap", cmdline.ExactArgs("POOL/NAME"), func(ctx context.Context, p client.Pool, name string, _ []string) error {
			all := pairs{}
			for row, err := range p.Omap(ctx, name, "") {
				if err != nil {
					return err
				}
				all = append(all, pair{row.Key, string(row.Value)})
			}
			return a.Print(all)
		})),
		withSnap(oneObjectCommand(a, "get POOL/NAME KEY", "Write the value of an omap key to stdout", cmdline.ExactArgs("POOL/NAME", "KEY"),
			func(ctx context.Context, p client.Pool, name string, args []string) error {
				v, err := p.GetOmap(ctx, name, client.UnquoteName(args[0]))
				if err != nil {
					return err
				}
				return raw(a, v)
			})),
		withForce(oneObjectCommand(a, "set POOL/NAME KEY VALUE|-", "Set an omap key; a VALUE of - reads stdin", cmdline.ExactArgs("POOL/NAME", "KEY", "VALUE"),
			func(ctx context.Context, p client.Pool, name string, args []string) error {
				v, err := value(a, args[1])
				if err != nil {
					return err
				}
				return p.SetOmap(ctx, name, map[string][]byte{client.UnquoteName(args[0]): v})
			})),
		withForce(oneObjectCommand(a, "rm POOL/NAME KEY...", "Remove keys from an object's omap", cmdline.AtLeastOneArg("POOL/NAME"),
			func(ctx context.Context, p client.Pool, name string, args []string) error {
				for i, key := range args {
					args[i] = client.UnquoteName(key)
				}
				return p.RemoveOmap(ctx, name, args...)
			})),
		withForce(oneObjectCommand(a, "clear POOL/NAME", "Remove all keys from an object's omap", cmdline.ExactArgs("POOL/NAME"),
			func(ctx context.Context, p client.Pool, name string, _ []string) error {
				_, err := p.Apply(ctx, name, new(client.Write).ClearOmap())
				return err
			})),
	)
}
