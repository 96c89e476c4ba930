package objectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/disk/blocking"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

// dirResult is the result of uploading or downloading a directory.
type dirResult struct {
	Folder  string   `json:"folder"`
	Target  string   `json:"target"`
	Objects int      `json:"objects"` // number of objects transferred
	Failed  int      `json:"failed,omitempty"`
	Bytes   uint64   `json:"bytes"`
	Skipped []string `json:"skipped,omitempty"` // non-regular files, or objects that cannot be written as files
	Seconds float64  `json:"seconds"`
	LeftOut []string `json:"left_out,omitempty"` // what a download does not save
}

func (r *dirResult) summary(verb string) app.Summary {
	took := time.Duration(r.Seconds * float64(time.Second))
	line := fmt.Sprintf("%s %s, %s in %s, %s", verb, render.CountOf(uint64(r.Objects), "object", "objects"),
		render.Size(r.Bytes), render.Took(took), render.Rate(r.Bytes, took))
	if r.Failed > 0 {
		line += fmt.Sprintf("   failed: %s", render.Count(uint64(r.Failed)))
	}
	if len(r.LeftOut) > 0 {
		line += fmt.Sprintf("\nleft out: %s; for a backup, use: zeph pool export %s FILE", strings.Join(r.LeftOut, ", "), shell.Quote(parseTarget(r.Target).pool))
	}
	return app.Summary{JSON: r, Line: line}
}

// transfer tracks the concurrent upload or download of a directory, which continues after errors.
type transfer struct {
	*failures
	objects atomic.Int64
	bytes   atomic.Uint64
}

// add records the outcome of transferring one file. It returns an error if the command must stop.
func (t *transfer) add(info client.Info, err error) error {
	if err == nil {
		t.objects.Add(1)
		t.bytes.Add(info.Size)
	}
	return t.failures.add(err)
}

// end prints the result, and returns the command's error.
func (t *transfer) end(verb string, res *dirResult) error {
	t.bar.End()
	res.Objects, res.Bytes, res.Failed = int(t.objects.Load()), t.bytes.Load(), t.count
	res.Seconds = time.Since(t.bar.Begun).Seconds()
	return errors.Join(t.a.PrintSummary(res.summary(verb)), t.failures.end())
}

func (o *objects) putDir(cmd *cobra.Command, t target, root string, opt client.PutOptions, limit workLimit) error {
	top, err := openSourceDir(root)
	if err != nil {
		return err
	}
	defer top.Close()
	fails := &failures{a: o.a}
	found, err := walk(root, t.directory(), nil, fails)
	for _, dir := range found.vanished {
		fails.add(localfile.Error(client.QuoteName(localPath(root, dir)), fs.ErrNotExist))
	}
	if err != nil {
		return localfile.Error(root, localfile.Cause(err))
	}
	if err := top.check(); err != nil { // otherwise the walk may have taken all files for removed ones
		return err
	}
	for _, s := range found.skipped {
		o.a.Warn("%s: skipped: not a regular file", client.QuoteName(filepath.Join(root, s)))
	}
	if found.emptyDirs > 0 {
		o.a.Warn("skipped %s: only files become objects",
			render.CountOf(uint64(found.emptyDirs), "empty directory", "empty directories"))
	}
	files := withoutTemporary(o.a, root, found.files)
	total, names := int64(0), make([]string, len(files))
	for i, f := range files {
		total += f.file.size
		names[i] = f.object
	}
	return o.change(cmd, t.pool, named(names...), func(ctx context.Context, p client.Pool) error {
		fails.bar = o.a.StartProgress(root, "", total)
		defer fails.bar.End()
		opt.Progress = fails.bar.Add
		all := &transfer{failures: fails}
		dirs := &dirModes{root: root}
		err := limit.each(ctx, files, func(ctx context.Context, f *filePair) error {
			return all.add(o.putOne(ctx, p, f, dirs, opt))
		})
		if err != nil {
			return err
		}
		return all.end("stored", &dirResult{Folder: root, Target: t.String(), Skipped: found.skipped})
	})
}

// putOne uploads one file of a directory.
func (o *objects) putOne(ctx context.Context, p client.Pool, f *filePair, dirs *dirModes, opt client.PutOptions) (client.Info, error) {
	in, err := openInput(ctx, o.a, localPath(dirs.root, f.path))
	if err != nil {
		return client.Info{}, err
	}
	defer in.Close()
	if in.was != nil {
		blocking.Do(func() { opt.SumXattrs = attrIfPrivate(dirs.statOf(f.path, recordOf(in.was))) })
	}
	info, err := p.Put(ctx, f.object, in.sized(), opt)
	warnOfDiscarded(o.a, p, info)
	return info, err
}

