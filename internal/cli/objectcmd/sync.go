package objectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
)

func syncCommand(a *app.App) *cobra.Command {
	s := &syncer{}
	var exclude []string
	var parallel parallelFlag
	cmd := objectCommand(a, "sync SOURCE DESTINATION", "Mirror a directory to a prefix, or a prefix to a directory", cmdline.ExactArgs("SOURCE", "DESTINATION"),
		func(cmd *cobra.Command, o *objects, args []string) (err error) {
			if s.exclude, err = parsePatterns(exclude); err != nil {
				return cmdline.Usagef(cmd, "--exclude %w", err)
			}
			s.limit, s.umask = parallel.limit(), umask()
			s.objects, s.fails, s.result.Source, s.result.Destination = o, &failures{a: a}, args[0], args[1]
			return withClient(a, cmd, func(ctx context.Context, c *client.Client) error {
				if err := s.resolve(ctx, cmd, c, args[0], args[1]); err != nil {
					return err
				}
				file, err := sumsFile(s.root, exclude)
				if err != nil {
					s.warnOfNoCache(err)
				}
				s.sums = loadSums(file)
				return s.run(ctx, cmd)
			})
		})
	cmd.Long = `Make DESTINATION match SOURCE, transferring only what has changed. One of them is a directory, and the
other is POOL or POOL/PREFIX. If a directory has the name of a pool, write it as ./NAME.

A file is unchanged if its checksum matches the object's. A cache in the user's cache directory, or in
$ZEPH_CACHE_DIR, saves reading the files that have not been touched since the last sync. On Windows, FAT,
tmpfs, overlayfs and network file systems, every file is read. --checksum reads all files and objects.

The permissions and modification times of files are preserved, in the attribute file.stat. Symbolic
links, devices and empty directories are skipped, and new directories get default permissions. Omaps,
other attributes and other namespaces are not copied; for a backup of a pool, use zeph pool export.

A new file is stored without the permissions that a directory in the tree denies, so 0644 in a directory
of 0700 becomes 0600. A download leaves those bits of an existing file in such a directory as they are.
A directory takes no permissions from an existing object. An unchanged object without a mode does not
become private because of a directory or a download's umask. So syncing down and up again changes
nothing, though that takes the cache if the download had a stricter umask than the upload.

An object that the cluster knows to have lost data is uploaded again, or else is an error.

--delete takes effect after the transfers, and only if there was no error. If the source is empty, it
also needs --yes. It keeps whatever has changed since it was listed, or has appeared in the source.
A file that vanishes from the source is skipped, but an unmounted source is an error.

If the directory ignores differences in names, such as case, two objects may name one file. The second
is then not downloaded, and --delete does not remove it from the pool unless the file has its content.
A file that changes while it is read is not uploaded. A file system without permissions, such as FAT,
does not replace the stored ones.

An excluded path is neither transferred nor deleted. A pattern matches at any depth unless it starts
with a slash, and a matching directory is excluded as a whole. * and ? match within a name, ** also
across directories; [a-z], {a,b} and \ work as in a shell. A final slash matches only directories.`
	cmd.Example = "  zeph sync photos demo/photos --exclude '*.tmp'\n  zeph sync demo/photos photos --delete --dry-run"
	cmd.ValidArgsFunction = nil // complete file names
	cmd.Flags().BoolVar(&s.delete, "delete", false, "remove what the source does not have")
	cmd.Flags().BoolVar(&s.result.DryRun, "dry-run", false, "only list what would change")
	cmd.Flags().BoolVar(&s.checksum, "checksum", false, "read every file and object, instead of using cached and stored checksums")
	cmd.Flags().StringArrayVar(&exclude, "exclude", nil, "skip paths that match `PATTERN`; may be repeated")
	cmd.Flags().BoolVarP(&s.quiet, "quiet", "q", false, "print only the summary")
	parallel.addTo(cmd, "files to compare and transfer", 2*largeInFlight) // many are only compared
	return cmdline.AddYes(cmd, &s.yes)
}

// syncer is the state of one sync.
type syncer struct {
	*objects
	delete, checksum, quiet, yes bool
	limit                        workLimit
	exclude                      patterns

	upload bool
	root   string // the directory
	remote target // the name is empty or ends in a slash
	p      client.Pool
	fails  *failures
	dest   *destination
	modes  modeSupport
	dirs   dirModes
	umask  fs.FileMode
	sums   *sumCache

	top      *sourceDir                   // nil unless this is an upload
	uploaded func() map[contentState]bool // the files in it; computed on first use, which is rare

	mu     sync.Mutex
	result syncResult
}

