package backupcmd

import (
	"bufio"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/backup"
	"zeph/internal/backup/s3backup"
	"zeph/internal/cli/app"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
)

// reporter draws a progress line on a terminal, and otherwise prints lines for a log.
type reporter struct {
	a *app.App

	mu  sync.Mutex
	bar *app.Progress
}

// logEvery is the interval between the progress lines in a log.
const logEvery = 10 * time.Second

func (r *reporter) Step(label string, total int64) func(int) {
	r.end()
	bar := r.a.StartProgress(label, "", total)
	r.mu.Lock()
	r.bar = bar
	r.mu.Unlock()
	if total != 0 && r.a.IsStderrTerminal() {
		return bar.Add
	}
	r.Note("%s", label)
	logged := bar.Begun
	return func(n int) {
		bar.Add(n)
		if time.Since(logged) >= logEvery {
			logged = time.Now()
			done := render.Size(uint64(bar.Done.Load()))
			if total > 0 {
				done += " of " + render.Size(uint64(total))
			}
			r.Note("%s: %s", label, done)
		}
	}
}

func (r *reporter) Note(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.bar.Clear()
	fmt.Fprintln(r.a.Stderr, render.OneLine(fmt.Sprintf(format, args...)))
}

func (r *reporter) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.bar != nil {
		r.bar.End()
	}
}

const (
	stateComplete   = "complete"
	stateIncomplete = "incomplete" // a pool or an object was left out, although it was not excluded
)

// shown is a generation as the commands print it.
type shown struct {
	Path  string `json:"path"`
	State string `json:"state"` // complete, incomplete, partial or corrupt; verify turns complete into verified
	Error string `json:"error,omitempty"`
	*backup.Manifest
	Omitted []backup.Omission `json:"omitted,omitempty"`
}

func show(g *backup.Generation) shown {
	s := shown{Path: g.Path, State: stateComplete, Manifest: g.Manifest}
	if g.Manifest != nil {
		s.Omitted = g.Omitted
	}
	if g.Partial() {
		s.State = "partial"
	} else if err := g.CheckSizes(); err != nil {
		s.State, s.Error = "corrupt", err.Error()
	} else if err := g.CheckComplete(); err != nil {
		s.State, s.Error = stateIncomplete, g.Path+": "+err.Error()
	}
	return s
}

// WriteText describes the pools, and what the operator must know about them.
func (s shown) WriteText(w *bufio.Writer) {
	t := render.Columns("POOL<", "OBJECTS", "SIZE", "CONSISTENT CUT<", "ARCHIVE<")
	var live, secret []string
	for _, p := range s.Pools {
		cut := "yes"
		if !p.Consistent {
			cut, live = "no", append(live, render.Plain(p.Name))
		}
		t.Row(render.Plain(p.Name), fmt.Sprint(p.Objects), render.Size(p.Bytes), cut, p.Archive())
	}
	t.Write(w)
	for _, o := range s.Omitted {
		what := "pool"
		if s.HasPartOf(o.Pool) {
			what = "part of pool"
		}
		fmt.Fprintf(w, "left out %s %s: %s\n", what, render.Plain(o.Pool), render.OneLine(o.Reason))
	}
	if live != nil {
		fmt.Fprintf(w, "not a consistent cut, because erasure-coded pools have no snapshots: %s\n", strings.Join(live, ", "))
	}
	for _, p := range s.Pools {
		if p.S3 == nil {
			continue
		}
		fmt.Fprintf(w, "S3 in pool %s: %s, %s, %s\n", render.Plain(p.Name), render.Plural(p.S3.Buckets, "bucket"),
			render.Plural(p.S3.Versions, "version"), render.Plural(p.S3.AccessKeys, "access key"))
		if p.S3.Overwritten+p.S3.Deleted > 0 {
			fmt.Fprintf(w, "  during the backup, %d were overwritten and restore to a later version, and %d were deleted; see %s\n",
				p.S3.Overwritten, p.S3.Deleted, strings.TrimSuffix(p.Archive(), ".tar")+s3backup.ChangesFile)
		}
		if len(p.S3.MasterKeys) > 0 {
			fmt.Fprintf(w, "  a restore needs your master key, which is not in the backup; its SHA-256 starts with %s\n",
				strings.Join(p.S3.MasterKeys, " or "))
		}
	}
	for _, f := range s.Files {
		if f.Secret {
			secret = append(secret, f.Name)
		}
	}
	protection := "only their owner can read the files"
	isExposed := func(name string) bool { return !localfile.IsPrivate(filepath.Join(s.Path, name)) }
	if slices.ContainsFunc(secret, isExposed) {
		protection = "other users may be able to read these files, so keep them in a directory that only you can read"
	}
	fmt.Fprintf(w, "secret keys are in %s; %s\n", strings.Join(secret, ", "), protection)
}

