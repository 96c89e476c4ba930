package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/backup"
	"zeph/internal/backup/s3pools"
	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/disk/durable"
	"zeph/internal/disk/private"
	"zeph/internal/run/terminal"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// PoolCommands returns the subcommands of "zeph pool" that move a pool's objects.
func PoolCommands(a *app.App) []*cobra.Command {
	return []*cobra.Command{withSnap(exportCommand(a)), withForce(importCommand(a)), withForce(withSnap(poolCopyCommand(a)))}
}

// archiveJob is the state of one export, import or copy.
type archiveJob struct {
	*objects
	opt   client.ImportOptions
	fails *failures

	everywhere bool // --all-namespaces

	// See fromCut.
	isTemporary bool    // the source is a temporary snapshot
	whyLive     error   // why there is no snapshot; nil if there is one
	expected    *census // nil if there is a snapshot
}

// archiveCommand returns a command that works on all namespaces unless --namespace selects one.
func archiveCommand(a *app.App, use, short string, args cobra.PositionalArgs, run func(*cobra.Command, *archiveJob, []string) error) (*cobra.Command, *archiveJob) {
	j := &archiveJob{fails: &failures{a: a}}
	cmd := objectCommand(a, use, short, args, func(cmd *cobra.Command, o *objects, args []string) error {
		if j.opt.Overwrite && j.opt.SkipExisting {
			return cmdline.Usagef(cmd, "--overwrite and --skip-existing are mutually exclusive")
		}
		j.objects, j.opt.Namespace, j.opt.Prefix = o, o.onlyNamespace(cmd), client.UnquoteName(j.opt.Prefix)
		if j.everywhere && !j.opt.Overwrite {
			return cmdline.Usagef(cmd, "--all-namespaces requires --overwrite")
		}
		if cmd.Flags().Changed("prefix") && j.opt.Namespace == nil && !j.everywhere {
			j.opt.OverwriteOnly = new("")
		}
		return run(cmd, j, args)
	})
	cmd.Flags().Lookup("namespace").Usage = "only the objects in the namespace `NAME` (default all namespaces)"
	cmd.Flags().StringVar(&j.opt.Prefix, "prefix", "", "only the objects whose names start with `PREFIX`")
	return cmd, j
}

// onlyNamespace returns the value of --namespace, or nil if the flag was not given.
func (o *objects) onlyNamespace(cmd *cobra.Command) *string {
	if !cmd.Flags().Changed("namespace") {
		return nil
	}
	return new(client.UnquoteName(o.namespace))
}

func (j *archiveJob) addOverwrite(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&j.opt.Overwrite, "overwrite", false, "replace existing objects that differ")
	cmd.Flags().BoolVar(&j.opt.SkipExisting, "skip-existing", false, "leave existing objects as they are, without an error")
	cmd.Flags().BoolVar(&j.everywhere, "all-namespaces", false, "with --prefix, overwrite in every namespace, not only in the default one")
	cmd.MarkFlagsMutuallyExclusive("all-namespaces", "namespace")
}

// scope returns the objects that an import or a copy may write.
func (j *archiveJob) scope() s3pools.Scope {
	scope := under(j.opt.Prefix, j.opt.Namespace == nil)
	scope.OnlyAdds = !j.opt.Overwrite
	return scope
}

// start shows the progress towards total bytes of archive, or -1 if that is unknown, and prints failures as they occur.
func (j *archiveJob) start(what string, total int64) *app.Progress {
	bar, done := j.a.StartProgress(what, "", total), 0
	j.fails.bar = bar
	j.opt.Done = func(err error) error {
		done++
		bar.Label(fmt.Sprintf("%s: %s,", what, objectsText(done)))
		switch {
		case errors.Is(err, client.ErrExists) && j.opt.Overwrite:
			err = cmdline.WithAdvice(err, "with --prefix, --overwrite applies only to the default namespace; "+
				"select another with --namespace NAME, or all with --all-namespaces")
		case errors.Is(err, client.ErrExists):
			err = cmdline.WithAdvice(err,
				"to replace the objects that differ, add --overwrite; to keep them, use --skip-existing")
		case errors.Is(err, client.ErrChanged):
			err = cmdline.WithAdvice(err, "pause the writers, and repeat the command")
		}
		return j.fails.add(err)
	}
	return bar
}