// syncResult is the result of a sync. In a dry run, it says what would happen.
type syncResult struct {
	Source      string       `json:"source"`
	Destination string       `json:"destination"`
	Transferred int          `json:"transferred"`
	Bytes       uint64       `json:"bytes"`
	Updated     int          `json:"updated"` // number of files whose content matched, but whose time or mode did not
	Unchanged   int          `json:"unchanged"`
	Deleted     int          `json:"deleted"`
	Failed      int          `json:"failed"`
	Vanished    int          `json:"vanished,omitempty"` // removed from the source during the sync
	Skipped     []string     `json:"skipped,omitempty"`  // non-regular files
	Changes     []syncChange `json:"changes"`            // always empty; printResult takes them from the pairs
	DryRun      bool         `json:"dry_run,omitempty"`
	Seconds     float64      `json:"seconds"`
}

type syncChange struct {
	Action string `json:"action"`
	Path   string `json:"path"`
}

// syncAction is what a sync does with one path.
type syncAction uint8

const (
	unchanged syncAction = iota
	uploaded
	fetched
	updated
	deleted
	vanished // only counted, since it is not a change
)

func (a syncAction) String() string {
	return [...]string{uploaded: "upload", fetched: "download", updated: "update", deleted: "delete"}[a]
}

// resolve decides which argument is the directory. It never guesses, because --delete in the wrong direction destroys
// the source.
func (s *syncer) resolve(ctx context.Context, cmd *cobra.Command, c *client.Client, from, to string) (err error) {
	var inPool [2]bool
	for i, arg := range []string{from, to} {
		if !mayBeTarget(arg) {
			continue
		}
		if _, err := c.Pool(ctx, parseTarget(arg).pool); err == nil {
			inPool[i] = true
		} else if !errors.Is(err, client.ErrNoPool) {
			return err
		}
	}
	if !inPool[0] && !inPool[1] { // a URL then stands for the pool
		err = cmp.Or(cmdline.CheckTarget(cmd, from), cmdline.CheckTarget(cmd, to))
	}
	for i, arg := range []string{from, to} {
		if !inPool[i] {
			err = cmp.Or(err, cmdline.CheckLocal(cmd, arg))
		}
	}
	if err != nil {
		return err
	}
	s.upload, s.root, s.remote = inPool[1], to, parseTarget(from)
	if s.upload {
		s.root, s.remote = from, parseTarget(to)
	}
	s.remote.name = s.remote.directory()
	s.dirs.root = s.root
	switch {
	case from == "-" || to == "-" || from == "" || to == "":
		return cmdline.Usagef(cmd, "expected a directory and POOL[/PREFIX]")
	case inPool[0] && inPool[1]:
		return cmdline.WithAdvice(cmdline.Usagef(cmd, "%s and %s both name a pool", from, to), "write the directory as ./NAME; to copy between pools: zeph cp -r")
	case !inPool[0] && !inPool[1]:
		return cmdline.WithAdvice(fmt.Errorf("sync: neither %s nor %s names a pool", from, to), "list the pools: zeph pool ls")
	case inPool[0] && mayBeTarget(to) && isLocal(from):
		return cmdline.WithAdvice(cmdline.Usagef(cmd, "%s names both a pool and a directory", from), "write the directory as ./NAME")
	case s.upload && s.snap != "":
		return cmdline.Usagef(cmd, "--snap needs a pool as the source")
	}
	if s.upload {
		s.p, err = s.poolToChange(ctx, cmd, c, s.remote.pool, under(s.remote.name, false))
	} else {
		s.p, err = s.pool(ctx, c, s.remote.pool)
	}
	return err
}

