package objectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/shell"
	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/localfile"
	"zeph/pkg/cli/render"
	"zeph/pkg/client"
)

func syncCommand(a *app.App) *cobra.Command {
	s := &syncer{}
	var exclude []string
	cmd := objectCommand(a, "sync SOURCE DESTINATION", "Mirror a directory to a prefix, or a prefix to a directory", cmdline.ExactArgs("SOURCE", "DESTINATION"),
		func(cmd *cobra.Command, o *objects, args []string) (err error) {
			if s.exclude, err = parsePatterns(exclude); err != nil {
				return cmdline.Usagef(cmd, "--exclude %w", err)
			}
			if s.parallel < 1 {
				return cmdline.Usagef(cmd, "--parallel %d: expected at least 1", s.parallel)
			}
			s.objects, s.fails, s.result.Source, s.result.Destination = o, &failures{a: a}, args[0], args[1]
			return withClient(a, cmd, func(ctx context.Context, c *client.Client) error {
				if err := s.resolve(ctx, cmd, c, args[0], args[1]); err != nil {
					return err
				}
				return s.run(ctx, cmd)
			})
		})
	cmd.Long = `Make DESTINATION match SOURCE, transferring only what has changed. One of them is a directory, and the
other is POOL or POOL/PREFIX. If a directory has the name of a pool, write it as ./NAME.

A file is unchanged if its size and modification time match. If only the time differs, or with
--checksum, the content decides. The permissions and modification times of files are preserved, in the
attribute file.stat. Symbolic links, devices and empty directories are skipped, and new directories get
default permissions. Omaps, other attributes and other namespaces are not copied; for a backup of a
pool, use zeph pool export.

--delete takes effect after the transfers, and only if there was no error. If the source is empty, it
also needs --yes. It keeps whatever has changed since it was listed, or has appeared in the source.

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
	cmd.Flags().BoolVar(&s.checksum, "checksum", false, "read and compare the content even if the size and modification time match")
	cmd.Flags().StringArrayVar(&exclude, "exclude", nil, "skip paths that match `PATTERN`; may be repeated")
	cmd.Flags().BoolVarP(&s.quiet, "quiet", "q", false, "print only the summary")
	cmd.Flags().IntVar(&s.parallel, "parallel", 16, "`number` of files to compare and transfer concurrently")
	return cmdline.AddYes(cmd, &s.yes)
}

// syncer is the state of one sync.
type syncer struct {
	*objects
	delete, checksum, quiet, yes bool
	parallel                     int
	exclude                      patterns

	upload bool
	root   string // the directory
	remote target // the name is empty or ends in a slash
	p      client.Pool
	fails  *failures
	dest   destination
	modes  modeSupport

	top      fs.FileInfo           // the source directory of an upload, when it was listed
	uploaded map[contentState]bool // the files in it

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
	Skipped     []string     `json:"skipped,omitempty"` // non-regular files
	Changes     []syncChange `json:"changes"`
	DryRun      bool         `json:"dry_run,omitempty"`
	Seconds     float64      `json:"seconds"`
}

type syncChange struct {
	Action syncAction `json:"action"`
	Path   string     `json:"path"`
}

// syncAction is what a sync does with one path.
type syncAction string

const (
	unchanged syncAction = ""
	uploaded  syncAction = "upload"
	fetched   syncAction = "download"
	updated   syncAction = "update"
	deleted   syncAction = "delete"
)

// syncPair is one relative path, with slashes, and what the two sides have under it.
type syncPair struct {
	path    string         // spelled as the directory lists it
	object  string         // the object's name
	listed  bool           // the object exists
	size    uint64         // the object's size
	version client.Version // the object's version
	file    fs.FileInfo    // nil if the file does not exist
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
	s.upload, s.root, s.remote = inPool[1], to, parseTarget(from)
	if s.upload {
		s.root, s.remote = from, parseTarget(to)
	}
	s.remote.name = s.remote.directory()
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
	s.p, err = s.pool(ctx, c, s.remote.pool)
	return err
}

func (s *syncer) run(ctx context.Context, cmd *cobra.Command) error {
	if s.upload {
		// An open directory keeps its inode number, even on file systems that invent them.
		dir, err := os.Open(s.root + string(filepath.Separator))
		if err == nil {
			defer dir.Close()
			s.top, err = dir.Stat()
		}
		if err != nil {
			return localfile.Error(client.QuoteName(s.root), localfile.Cause(err))
		}
	}
	pairs, err := s.list(ctx)
	if err != nil {
		return err
	}
	var wanted, extra, blocked []*syncPair
	for _, name := range slices.Sorted(maps.Keys(pairs)) {
		p := pairs[name]
		inSource := p.listed
		if s.upload {
			inSource = p.file != nil
		}
		if inSource {
			wanted = append(wanted, p)
		} else if s.delete {
			extra = append(extra, p)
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
	transfer, remove := s.download, s.removeFile
	if s.upload {
		transfer, remove = s.uploadFile, s.removeObject
	}
	err = cmp.Or(s.each(ctx, wanted, transfer), s.dest.sync())
	if err == nil && !s.result.DryRun { // the rest of the source must prove readable before anything is deleted
		err = forEachParallel(ctx, s.parallel, blocked, func(ctx context.Context, p *syncPair) error {
			_, err := s.p.GetTo(ctx, p.object, io.Discard)
			return s.fails.add(err)
		})
	}
	if err == nil && s.fails.count == 0 {
		if err = s.each(ctx, extra, remove); err == nil {
			err = cmp.Or(s.each(ctx, blocked, transfer), s.dest.sync())
		}
		if err == nil && s.delete && !s.upload && !s.result.DryRun {
			s.respell(append(wanted, blocked...))
		}
	} else if len(extra) > 0 {
		s.fails.bar.Clear()
		s.a.Warn("nothing was deleted, because there were errors")
	}
	return errors.Join(s.printResult(), cmp.Or(err, s.fails.end()))
}

// list returns what is not excluded on either side, keyed by path. It leaves out whatever is at or under a path that
// is not a regular file, so that a sync never writes through a symbolic link, and never deletes an object because its
// file was skipped.
func (s *syncer) list(ctx context.Context) (map[string]*syncPair, error) {
	files, skipped, err := walk(s.root, "", s.exclude, s.fails)
	if err != nil && (s.upload || !errors.Is(err, fs.ErrNotExist)) {
		return nil, localfile.Error(client.QuoteName(s.root), localfile.Cause(err))
	}
	special := make(map[string]bool)
	for _, rel := range skipped {
		special[filepath.ToSlash(rel)] = true
		s.a.Warn("%s: skipped: not a regular file", client.QuoteName(filepath.Join(s.root, rel)))
	}
	s.result.Skipped = skipped
	if s.upload {
		files, s.uploaded = withoutTemporary(s.a, files), make(map[contentState]bool)
		for _, f := range files {
			s.uploaded[stateOf(f.info)] = true
		}
	}
	s.modes.listed = files
	pairs := make(map[string]*syncPair)
	for _, f := range files {
		rel := unescapeName(f.name)
		pairs[rel] = &syncPair{path: rel, object: s.remote.name + f.name, file: f.info}
	}
	var found []client.Info
	empty := true
	for info, err := range s.p.List(ctx, client.ListOptions{Prefix: s.remote.name}) {
		if err != nil && !isCorrupt(info, err) { // a corrupt object fails on its own, when it is compared
			return nil, err
		}
		empty = false
		if !s.exclude.match(unescapeName(info.Name[len(s.remote.name):])) {
			found = append(found, info)
		}
	}
	if name := strings.TrimSuffix(s.remote.name, "/"); !s.upload && empty && name != "" {
		if _, err := s.p.Stat(ctx, name); err == nil {
			t := target{s.remote.pool, name}.shown()
			return nil, cmdline.WithAdvice(fmt.Errorf("sync: %s is an object, not a prefix", t), "download it: zeph get %s", shell.Quote(t))
		}
		asksForYes := len(files) > 0 && !s.result.DryRun // run does, before it deletes every file
		if !s.delete || !(s.yes || asksForYes) {
			return nil, noMatchError("sync", s.remote)
		}
	}
	if !s.upload {
		s.pairDownloads(pairs, found, special)
		return pairs, nil
	}
	for _, info := range found {
		if rel := unescapeName(info.Name[len(s.remote.name):]); enclosing(special, rel) == "" {
			addObject(pairs, rel, file{name: info.Name, size: int64(info.Size), version: info.Version})
		}
	}
	return pairs, nil
}

func addObject(pairs map[string]*syncPair, rel string, o file) {
	p := cmp.Or(pairs[rel], &syncPair{path: rel})
	p.object, p.listed, p.size, p.version, pairs[rel] = o.name, true, uint64(o.size), o.version, p
}

// pairDownloads pairs each object with the file that its name refers to, which may be listed in another spelling.
func (s *syncer) pairDownloads(pairs map[string]*syncPair, found []client.Info, special map[string]bool) {
	fail := func(err error) { s.fails.add(cmdline.WithAdvice(err, "to skip such objects, use --exclude")) }
	objects, refused := filesFor(found, s.remote.name)
	for _, r := range refused {
		fail(r.err)
	}
	// An exact match has the first claim on a file.
	objects = slices.DeleteFunc(objects, func(o file) bool {
		rel := filepath.ToSlash(o.path)
		if pairs[rel] != nil {
			addObject(pairs, rel, o)
		}
		return pairs[rel] != nil || s.exclude.match(rel) // filesFor has cleaned the path
	})
	names := newSpeller(s.root)
	for _, o := range objects {
		rel, err := names.spell(filepath.ToSlash(o.path))
		switch link := cmp.Or(enclosing(special, rel), enclosing(special, filepath.ToSlash(o.path))); {
		case link != "":
			s.fails.add(fmt.Errorf("object %s: %s is in its way, and is not a regular file", client.QuoteName(o.name), client.QuoteName(s.local(link))))
		case err != nil:
			fail(err)
		case s.exclude.match(rel):
			fail(fmt.Errorf("object %s: it maps to the excluded file %s", client.QuoteName(o.name), client.QuoteName(s.local(rel))))
		case pairs[rel] != nil && pairs[rel].listed:
			fail(sameFileError(o.name, pairs[rel].object))
		default:
			addObject(pairs, rel, o)
		}
	}
}

// enclosing returns the member of set that is rel or one of its directories, or "" if there is none.
func enclosing(set map[string]bool, rel string) string {
	for ; rel != "." && rel != "/" && len(set) > 0; rel = path.Dir(rel) {
		if set[rel] {
			return rel
		}
	}
	return ""
}

// splitBlocked separates the downloads that must wait for a deletion, because a file has become a directory or the
// other way around.
func splitBlocked(wanted, extra []*syncPair) (free, blocked []*syncPair) {
	files, dirs := make(map[string]bool), make(map[string]bool)
	for _, p := range extra {
		files[p.path] = true
		for dir := path.Dir(p.path); dir != "." && !dirs[dir]; dir = path.Dir(dir) {
			dirs[dir] = true
		}
	}
	for _, p := range wanted {
		if dirs[p.path] || enclosing(files, p.path) != "" {
			blocked = append(blocked, p)
		} else {
			free = append(free, p)
		}
	}
	return free, blocked
}

// local returns the path of a file in the directory.
func (s *syncer) local(rel string) string { return localPath(s.root, rel) }

// each calls work for each pair, and records the outcomes.
func (s *syncer) each(ctx context.Context, pairs []*syncPair, work func(context.Context, *syncPair) (syncAction, error)) error {
	return forEachParallel(ctx, s.parallel, pairs, func(ctx context.Context, p *syncPair) error {
		action, err := work(ctx, p)
		if err == nil {
			s.record(action, p)
		}
		return s.fails.add(err)
	})
}

func (s *syncer) record(action syncAction, p *syncPair) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := &s.result
	switch action {
	case unchanged:
		r.Unchanged++
		return
	case updated:
		r.Updated++
	case deleted:
		r.Deleted++
	default:
		r.Transferred++
		r.Bytes += p.size
	}
	if s.a.Output != render.FormatTable {
		s.result.Changes = append(s.result.Changes, syncChange{action, escapeName(p.path)})
	} else if !s.quiet {
		s.fails.bar.Clear()
		fmt.Fprintf(s.a.Stdout, "%-8s  %s\n", action, client.QuoteName(p.path))
	}
}

func (s *syncer) printResult() error {
	s.fails.bar.End()
	r, took := &s.result, time.Since(s.fails.bar.Begun)
	r.Failed, r.Seconds = s.fails.count, took.Seconds()
	r.Changes = append([]syncChange{}, r.Changes...) // never null
	slices.SortFunc(r.Changes, func(a, b syncChange) int { return strings.Compare(a.Path, b.Path) })
	line := fmt.Sprintf("transferred %s, %s in %s, %s", render.Plural(r.Transferred, "file"), render.Size(r.Bytes), render.Took(took), render.Rate(r.Bytes, took))
	if r.DryRun {
		line = fmt.Sprintf("dry run: would transfer %s, %s", render.Plural(r.Transferred, "file"), render.Size(r.Bytes))
	}
	line += counts([]string{"unchanged", "time or mode updated", "deleted", "failed"}, r.Unchanged, r.Updated, r.Deleted, r.Failed)
	return s.a.PrintSummary(app.Summary{JSON: r, Line: line})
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