// archiveResult is the result of an export, import or copy.
type archiveResult struct {
	Pool      string  `json:"pool,omitempty"`
	File      string  `json:"file,omitempty"`
	Source    string  `json:"source_pool"`
	Snapshot  string  `json:"snapshot,omitempty"`
	Created   string  `json:"created,omitempty"`
	Objects   int     `json:"objects"` // number of objects exported, restored or verified
	Bytes     uint64  `json:"bytes"`
	Identical int     `json:"identical,omitempty"`
	Skipped   int     `json:"skipped,omitempty"`
	Failed    int     `json:"failed"`
	Vanished  int     `json:"vanished,omitempty"` // removed from the source before they were read
	Complete  bool    `json:"complete"`
	DryRun    bool    `json:"dry_run,omitempty"`
	Seconds   float64 `json:"seconds"`
}

// end prints the result of a job that ended with err, followed by a note, and returns the command's error.
func (j *archiveJob) end(verb string, out archiveResult, res client.ArchiveResult, err error, note string) error {
	j.fails.bar.End()
	if res == (client.ArchiveResult{}) { // there is no archive to report on
		return j.adviseOnCaps(err)
	}
	took := time.Since(j.fails.bar.Begun)
	out.Source, out.Snapshot, out.Seconds = res.Pool, res.Snapshot, took.Seconds()
	if !res.Created.IsZero() {
		out.Created = render.Stamp(res.Created)
	}
	out.Objects, out.Bytes, out.Identical, out.Skipped, out.Failed = res.Objects, res.Bytes, res.Identical, res.Skipped, res.Failed
	var vanished error
	if hasEnded := err == nil || errors.Is(err, client.ErrIncomplete); hasEnded && j.expected != nil && j.expected.missing > 0 {
		out.Vanished, vanished = j.expected.missing, vanishedError(j.expected.missing)
	}
	out.Complete = err == nil && vanished == nil
	line := fmt.Sprintf("%s %s, %s in %s, %s", verb, objectsText(res.Objects), render.Size(res.Bytes), render.Took(took), render.Rate(res.Bytes, took))
	line += counts([]string{"already there", "skipped", "failed", "vanished"}, res.Identical, res.Skipped, res.Failed, out.Vanished)
	var printErr error
	if verb == "exported" && out.File == "-" && j.a.Output != render.FormatTable { // stdout holds the archive
		printErr = j.a.Output.Write(j.a.Stderr, render.JSON{Value: out})
	} else {
		printErr = j.a.PrintSummary(app.Summary{JSON: out, Line: line + "\n" + note})
	}
	failed := j.fails.end()
	if errors.Is(err, client.ErrIncomplete) {
		err = failed
	}
	return errors.Join(printErr, err, vanished)
}

func (j *archiveJob) adviseOnCaps(err error) error {
	if errors.Is(err, wire.NoAccess) && j.opt.Namespace == nil {
		return cmdline.WithAdvice(err, "this command covers all namespaces; if your caps allow only one, add --namespace NAME")
	}
	return err
}