// created is the result of create.
type created struct {
	shown
	backup.Pruned
}

func (c created) WriteText(w *bufio.Writer) {
	c.shown.WriteText(w)
	did := "wrote and verified"
	if c.State == stateIncomplete {
		did = "wrote the incomplete generation"
	}
	fmt.Fprintf(w, "%s %s, %s\n", did, render.Plain(c.Path), render.Size(uint64(c.Size())))
	removed{c.Removed, c.Remaining}.WriteText(w)
}

// listing is the result of ls and verify.
type listing struct {
	Generations []shown `json:"generations"`
	Warning     string  `json:"warning,omitempty"` // the order of the generations is in doubt
	dir         string  // the argument of ls
}

func (l listing) WriteText(w *bufio.Writer) {
	t := render.Columns("GENERATION<", "STATE<", "POOLS", "OBJECTS", "SIZE", "CLUSTER<", "CLUSTER CREATED<", "ID<")
	for _, s := range l.Generations {
		name := render.Plain(filepath.Base(s.Path))
		if s.Manifest == nil {
			t.Row(name, s.State, "-", "-", "-", "-", "-", "-")
			continue
		}
		objects := 0
		for _, p := range s.Pools {
			objects += p.Objects
		}
		t.Row(name, s.State, fmt.Sprint(len(s.Pools)), fmt.Sprint(objects), render.Size(uint64(s.Size())),
			s.FSID, render.Stamp(time.UnixMilli(int64(s.Created))), s.ID)
	}
	t.Write(w)
	for _, s := range l.Generations {
		switch {
		case l.dir == "":
		case s.Path == filepath.Clean(l.dir) && (s.State == stateComplete || s.State == stateIncomplete):
			w.WriteString("\n")
			s.WriteText(w)
		case s.Error != "":
			fmt.Fprintln(w, render.OneLine(s.Error))
		}
	}
	if l.Warning != "" {
		fmt.Fprintln(w, render.OneLine(l.Warning))
	}
}

// restored is the result of restore.
type restored struct{ *backup.Restored }

func (r restored) WriteText(w *bufio.Writer) {
	t := render.Columns("POOL<", "FROM<", "RESTORED", "SIZE", "ALREADY THERE", "FAILED")
	var skipped []string
	for _, p := range r.Pools {
		present := fmt.Sprint(p.Present)
		if p.NotCompared {
			present, skipped = "-", append(skipped, render.Plain(p.Pool))
		}
		t.Row(render.Plain(p.Pool), render.Plain(p.Source), fmt.Sprint(p.Objects), render.Size(p.Bytes), present, fmt.Sprint(p.Failed))
	}
	t.Write(w)
	if r.Users+r.AccessKeys > 0 {
		fmt.Fprintf(w, "restored %s and %s; remove the ones that were revoked after the backup\n",
			render.Plural(r.Users, "user"), render.Plural(r.AccessKeys, "S3 access key"))
	}
	if r.Users > 0 {
		w.WriteString("their keyring files work only if the monitors have the old zeph.mon.keyring; otherwise write new ones: zeph auth get NAME --out FILE\n")
	}
	if r.KeptUsers != nil {
		fmt.Fprintf(w, "kept this cluster's own keys of %s\n", render.OneLine(strings.Join(r.KeptUsers, ", ")))
	}
	for _, p := range r.Pools {
		if p.Paused > 0 {
			fmt.Fprintf(w, "the lifecycle rules of %s are paused; to let them delete objects: "+
				"zeph-s3 lifecycle enable --pool %s\n",
				render.Plural(p.Paused, "bucket"), render.Quoted(p.Pool))
		}
	}
	if skipped != nil {
		fmt.Fprintf(w, "restored earlier, and not compared: %s; for S3 objects that were deleted since, use --pool with --as NAME\n",
			strings.Join(skipped, ", "))
	} else if r.Complete {
		fmt.Fprintf(w, "restored %s\n", render.Plain(r.Generation))
	}
}
