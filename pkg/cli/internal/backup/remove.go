package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/diskspace"
	"zeph/internal/shell"
	"zeph/pkg/client"
	"zeph/pkg/durable"
	"zeph/pkg/status"
)

// removeSnapshots removes the snapshots that have a generation's id in their name.
func (d *Directory) removeSnapshots(ctx context.Context, m *Manifest) error {
	var list status.Snaps
	err := ask(ctx, d.Client, "snap ls", nil, &list)
	for _, s := range list.Snaps {
		if s.Name == m.snapshot() {
			err = errors.Join(err, ask(ctx, d.Client, "snap rm", client.Args{"name": s.Pool, "snap": s.Name}, nil))
		}
	}
	return err
}

// removeLeftovers removes the snapshots and partial directories of earlier runs, none of which still holds the lock. It
// names what it keeps.
func (d *Directory) removeLeftovers(ctx context.Context, earlier []*Generation) {
	var list status.Snaps
	cluster, err := d.identify(ctx)
	if err != nil || ask(ctx, d.Client, "snap ls", nil, &list) != nil {
		return // the backup fails for the same reason
	}
	for _, g := range earlier {
		var err error
		isOwn := func(s status.Snap) bool { return s.Name == g.snapshot() }
		switch {
		case g.Err != nil:
			if !g.Partial() || os.Remove(g.Path) == nil { // a run was killed before it had written anything
				continue
			}
			err = g.Err
		case g.ClusterID != cluster:
			err = errors.New("it is from another cluster")
		case slices.ContainsFunc(list.Snaps, isOwn):
			if list.Snaps, err = slices.DeleteFunc(list.Snaps, isOwn), d.removeSnapshots(ctx, g.Manifest); err == nil {
				d.Report.Note("removed the snapshots %s, which an interrupted backup had left", g.snapshot())
			}
		}
		if !g.Partial() {
			continue
		}
		if err == nil {
			err = g.checkOwned(g.Name + partialSuffix)
		}
		if err == nil {
			err = g.removeFiles(true)
		}
		if err == nil {
			d.Report.Note("removed %s, which an interrupted backup had left", g.Path)
		} else {
			d.Report.Note("kept %s: %v; to free its space: rm -r %s", g.Path, err, shell.Quote(g.Path))
		}
	}
	for _, s := range list.Snaps {
		if id, ok := strings.CutPrefix(s.Name, "backup-"); ok && len(id) == 16 {
			d.Report.Note("kept the snapshot %s of pool %s, which is from a backup into another directory; "+
				"unless that is still running: zeph snap rm %s %s",
				s.Name, s.Pool, shell.Quote(s.Pool), shell.Quote(s.Name))
		}
	}
}

// ownFiles returns the names that a generation's files can have, other than the manifest's.
func (m *Manifest) ownFiles() []string {
	names := []string{manifestFile + durable.Suffix, monitorsFile, usersFile}
	for _, p := range m.Pools {
		names = append(names, p.files()...)
	}
	return names
}

// checkOwned returns an error unless a generation is a directory with the given name, and holds only its own files. The
// operator may have copied or linked it in order to keep it.
func (g *Generation) checkOwned(name string) error {
	info, err := os.Lstat(g.Path)
	if err != nil {
		return err
	}
	if filepath.Base(g.Path) != name || !info.IsDir() {
		return errors.New("it was renamed, copied or linked")
	}
	entries, err := os.ReadDir(g.Path)
	own := append(g.ownFiles(), manifestFile)
	if e := find(entries, func(e fs.DirEntry) bool { return !slices.Contains(own, e.Name()) }); e != nil {
		return fmt.Errorf("%s in it is not part of the backup", e.Name())
	}
	return err
}

// removeFiles removes a partial generation's files, and if all is set also its manifest and its directory.
func (g *Generation) removeFiles(all bool) error {
	names := g.ownFiles()
	if all {
		names = append(names, manifestFile, "")
	}
	return g.removeNamed(names)
}

// removeNamed removes the named files that exist, in order. The empty name stands for the directory.
func (g *Generation) removeNamed(names []string) error {
	for _, name := range names {
		if err := os.Remove(g.file(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// remove removes a generation that has passed checkOwned. The caller holds the directory's lock.
func (g *Generation) remove() error {
	// The rename comes first, so that a crash cannot leave a published generation with missing files. A disk that is too
	// full even for that must still be freed.
	if !strings.HasSuffix(g.Path, partialSuffix) {
		err := durable.Rename(g.Path, g.Path+partialSuffix)
		if err != nil && !diskspace.IsFull(err) {
			return err
		}
		if _, err := os.Lstat(g.Path); errors.Is(err, fs.ErrNotExist) {
			g.Path += partialSuffix
		}
	}
	return g.removeFiles(true)
}

// Removable returns the generation in a directory, or an error unless Remove can prove that all of it is a backup's.
func Removable(path string) (*Generation, error) {
	abs, err := filepath.Abs(path)
	if err == nil {
		_, err = os.Lstat(abs)
	}
	if err != nil {
		return nil, err
	}
	g := open(abs)
	if errors.Is(g.Err, fs.ErrNotExist) && !generationName.MatchString(filepath.Base(abs)) {
		return nil, fmt.Errorf("%s is not a generation; name one of the directories that zeph backup ls shows", path)
	}
	err = g.Err
	if err == nil {
		err = g.checkOwned(filepath.Base(abs))
	}
	if err != nil {
		return nil, fmt.Errorf("%s stays: %w; if you are sure: rm -r %s", path, err, shell.Quote(filepath.Clean(path)))
	}
	return g, nil
}

// Remove removes a generation from Removable, unless it has been replaced since. It needs no cluster.
func (g *Generation) Remove() error {
	d, err := new(Cluster).Lock(filepath.Dir(g.Path))
	if err != nil {
		return err
	}
	defer d.Unlock()
	now, err := Removable(g.Path)
	if err != nil {
		return err
	}
	if now.ID != g.ID {
		return fmt.Errorf("%s has just been replaced", g.Path)
	}
	return now.remove()
}