func exportCommand(a *app.App) *cobra.Command {
	cmd, _ := archiveCommand(a, "export POOL FILE|-", "Write a pool's objects to a tar archive", cmdline.ExactArgs("POOL", "FILE"),
		func(cmd *cobra.Command, j *archiveJob, args []string) error {
			pool, file := args[0], args[1]
			if file == "/dev/stdout" {
				file = "-"
			}
			switch {
			case file == "-" && terminal.Is(a.Stdout):
				return cmdline.Usagef(cmd, "stdout is a terminal: give a file, or pipe the archive into a command; %s", terminal.ContainerAdvice)
			case slices.Contains([]string{".zst", ".gz", ".tgz", ".xz", ".bz2", ".lz4", ".zip"}, filepath.Ext(file)):
				return cmdline.WithAdvice(cmdline.Usagef(cmd, "%s: the archive would not be compressed", file),
					"pipe it through a compressor: zeph pool export %s - | zstd >%s.tar.zst", shell.Quote(pool), shell.Quote(pool))
			}
			return j.with(cmd, pool, func(ctx context.Context, p client.Pool) error {
				return j.fromCut(ctx, p, func(p client.Pool) error { return j.export(ctx, p, file) })
			})
		})
	cmd.Long = `Write all objects of a pool to a PAX tar archive, with their namespaces, attributes, omaps, holes and
modification times. Restore them with zeph pool import; tar x yields only their data.

The archive is a consistent cut, because it is read from a temporary snapshot, or from --snap. If no
snapshot can be taken, as in an erasure-coded pool, the current objects are read instead. If some
vanish meanwhile, FILE is still written, but the exit code is 1.

If some objects cannot be read, FILE is left alone, the others go into FILE.incomplete, and the exit
code is 1. Only its owner can read the archive, because it may hold secrets, such as the keys of an
S3 pool.`
	cmd.Example = "  zeph pool export demo demo.tar --snap monday\n  zeph pool export demo - | zstd >demo.tar.zst"
	return cmd
}

func (j *archiveJob) export(ctx context.Context, p client.Pool, file string) error {
	w, f := j.a.Stdout, &localfile.Output{}
	if file == "-" {
		private.Output(w)
	} else {
		var err error
		create := func() (*localfile.Output, error) { return localfile.CreateWithin(file, localfile.OwnerOnly) }
		if info, _ := os.Stat(file); info != nil && info.Mode()&os.ModeNamedPipe != 0 { // opening it waits for a reader
			f, err = unlessInterrupted(ctx, create)
		} else {
			f, err = create()
		}
		if err != nil {
			return localfile.Error(client.QuoteName(file), localfile.Cause(err))
		}
		defer f.Discard()
		if terminal.Is(f.File) {
			return localfile.Error(client.QuoteName(file), terminal.ErrBinary)
		}
		w = &fileSink{f: f, w: f, to: file, bar: new(app.Progress)}
	}
	finish := func() error { return nil }
	if f.Replaces() {
		blocks := newBlockWriter(f.File)
		w, finish = blocks, blocks.finish
	}
	bar := j.start(p.Name(), -1)
	defer bar.End()
	export := func() (client.ArchiveResult, error) { return p.Export(ctx, counted{w, bar}, j.opt.ArchiveOptions) }
	var res client.ArchiveResult
	var err error
	if f.Replaces() {
		res, err = export()
	} else { // a write may block forever
		res, err = unlessInterrupted(ctx, export)
	}
	if err := finish(); err != nil {
		return localfile.Error(client.QuoteName(file), localfile.Cause(err))
	}
	incomplete := errors.Is(err, client.ErrIncomplete)
	if err != nil && !incomplete {
		return j.adviseOnCaps(err)
	}
	if res.Objects == 0 && err == nil && (j.opt.Prefix != "" || j.opt.Namespace != nil) {
		j.a.Warn("no object matches --prefix or --namespace")
	}
	if isHome, _ := s3pools.IsHome(ctx, p); isHome { // the archive is complete, so an error only costs the hint
		j.a.Warn("pool %s holds S3 buckets, and another cluster may be unable to decrypt their objects; "+
			"zeph backup create also saves the encryption keys and the data pools", render.Plain(p.Name()))
	}
	note := j.consistency(res)
	if f.Replaces() {
		if incomplete {
			file += ".incomplete"
			note = fmt.Sprintf("the archive is %s, because it does not have the objects that failed", client.QuoteName(file))
		}
		if err := keepArchive(f, file, incomplete); errors.Is(err, durable.ErrNoDirSync) {
			j.a.Warn("a power failure may remove %s, because %v", client.QuoteName(file), durable.ErrNoDirSync)
		} else if err != nil {
			return localfile.Error(client.QuoteName(file), localfile.Cause(err))
		}
		if f.HasFixedMode() {
			warnOfFixedModes(j.a, bar, file)
		}
	}
	return j.end("exported", archiveResult{Pool: p.Name(), File: file}, res, err, note)
}

