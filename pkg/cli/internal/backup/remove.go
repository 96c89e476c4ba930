package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/s3backup"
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
				"unless that is still running: zeph snap rm %s %s", s.Name, s.Pool, shell.Quote(s.Pool), shell.Quote(s.Name))
		}
	}
}

// ownFiles returns the names that a generation's files can have, other than the manifest's.
func (m *Manifest) ownFiles() []string {
	names := []string{manifestFile + durable.Suffix, monitorsFile, usersFile}
	for _, p := range m.Pools {
		names = append(names, p.Archive(), p.stem()+s3backup.KeysFile+durable.Suffix)
		for _, suffix := range s3Files {
			names = append(names, p.stem()+suffix)
		}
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
	for _, name := range names {
		if err := os.Remove(g.file(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Pruned is the result of Prune.
type Pruned struct {
	Removed []string `json:"removed,omitempty"`
	Held    []string `json:"held,omitempty"` // kept because a pool has lost most of its content since
}

// Prune removes all but the last keep generations of this cluster. newest is the one that Create has just published.
// Unless confirmed is set, Prune keeps those that may have the last copy of what a pool has lost, and returns an error.
func (d *Directory) Prune(newest *Generation, keep int, confirmed bool) (Pruned, error) {
	var result Pruned
	all, err := Published(d.path)
	if err != nil {
		return result, err
	}
	var losses []string
	for _, g := range slices.Backward(all) {
		err := g.Err
		if err == nil && g.ClusterID != newest.ClusterID {
			err = errors.New("it is from another cluster")
		} else if err == nil {
			err = g.checkOwned(g.Name)
		}
		if err != nil {
			d.Report.Note("--keep ignores %s: %v", g.Path, err)
			continue
		}
		keep--
		// Repeating the command adds a generation, so --yes also applies to the oldest one that is kept now.
		lost := lostIn(newest.Manifest, g.Pools)
		if lost != nil && keep <= 0 {
			losses = append(losses, "since "+g.Name+": "+strings.Join(lost, "; "))
		}
		if keep >= 0 || g.ID == newest.ID {
			continue
		}
		if lost != nil && !confirmed {
			result.Held = append(result.Held, g.Name)
			continue
		}
		// The rename comes first, so that a crash cannot leave a published generation with missing files.
		if err = durable.Rename(g.Path, g.Path+partialSuffix); err == nil {
			g.Path += partialSuffix
			err = g.removeFiles(true)
		}
		if err != nil {
			return result, fmt.Errorf("remove the generation %s: %w", g.Name, err)
		}
		result.Removed = append(result.Removed, g.Name)
	}
	if result.Held != nil {
		return result, fmt.Errorf("the backup is complete, but --keep has not removed %s, because of losses %s; "+
			"if all of that is intended, repeat the command with --yes", strings.Join(result.Held, ", "), strings.Join(losses, "; "))
	}
	return result, nil
}

// lostIn describes each of the pools that has less than half of its content in a later generation.
func lostIn(later *Manifest, pools []*Pool) (losses []string) {
	for _, p := range pools {
		switch now := later.successor(p); {
		case 2*now.Objects < p.Objects:
			losses = append(losses, fmt.Sprintf("pool %s had %d objects then, and has %d now", p.Name, p.Objects, now.Objects))
		case 2*now.versions() < p.versions(): // this hardly shows in the pool's objects, because the index holds the small ones
			losses = append(losses, fmt.Sprintf("the buckets in pool %s had %d objects then, and have %d now", p.Name, p.versions(), now.versions()))
		case 2*now.Bytes < p.Bytes:
			losses = append(losses, fmt.Sprintf("pool %s had %d bytes then, and has %d now", p.Name, p.Bytes, now.Bytes))
		}
	}
	return losses
}

// successor returns what has become of a pool of an earlier generation, which is an empty pool if it is gone.
func (m *Manifest) successor(p *Pool) *Pool {
	restored := find(m.Pools, func(q *Pool) bool { return q.Name == p.Name })
	return cmp.Or(m.pool(p.ID), restored, new(Pool))
}

func (p *Pool) versions() int {
	if p.S3 == nil {
		return 0
	}
	return p.S3.Versions
}
