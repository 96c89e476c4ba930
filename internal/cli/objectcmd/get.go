package objectcmd

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/disk/blocking"
	"zeph/internal/disk/filestat"
	"zeph/internal/disk/private"
	"zeph/internal/run/terminal"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

func getCommand(a *app.App) *cobra.Command {
	var recursive recursion
	var parallel parallelFlag
	var part byteRange
	cmd := objectCommand(a, "get POOL/NAME [FILE|-]", "Download an object, or with -r a whole directory", cmdline.ArgRange(1, "POOL/NAME", "FILE"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			if recursive.isOn && part.isGiven() {
				return cmdline.Usagef(cmd, "-r reads whole objects and cannot be combined with --offset or --length")
			}
			if recursive.isOn {
				if len(args) < 2 {
					return cmdline.Usagef(cmd, "DIR is missing")
				}
				return o.getDir(cmd, recursive.of(args[0]), args[1], parallel.limit())
			}
			t, err := objectTarget(cmd, args[0])
			if err != nil {
				return err
			}
			if part.isGiven() {
				if len(args) < 2 {
					return cmdline.WithAdvice(cmdline.Usagef(cmd, "FILE is missing"), "a byte range needs an explicit file name, or - for stdout")
				}
				return o.getPart(cmd, t, args[1], part)
			}
			to := "."
			if len(args) == 2 {
				to = args[1]
			}
			if info, err := os.Stat(to); err == nil && info.IsDir() {
				name, err := fileName(t)
				if err != nil {
					return err
				}
				to = localPath(to, name)
			}
			return o.getFile(cmd, t, to)
		})
	cmd.Long = `Download an object to a file. The file appears only after the object's checksum has been verified.
Output to stdout (-) starts immediately, so a checksum mismatch is reported at the end.
If stdout is a terminal, binary data is rejected.

` + recursionHelp + `

The objects are downloaded into the directory given as the second argument, with the rest of each name
as its path. If two objects conflict as files, such as a and a/b, or a and A where case is ignored, an
error names the one that is skipped. This saves only the data of one namespace; for a backup, use
zeph pool export.

An existing file is replaced and keeps its mode. For a symbolic link, the target is replaced and the
link remains. Where modes cannot be set, a file is not replaced if more users could then read it.

If zeph put or zeph sync has stored a mode with the object, the file gets no wider permissions than
that, even if it already exists.`
	cmd.Example = "  zeph get demo/cat.jpg copy.jpg    download the object cat.jpg from the pool demo\n" +
		"  zeph get -r demo/photos photos    download everything under photos/ into a directory\n" +
		"  zeph get demo/now -               print an object"
	cmd.Flags().StringVar(&part.offset, "offset", "", "start reading at this `byte` offset, such as 100 or 4K")
	cmd.Flags().StringVar(&part.length, "length", "", "read at most this many `bytes`, such as 100 or 4K")
	recursive.addTo(cmd, "download")
	parallel.addTo(cmd, "objects to transfer", largeInFlight)
	return cmd
}

func catCommand(a *app.App) *cobra.Command {
	return objectCommand(a, "cat POOL/NAME...", "Write objects to stdout", cmdline.AtLeastOneArg("POOL/NAME"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			targets, err := objectTargets(cmd, args)
			if err != nil {
				return err
			}
			return withClient(a, cmd, func(ctx context.Context, c *client.Client) error {
				a.CleansUp.Store(false)
				w := bufio.NewWriterSize(terminal.Output(a.Stdout), 1<<16)
				return o.each(ctx, c, targets, func(p client.Pool, t target) error {
					_, err := p.GetWithState(ctx, t.name, w, o.protectStdout)
					if cut := w.Flush(); cut != nil {
						return stopError{cut}
					}
					return err
				})
			})
		})
}

func objectTargets(cmd *cobra.Command, args []string) ([]target, error) {
	var all []target
	for _, arg := range args {
		t, err := objectTarget(cmd, arg)
		if err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, nil
}

func (o *objects) getFile(cmd *cobra.Command, t target, to string) error {
	return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error {
		info, err := p.Stat(ctx, t.name)
		if errors.Is(err, client.ErrNotFound) && isDirectory(ctx, p, t.name) {
			return cmdline.WithAdvice(err, "to download all objects under it, add -r: zeph get -r %s DIR",
				shell.Quote(strings.TrimSuffix(t.shown(), "/")+"/"))
		}
		if err != nil {
			return err
		}
		bar := startTransfer(o.a, t.name, int64(info.Size), to == "-" && terminal.Is(o.a.Stdout))
		defer bar.End()
		if to == "-" {
			// exit immediately on interrupt: there is no temporary file, and stdout may block forever
			o.a.CleansUp.Store(false)
			_, err = p.GetWithState(ctx, t.name, counted{terminal.Output(o.a.Stdout), bar}, o.protectStdout)
			return err
		}
		if special, err := os.Stat(to); err == nil && !special.Mode().IsRegular() {
			o.a.CleansUp.Store(false) // exit immediately on interrupt, because opening a pipe may block forever
		}
		finish := func(f *localfile.Output, _ *client.State) error { return finishFile(o.a, bar, f, to) }
		if info, err = fetch(ctx, p, t.name, newFileSink(to, bar), filestat.Stat.Limit, finish); err != nil {
			return err
		}
		bar.End()
		return printTransfer(o.a, t, to, info, bar)
	})
}