// unlessInterrupted returns the result of work, or abandons it once ctx is done, so that the command can clean up and
// exit.
func unlessInterrupted[T any](ctx context.Context, work func() (T, error)) (T, error) {
	var result, none T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = work()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// keepArchive makes an archive durable under the name file. An incomplete one does not replace the file that f was
// created for.
func keepArchive(f *localfile.Output, file string, incomplete bool) error {
	err := f.Sync()
	switch {
	case err != nil:
	case incomplete:
		if err = f.Close(); err == nil {
			err = os.Rename(f.Name(), file)
		}
	default:
		err = f.Finish()
	}
	if err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(f.Name()))
}

func importCommand(a *app.App) *cobra.Command {
	var dryRun bool
	var object string
	cmd, j := archiveCommand(a, "import FILE|- POOL", "Restore objects from an archive into a pool", cmdline.ArgRange(1, "FILE", "POOL"),
		func(cmd *cobra.Command, j *archiveJob, args []string) error {
			if len(args) < 2 && !dryRun {
				return cmdline.Usagef(cmd, "POOL is missing")
			}
			if err := j.selectObject(cmd, client.UnquoteName(object)); err != nil {
				return err
			}
			in, err := openInput(cmd.Context(), a, args[0])
			if errors.Is(err, os.ErrNotExist) && len(args) == 2 && isLocal(args[1]) {
				return cmdline.WithAdvice(err, "FILE comes first: zeph pool import %s %s", render.Quoted(args[1]), render.Quoted(args[0]))
			} else if err != nil {
				return err
			}
			defer in.Close()
			in.sum = nil // an archive has its own checksums, so it need not be read twice
			out := archiveResult{Pool: cmdline.Optional(args, 1), File: in.path, DryRun: dryRun}
			if dryRun {
				return j.read(in, "verified", out, func(r io.Reader) (client.ArchiveResult, error) {
					return client.VerifyArchive(cmd.Context(), r, j.opt.ArchiveOptions)
				})
			}
			scope := j.scope()
			if object != "" {
				scope.Has, scope.Names = nil, []string{client.UnquoteName(object)}
			}
			return j.change(cmd, args[1], scope, func(ctx context.Context, p client.Pool) error {
				return j.read(in, "restored", out, func(r io.Reader) (client.ArchiveResult, error) { return p.Import(ctx, r, j.opt) })
			})
		})
	cmd.Long = `Restore the objects of an archive that zeph pool export wrote. The pool must exist, and may be replicated
or erasure-coded. Each object is verified before it appears, and goes into its original namespace.

An object that the pool already has is left alone, so repeat the command to continue an interrupted
import. If it differs from the archive, that is an error, unless a flag says what to do. Objects that
are not in the archive are never removed. With --prefix, --overwrite applies to one namespace unless
you add --all-namespaces, and a difference in another namespace is an error.

After corruption, the import continues with the next object that is provably the archive's own. If the
archive has a long gap and has also lost its end, there is no such proof, and --risk-stale-objects
does without it. That is safe unless the pool held one of its own archives as an object: the outdated
or removed objects inside that one may then be restored. If in doubt, import into a new pool.`
	cmd.Example = "  zeph pool import demo.tar copy\n  zeph pool import demo.tar --dry-run\n" +
		"  zstd -dc demo.tar.zst | zeph pool import - demo --prefix photos/ --overwrite"
	j.opt.ReportUnsaved = true
	cmd.Flags().StringVar(&object, "object", "",
		"only the object with exactly this `NAME`, in the default namespace unless --namespace is given")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only verify the archive; this needs no cluster")
	cmd.Flags().BoolVar(&j.opt.RiskStaleObjects, "risk-stale-objects", false,
		"read past a long gap although the archive's end is lost, which may restore outdated or removed objects")
	j.addOverwrite(cmd)
	return cmd
}

// selectObject applies --object. Unlike --prefix, it never covers several namespaces.
func (j *archiveJob) selectObject(cmd *cobra.Command, object string) error {
	switch {
	case !cmd.Flags().Changed("object"):
		return nil
	case object == "":
		return cmdline.Usagef(cmd, "--object needs a name")
	case cmd.Flags().Changed("prefix"):
		return cmdline.Usagef(cmd, "--object and --prefix are mutually exclusive")
	case j.everywhere:
		return cmdline.Usagef(cmd, "--object and --all-namespaces are mutually exclusive")
	}
	j.opt.Namespace = new(client.UnquoteName(j.namespace))
	j.opt.Exclude = func(_, name string) bool { return name != object }
	return nil
}

