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

	"zeph/internal/disk/diskspace"
	"zeph/internal/disk/durable"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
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
	var remnants []*Generation
	for _, g := range earlier {
		if g.IsRemnant() {
			if os.Remove(g.Path) != nil { // it is empty if a run was killed before it had written anything
				remnants = append(remnants, g)
			}
			continue
		}
		var err error
		isOwn := func(s status.Snap) bool { return s.Name == g.snapshot() }
		switch {
		case g.Err != nil:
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
			err = g.removeFiles()
		}
		if err == nil {
			d.Report.Note("removed %s, which an interrupted backup had left", g.Path)
			if g.otherFiles() != nil {
				remnants = append(remnants, g)
			}
		} else {
			d.Report.Note("kept %s: %v; to free its space: rm -r %s", g.Path, err, shell.Quote(g.Path))
		}
	}
	d.noteRemnants(remnants)
	for _, s := range list.Snaps {
		if id, ok := strings.CutPrefix(s.Name, "backup-"); ok && len(id) == 16 {
			d.Report.Note("kept the snapshot %s of pool %s, which is from a backup into another directory; "+
				"unless that is still running: zeph snap rm %s %s",
				s.Name, s.Pool, shell.Quote(s.Pool), shell.Quote(s.Name))
		}
	}
}

// noteRemnants names the directories that hold only other programs' files. A NAS may leave one each night, so they
// share one line.
func (d *Directory) noteRemnants(remnants []*Generation) {
	if len(remnants) == 0 {
		return
	}
	first := remnants[0]
	text := fmt.Sprintf("kept %s, which is not part of a backup", strings.Join(first.otherFiles(), ", "))
	if more := len(remnants) - 1; more > 0 {
		text += fmt.Sprintf(", and such files in %d more of the %s directories", more, partialSuffix)
	}
	d.Report.Note("%s; if you do not need them: rm -r %s", text, shell.Quote(first.Path))
}

// ownFiles returns the names of a generation's files, other than the manifest's. Until the manifest is final, those are
// the names that the files can have.
func (m *Manifest) ownFiles() []string {
	names := []string{manifestFile + durable.Suffix}
	if !m.Finished.IsZero() {
		for _, f := range m.Files {
			names = append(names, f.Name)
		}
		return names
	}
	names = append(names, monitorsFile, usersFile)
	for _, p := range m.Pools {
		names = append(names, p.files()...)
	}
	return names
}

// otherFiles returns the paths of what remains in a generation's directory after removeFiles.
func (g *Generation) otherFiles() (paths []string) {
	entries, _ := os.ReadDir(g.Path) // usually the directory is gone
	for _, e := range entries {
		paths = append(paths, g.file(e.Name()))
	}
	return paths
}

// checkOwned returns an error unless a generation is a directory with the given name. The operator may have renamed,
// copied or linked it in order to keep it.
func (g *Generation) checkOwned(name string) error {
	info, err := os.Lstat(g.Path)
	if err != nil {
		return err
	}
	if filepath.Base(g.Path) != name || !info.IsDir() {
		return errors.New("it was renamed, copied or linked")
	}
	return nil
}

// removeFiles removes a partial generation's own files and its manifest, and then its directory if that is empty.
func (g *Generation) removeFiles() error {
	if err := g.removeNamed(append(g.ownFiles(), manifestFile)); err != nil {
		return err
	}
	if err := os.Remove(g.Path); err != nil && g.otherFiles() == nil {
		return err
	}
	return nil
}

// removeNamed removes the named files that exist, in order.
func (g *Generation) removeNamed(names []string) error {
	for _, name := range names {
		if err := os.Remove(g.file(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Removal is the result of removing generations.
type Removal struct {
	Removed   []string `json:"removed,omitempty"`   // the names of their directories
	Remaining []string `json:"remaining,omitempty"` // the paths of the files in them that were not the backup's
}

// remove removes a generation that has passed checkOwned, and adds it to result.
func (d *Directory) remove(g *Generation, result *Removal) error {
	name := filepath.Base(g.Path)
	// The rename comes first, so that a crash cannot leave a published generation with missing files. A disk that is too
	// full even for that must still be freed.
	err := d.unpublish(g)
	if diskspace.IsFull(err) {
		if err = g.removeNamed(g.ownFiles()); err == nil {
			err = d.unpublish(g)
		}
	}
	if err != nil && !diskspace.IsFull(err) {
		return err
	}
	if err := g.removeFiles(); err != nil {
		return err
	}
	result.Removed = append(result.Removed, name)
	result.Remaining = append(result.Remaining, g.otherFiles()...)
	return nil
}

// unpublish gives a generation's directory the suffix of a partial one.
func (d *Directory) unpublish(g *Generation) error {
	if strings.HasSuffix(g.Path, partialSuffix) {
		return nil
	}
	err := d.allowUnsynced(durable.Rename(g.Path, g.Path+partialSuffix))
	if _, gone := os.Lstat(g.Path); errors.Is(gone, fs.ErrNotExist) { // also if only the sync has failed
		g.Path += partialSuffix
	}
	return err
}

// Removable returns the generation in a directory, or an error unless its manifest says which files are a backup's.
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
func (g *Generation) Remove(report Reporter, result *Removal) error {
	d, err := (&Cluster{Report: report}).Lock(filepath.Dir(g.Path))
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
	return d.remove(now, result)
}