func (o *objects) getDir(cmd *cobra.Command, t *selection, dir string, limit workLimit) error {
	if t.pool == "" {
		return cmdline.Usagef(cmd, "a pool is missing")
	}
	if dir == "-" {
		return cmdline.WithAdvice(cmdline.Usagef(cmd, "-r: several objects cannot be written to stdout"), "write them to a directory: zeph get -r %s DIR; or concatenate them: zeph cat", shell.Quote(t.shown()))
	}
	return o.with(cmd, t.pool, func(ctx context.Context, p client.Pool) error {
		var files []*filePair
		var refused []refusal
		for info, err := range t.list(ctx, p, false) {
			if err != nil && !isCorrupt(info, err) { // a corrupt object does not abort the other downloads
				return err
			}
			if f, err := downloadPair(&info, t.name); err != nil {
				refused = append(refused, refusal{info.Name, err})
			} else {
				files = append(files, f)
			}
		}
		isEmpty := len(files)+len(refused) == 0
		res := &dirResult{Folder: dir, Target: t.String(), LeftOut: []string{"attributes", "omaps", "modification times"}}
		if t.name == "" && !cmd.Flags().Changed("namespace") {
			if others := otherNamespaces(ctx, p); others != "" && isEmpty {
				return cmdline.WithAdvice(t.noSourceError("get"), "this leaves out %s; for a backup, use: zeph pool export %s FILE", others, shell.Quote(t.pool))
			} else if others != "" {
				res.LeftOut = append(res.LeftOut, others)
			}
		}
		if isEmpty {
			return t.noSourceError("get")
		}
		files, refused = withoutCollisions(files, refused)
		files, collided := locateFiles(dir, files)
		fails := &failures{a: o.a}
		for _, r := range append(refused, collided...) {
			fails.add(r.err)
			res.Skipped = append(res.Skipped, r.name)
		}
		total := int64(0)
		for _, f := range files {
			total += int64(f.size)
		}
		fails.bar = o.a.StartProgress(dir, "", total)
		defer fails.bar.End()
		all := &transfer{failures: fails}
		dest := newDestination(dir, limit.files)
		defer dest.close()
		dirs := &dirModes{root: dir}
		err := limit.each(ctx, files, func(ctx context.Context, f *filePair) error {
			to := localPath(dir, f.path)
			shielded := func() fs.FileMode { return dirs.shielded(f.path) }
			return all.add(dest.fetch(ctx, p, download{object: f.object, to: to, shielded: shielded, check: func() error {
				now, err := os.Stat(to)
				if isAbsent(err) {
					return nil
				}
				return cmp.Or(err, stillIs(now, f.file))
			}}, fails.bar))
		})
		if dest.hasFixedModes.Load() {
			warnOfFixedModes(o.a, fails.bar, dir)
		}
		if err = cmp.Or(err, dest.sync()); err != nil {
			return err
		}
		return all.end("read", res)
	})
}

// locateFiles records what is at the paths of downloads under root now. It rejects an object whose path
// leads to the file of another, through a symbolic link or a second spelling.
func locateFiles(root string, files []*filePair) (located []*filePair, refused []refusal) {
	top, _ := filepath.Abs(root)
	if real, err := filepath.EvalSymlinks(top); err == nil {
		top = real
	}
	names, owners := newSpeller(top), make(map[string]string) // owners has the object of each existing file
	resolved := make(map[string]string)                       // each directory without symbolic links, or "" if that has failed
	for _, f := range files {
		dir, name := filepath.Split(localPath(top, f.path))
		if _, isKnown := resolved[dir]; !isKnown {
			resolved[dir], _ = filepath.EvalSymlinks(dir)
		}
		if resolved[dir] == "" {
			located = append(located, f)
			continue
		}
		at, info, _, err := localfile.FollowLinksIn(resolved[dir], name)
		f.file = recordOf(info)
		if err != nil || info == nil {
			located = append(located, f) // the download checks the path again
			continue
		}
		if rel, outside := filepath.Rel(top, at); outside == nil && filepath.IsLocal(rel) {
			at, err = names.spell(filepath.ToSlash(rel))
		}
		if err == nil && owners[at] != "" {
			err = sameFileError(f.object, owners[at])
		}
		if err != nil {
			refused = append(refused, refusal{f.object, err})
		} else {
			owners[at], located = f.object, append(located, f)
		}
	}
	return located, refused
}

// otherNamespaces describes the objects outside a pool's default namespace. It returns "" if there are none.
func otherNamespaces(ctx context.Context, p client.Pool) string {
	n := 0
	for info, err := range p.List(ctx, client.ListOptions{AllNamespaces: true}) {
		if err != nil && !isCorrupt(info, err) { // usually, the caps allow only one namespace
			return "any other namespaces"
		}
		if info.Namespace != "" {
			n++
		}
	}
	if n == 0 {
		return ""
	}
	return objectsText(n) + " in other namespaces"
}

// noMatchError returns the error for a prefix that matches no object.
func noMatchError(verb string, t target) error {
	return (&selection{target: t, isPrefix: true}).noMatchError(verb)
}