// seekable is a file that is read through a progress counter.
type seekable struct {
	io.Reader
	file *os.File
	bar  *app.Progress
}

func (s seekable) Seek(offset int64, whence int) (int64, error) {
	at, err := s.file.Seek(offset, whence)
	s.bar.Done.Store(at)
	return at, err
}

// read passes an archive to work, and prints the result.
func (j *archiveJob) read(in *input, verb string, out archiveResult, work func(io.Reader) (client.ArchiveResult, error)) error {
	name := client.QuoteName(localfile.DisplayName(in.path))
	bar := j.start(name, in.size)
	defer bar.End()
	r := io.TeeReader(in, counted{io.Discard, bar})
	if in.file != nil {
		r = seekable{r, in.file, bar}
	}
	res, err := work(r)
	isFiltered := j.opt.Prefix != "" || j.opt.Namespace != nil
	if err == nil && in.file != nil {
		err = backup.CheckArchive(in.path)
		if err != nil && isFiltered { // the missing objects may not be among the selected ones
			j.a.Warn("%s: %s", name, render.OneLine(err.Error()))
			err = nil
		}
	}
	if err == nil && res.Objects+res.Identical+res.Skipped == 0 && isFiltered {
		err = errors.New("no object in the archive matches --object, --prefix or --namespace")
	}
	note := "the archive was written from pool " + render.Plain(res.Pool)
	if res.Snapshot != "" {
		note += ", snapshot " + render.Plain(res.Snapshot) + ","
	}
	note += " at " + render.Stamp(res.Created)
	if res.Created.IsZero() {
		note = "the archive's origin is unknown, because its start is corrupt"
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", name, err)
		if !out.DryRun {
			note = "the import is incomplete; once the cause is fixed, repeat the command to continue"
		}
	}
	return j.end(verb, out, res, err, note)
}

func poolCopyCommand(a *app.App) *cobra.Command {
	cmd, j := archiveCommand(a, "copy POOL TARGET", "Copy a pool's objects into another pool, as export and import would", cmdline.ExactArgs("POOL", "TARGET"),
		func(cmd *cobra.Command, j *archiveJob, args []string) error {
			return j.withPools(cmd, &objects{a: a, namespace: j.namespace}, target{pool: args[0]}, target{pool: args[1]}, j.scope(),
				func(ctx context.Context, from, to client.Pool) error {
					if from == to {
						return fmt.Errorf("pool copy: cannot copy pool %s into itself", render.Plain(from.Name()))
					}
					return j.fromCut(ctx, from, func(from client.Pool) error { return j.copy(ctx, from, to) })
				})
		})
	cmd.Long = `Pipe an export of one pool into an import. Unlike zeph cp -r, this keeps holes and modification times,
replaces nothing without --overwrite, and continues when it is repeated. Like an export, it reads
from a temporary snapshot if it can.`
	j.addOverwrite(cmd)
	return cmd
}

func (j *archiveJob) copy(ctx context.Context, from, to client.Pool) error {
	bar := j.start(from.Name(), -1)
	defer bar.End()
	ctx, cancel := context.WithCancel(ctx)
	r, w := io.Pipe()
	exported := make(chan struct{})
	go func() {
		defer close(exported)
		opt := j.opt.ArchiveOptions
		opt.Done = func(err error) error { // the import reports the objects that the archive is missing
			if errors.Is(err, client.ErrTimeout) {
				return err
			}
			return nil
		}
		_, err := from.Export(ctx, counted{w, bar}, opt)
		if errors.Is(err, client.ErrIncomplete) {
			err = nil
		}
		w.CloseWithError(err)
	}()
	res, err := to.Import(ctx, r, j.opt)
	cancel()
	r.Close()
	<-exported
	note := j.consistency(res)
	if err != nil {
		note = "the copy is incomplete; once the cause is fixed, repeat the command to continue"
	}
	return j.end("copied", archiveResult{Pool: to.Name()}, res, err, note)
}
