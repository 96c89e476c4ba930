package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/run/terminal"
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/client"
)

// The commands in this file read and modify byte ranges of an object.

// byteRange holds the flags that select part of an object.
type byteRange struct{ offset, length string }

// isGiven reports whether the user selected a byte range.
func (r *byteRange) isGiven() bool { return r.offset != "" || r.length != "" }

// parse returns the offset and the length. Without --length, the length is the maximum possible value.
func (r *byteRange) parse(cmd *cobra.Command) (from, n uint64, err error) {
	n = 1<<64 - 1
	if r.offset != "" {
		if from, err = units.ParseSize(r.offset); err != nil {
			return 0, 0, cmdline.Usagef(cmd, "--offset: %w", err)
		}
	}
	if r.length != "" {
		if n, err = units.ParseSize(r.length); err != nil {
			return 0, 0, cmdline.Usagef(cmd, "--length: %w", err)
		}
	}
	return from, n, nil
}

// readSmallInput reads a file, or stdin, that must be small enough for a single atomic write.
func readSmallInput(a *app.App, cmd *cobra.Command, path string) ([]byte, error) {
	in, err := openInput(cmd.Context(), a, path)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	data, err := io.ReadAll(io.LimitReader(in, maxAppend+1))
	if err != nil {
		return nil, localfile.Error(path, localfile.Cause(err))
	}
	if len(data) > maxAppend {
		return nil, cmdline.WithAdvice(fmt.Errorf("%s: %s is larger than the limit of %s", cmd.Name(), localfile.DisplayName(path), render.Size(maxAppend)),
			"to store a large object: zeph put")
	}
	return data, nil
}

// putAt writes a file's contents into an object at an offset.
func (o *objects) putAt(cmd *cobra.Command, t target, path, offset string) error {
	off, err := units.ParseSize(offset)
	if err != nil {
		return cmdline.Usagef(cmd, "--offset: %w", err)
	}
	data, err := readSmallInput(o.a, cmd, path)
	if err != nil {
		return err
	}
	return o.change(cmd, t.pool, named(t.name), func(ctx context.Context, p client.Pool) error {
		v, err := p.WriteAt(ctx, t.name, off, data)
		if err != nil {
			return adviseOnParts(err, t)
		}
		return o.a.PrintSummary(app.Summary{
			JSON: map[string]any{"object": t.String(), "offset": off, "written": len(data), "version": v.String()},
			Line: fmt.Sprintf("%s  %s written at %d   version %v", t.shown(), render.Size(uint64(len(data))), off, v),
		})
	})
}

func truncateCommand(a *app.App) *cobra.Command {
	cmd := objectCommand(a, "truncate POOL/NAME SIZE", "Truncate an object, or extend it with zeros", cmdline.ExactArgs("POOL/NAME", "SIZE"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			t, err := objectTarget(cmd, args[0])
			if err != nil {
				return err
			}
			size, err := units.ParseSize(args[1])
			if err != nil {
				return cmdline.Usagef(cmd, "SIZE: %w", err)
			}
			return o.change(cmd, t.pool, named(t.name), func(ctx context.Context, p client.Pool) error {
				v, err := p.Truncate(ctx, t.name, size)
				if err != nil {
					return adviseOnParts(err, t)
				}
				return a.PrintSummary(app.Summary{
					JSON: map[string]any{"object": t.String(), "size": size, "version": v.String()},
					Line: fmt.Sprintf("%s  now %s   version %v", t.shown(), render.Size(size), v),
				})
			})
		})
	cmd.Long = `Truncate an object to a size such as 100 or 4K, or extend it with zeros. The object must exist and
must not be striped, which means that it was stored with at most 4 MiB.`
	return cmd
}

// adviseOnParts adds advice to err if a partial write failed because the object is striped or would become too large.
func adviseOnParts(err error, t target) error {
	if errors.Is(err, client.ErrStriped) {
		return cmdline.WithAdvice(err, "it is larger than 4 MiB and can only be replaced as a whole: zeph get %s FILE, change the file, zeph put %s FILE", shell.Quote(t.shown()), shell.Quote(t.shown()))
	}
	if errors.Is(err, client.ErrTooLarge) {
		return cmdline.WithAdvice(err, "an object that is not striped can hold at most 128 MiB; to store a larger one as a whole: zeph put %s FILE", shell.Quote(t.shown()))
	}
	return err
}

// getPart reads a byte range of an object into a file, or to stdout for "-".
func (o *objects) getPart(cmd *cobra.Command, t target, to string, r byteRange) error {
	from, n, err := r.parse(cmd)
	if err != nil {
		return err
	}
	return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error {
		object, err := p.State(ctx, t.name)
		if err != nil {
			return err
		}
		info := object.Info
		n := min(n, info.Size-min(from, info.Size))
		bar := startTransfer(o.a, t.name, int64(n), to == "-" && terminal.Is(o.a.Stdout))
		defer bar.End()
		if to == "-" {
			// exit immediately on interrupt: there is no temporary file, and stdout may block forever
			o.a.CleansUp.Store(false)
			o.protectStdout(object)
			return copyPart(ctx, p, info, counted{terminal.Output(o.a.Stdout), bar}, from, n)
		}
		f, err := localfile.CreateWithin(to, statOfObject(object).Limit())
		if err != nil {
			return localfile.Unwritable(to, err)
		}
		defer f.Discard()
		if err := copyPart(ctx, p, info, counted{terminal.Output(f.File), bar}, from, n); err != nil {
			return err
		}
		if err := finishFile(o.a, bar, f, to); err != nil {
			return localfile.Unwritable(to, err)
		}
		bar.End()
		return o.a.PrintSummary(app.Summary{
			JSON: map[string]any{"object": t.String(), "offset": from, "read": n, "version": info.Version.String(), "file": to},
			Line: fmt.Sprintf("%s → %s  %s from %d   version %v", t.shown(), to, render.Size(n), from, info.Version),
		})
	})
}

// copyPart writes n bytes of an object to w. It fails if the object changes in the meantime, because the bytes could
// then come from two versions.
func copyPart(ctx context.Context, p client.Pool, info client.Info, w io.Writer, from, n uint64) error {
	buf := make([]byte, min(n, 4<<20))
	for end := from + n; from < end; {
		got, err := p.ReadAt(ctx, info.Name, buf[:min(uint64(len(buf)), end-from)], from)
		if err != nil && err != io.EOF {
			return err
		}
		now, serr := p.Stat(ctx, info.Name)
		if serr != nil {
			return serr
		}
		if now.Version != info.Version || got == 0 {
			return fmt.Errorf("get %s/%s: %w", p.Name(), client.QuoteName(info.Name), client.ErrChanged)
		}
		if _, err := w.Write(buf[:got]); err != nil {
			return err
		}
		from += uint64(got)
	}
	return nil
}