// protectStdout narrows the mode of a file that stdout is redirected to, before it receives a private object.
func (o *objects) protectStdout(object *client.State) error {
	if stat := statOfObject(object); stat.IsPrivate() {
		private.Restrict(o.a.Stdout, stat.Limit()|0o700)
	}
	return nil
}

// isDirectory reports whether a name is written like a directory, or has objects under it. The search is brief, because
// it only improves an error message.
func isDirectory(ctx context.Context, p client.Pool, name string) bool {
	if strings.HasSuffix(name, "/") {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, err := range p.List(ctx, client.ListOptions{Prefix: name + "/", Limit: 1}) {
		if err == nil {
			return true
		}
	}
	return false
}

// fetch downloads an object to a file. It calls finish to give the file its name, once the whole object has been read
// and its checksum verified. limit returns the permissions that the file may have.
func fetch(ctx context.Context, p client.Pool, name string, sink *fileSink,
	limit func(filestat.Stat) fs.FileMode, finish func(*localfile.Output, *client.State) error) (client.Info, error) {
	defer blocking.Do(sink.discard)
	var object *client.State
	var createErr error
	// The file is created only once its mode is known, because a chmod would not lock out a user who has opened it.
	info, err := p.GetWithState(ctx, name, sink, func(version *client.State) error {
		object = version
		createErr = blocking.Call(func() error { return sink.create(limit(statOfObject(object))) })
		return createErr
	})
	if createErr != nil {
		return client.Info{}, sink.explain(createErr)
	}
	if err != nil {
		return client.Info{}, err
	}
	if err := finish(sink.f, object); err != nil {
		return client.Info{}, sink.explain(err)
	}
	return info, nil
}

// fileSink writes a download to a file, and can start over if that is a temporary file.
type fileSink struct {
	f       *localfile.Output // nil until create has succeeded
	w       io.Writer         // f, behind a check if it is a terminal
	to      string            // destination as given by the user
	bar     *app.Progress
	written int

	open func(limit fs.FileMode) (*localfile.Output, error)
}

func newFileSink(to string, bar *app.Progress) *fileSink {
	open := func(limit fs.FileMode) (*localfile.Output, error) { return localfile.CreateWithin(to, limit) }
	return &fileSink{to: to, bar: bar, open: open}
}

// explain returns the error for a file that could not be created or given its name.
func (s *fileSink) explain(err error) error {
	switch {
	case errors.As(err, new(stopError)):
		return err
	case errors.Is(err, errChangedLocally), errors.Is(err, errNotRegular), errors.Is(err, errDirMoved):
		return localfile.Error(client.QuoteName(s.to), err)
	}
	return localfile.Unwritable(s.to, err)
}

// create opens the file for a version of the object. Each version gets its own temporary file, because their modes may
// differ, but a pipe or device stays open.
func (s *fileSink) create(limit fs.FileMode) error {
	if s.f != nil && !s.f.Replaces() {
		s.f.Restrict(limit | 0o700)
		return nil
	}
	s.discard()
	f, err := s.open(limit)
	if err != nil {
		return err
	}
	s.f, s.w = f, f
	if !f.Replaces() {
		s.w = terminal.Output(f.File)
	}
	return nil
}

func (s *fileSink) discard() {
	if s.f != nil {
		s.f.Discard()
		s.f = nil
	}
}

func (s *fileSink) Write(b []byte) (int, error) {
	n, err := blocking.Get(func() (int, error) { return s.w.Write(b) })
	s.bar.Add(n)
	s.written += n
	if err != nil {
		err = localfile.Error(client.QuoteName(s.to), localfile.Cause(err))
	}
	return n, err
}

// Restart is called when the object is replaced during the read. The next call to create discards what has been
// written.
func (s *fileSink) Restart() error {
	if !s.f.Replaces() {
		return client.ErrChanged
	}
	s.bar.Add(-s.written)
	s.written = 0
	return nil
}