func (s *syncer) run(ctx context.Context, cmd *cobra.Command) error {
	if s.upload {
		var err error
		if s.top, err = openSourceDir(s.root); err != nil {
			return err
		}
		defer s.top.Close()
	}
	s.dest = newDestination(s.root, s.limit.files)
	defer s.dest.close()
	daemon.LimitHeapGrowth() // both listings are held until the end
	pairs, err := s.list(ctx)
	if err != nil {
		return err
	}
	var wanted, extra, blocked []*filePair
	for _, p := range pairs {
		inSource := p.listed
		if s.upload {
			inSource = p.file.exists
		}
		if inSource {
			wanted = append(wanted, p)
		} else if s.delete {
			extra = append(extra, p)
		}
	}
	for _, glob := range s.exclude.unmatched() {
		if len(extra) > 0 {
			s.a.Warn("--exclude %q matches nothing, so it protects nothing from --delete; patterns are relative to %s",
				glob, s.result.Source)
		}
	}
	if len(wanted) == 0 && s.fails.count == 0 {
		if len(extra) > 0 && !s.result.DryRun {
			unit := "file"
			if s.upload {
				unit = "object"
			}
			err = cmdline.RequireYes(cmd, s.yes, "%s is empty, so --delete would remove all %s in %s",
				s.result.Source, render.Plural(len(extra), unit), s.result.Destination)
		} else if len(extra) == 0 {
			s.a.Warn("%s is empty, or all of it is excluded", s.result.Source)
		}
		if err != nil {
			return err
		}
	}
	if !s.upload && s.delete {
		wanted, blocked = splitBlocked(wanted, extra)
	}
	s.fails.bar = s.a.StartProgress(s.result.Source, "", -1)
	defer s.fails.bar.End()
	remove := s.removeFile
	if s.upload {
		remove = s.removeObject
		s.uploaded = sync.OnceValue(func() map[contentState]bool { return statesOf(wanted) })
	}
	err = cmp.Or(s.each(ctx, wanted, s.transfer), s.dest.sync())
	if err == nil && !s.result.DryRun { // the rest of the source must prove readable before anything is deleted
		err = s.limit.each(ctx, blocked, func(ctx context.Context, p *filePair) error {
			_, err := s.p.GetTo(ctx, p.object, io.Discard)
			return s.fails.add(err)
		})
	}
	if err == nil && s.fails.count == 0 {
		if err = s.each(ctx, extra, remove); err == nil {
			err = cmp.Or(s.each(ctx, blocked, s.transfer), s.dest.sync())
		}
		if err == nil && s.delete && !s.upload && !s.result.DryRun {
			s.respell(append(wanted, blocked...))
		}
	} else if len(extra) > 0 {
		s.fails.bar.Clear()
		s.a.Warn("nothing was deleted, because there were errors")
	}
	if !s.result.DryRun {
		if err := s.sums.save(err == nil); err != nil {
			s.fails.bar.Clear()
			s.warnOfNoCache(err)
		}
	}
	if s.dest.hasFixedModes.Load() {
		warnOfFixedModes(s.a, s.fails.bar, s.root)
	}
	return errors.Join(s.printResult(pairs), cmp.Or(err, s.fails.end()))
}

func (s *syncer) warnOfNoCache(err error) {
	s.a.Warn("checksums cannot be cached, so the next sync reads the files again: %v; set ZEPH_CACHE_DIR to a "+
		"writable directory, or to off", err)
}

// local returns the path of a file in the directory.
func (s *syncer) local(rel string) string { return localPath(s.root, rel) }

// each calls work for each pair, and records the outcomes.
func (s *syncer) each(ctx context.Context, pairs []*filePair, work func(context.Context, *filePair) (syncAction, error)) error {
	return s.limit.each(ctx, pairs, func(ctx context.Context, p *filePair) error {
		action, err := work(ctx, p)
		if err == nil {
			s.record(action, p)
		}
		return s.fails.add(err)
	})
}

func (s *syncer) record(action syncAction, p *filePair) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := &s.result
	switch action {
	case unchanged:
		r.Unchanged++
		return
	case vanished:
		s.noteVanished(p.path)
		return
	case updated:
		r.Updated++
	case deleted:
		r.Deleted++
	default:
		r.Transferred++
		r.Bytes += p.size
	}
	p.action = action
	if s.a.Output == render.FormatTable && !s.quiet {
		s.fails.bar.Clear()
		fmt.Fprintf(s.a.Stdout, "%-8s  %s\n", action, client.QuoteName(p.path))
	}
}

func (s *syncer) printResult(pairs []*filePair) error {
	s.fails.bar.End()
	r, took := &s.result, time.Since(s.fails.bar.Begun)
	r.Failed, r.Seconds = s.fails.count, took.Seconds()
	if s.a.Output != render.FormatTable {
		r.Changes = []syncChange{}
		return writeLongList(s.a.Stdout, s.a.Output, r, "changes", func(yield func(syncChange) bool) {
			for _, p := range pairs {
				if p.action != unchanged && !yield(syncChange{p.action.String(), escapeName(p.path)}) {
					return
				}
			}
		})
	}
	line := fmt.Sprintf("transferred %s, %s in %s, %s", render.Plural(r.Transferred, "file"), render.Size(r.Bytes), render.Took(took), render.Rate(r.Bytes, took))
	if r.DryRun {
		line = fmt.Sprintf("dry run: would transfer %s, %s", render.Plural(r.Transferred, "file"), render.Size(r.Bytes))
	}
	line += counts([]string{"unchanged", "time or mode updated", "deleted", "vanished", "failed"},
		r.Unchanged, r.Updated, r.Deleted, r.Vanished, r.Failed)
	return s.a.PrintSummary(app.Summary{Line: line})
}

// counts returns the part of a summary that lists the numbers other than zero, each after its label.
func counts(labels []string, numbers ...int) (text string) {
	for i, n := range numbers {
		if n > 0 {
			text += fmt.Sprintf("   %s: %s", labels[i], render.Count(uint64(n)))
		}
	}
	return text
}
