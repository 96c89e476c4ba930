package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"zeph/internal/disk/durable"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/internal/run/runninglab"
)

// Remove deletes a stopped lab's data, and then its directory. It keeps files that the lab did not create, and in that
// case also the directory; IsEmpty tells whether there are any. A directory that is a mount point, or whose parent is
// read-only, is left empty.
func (l *Lab) Remove() error {
	unlock, err := l.lock(context.Background()) // keeps Up from starting the daemons meanwhile
	if err != nil {
		return err
	}
	defer unlock()
	s, err := l.load()
	if err != nil {
		return err
	}
	for _, d := range slices.Concat(s.Daemons, s.beside()) {
		if err := s.checkErasable(d); err != nil {
			return err
		}
	}
	if err := l.removeOwnFiles(s); err != nil {
		return err
	}
	return errors.Join(runninglab.Unregister(l.dir), l.removeLock())
}

// removeOwnFiles removes everything that the lab has created, except for its lock. It removes lab.json last, so that it
// can be repeated after an interruption.
func (l *Lab) removeOwnFiles(s *state) error {
	var err error
	for _, d := range slices.Concat(s.Daemons, s.beside()) {
		err = errors.Join(err, os.RemoveAll(d.Folder))
		if d.Kind == OSD {
			err = errors.Join(err, os.RemoveAll(twinDir(d)))
		}
	}
	// The state does not list the web UI of a copied lab, nor the files that release 0.12 kept for each daemon.
	page, gates := l.newBeside(pageKind), string(l.FaultList())
	files := slices.Concat([]string{page.Log(), page.stdout()}, matching(gates, "osd.*"), matching(gates, "mon.*"),
		matching(gates, "faults.json*"), matching(gates, "injected.json*"), matching(gates, "steps.json*"),
		l.clientKeyrings(), []string{l.ClusterFile(), l.noteFile()})
	for _, name := range realtime.KeyNames {
		files = append(files, realtime.KeyringOf(l.ClusterFile(), name))
	}
	for _, file := range files {
		err = errors.Join(err, removeFile(file), removeFile(file+durable.Suffix))
	}
	os.Remove(page.Folder) // these succeed only if the directory is empty
	os.Remove(gates)
	if err != nil {
		return err
	}
	name := filepath.Join(l.dir, "lab.json")
	return errors.Join(removeFile(name+durable.Suffix), removeFile(name))
}

// removeLock removes the lock file, and the lab's directory if nothing else is in it.
func (l *Lab) removeLock() error {
	err := os.Remove(filepath.Join(l.dir, "lab.lock"))
	os.Remove(l.dir)
	return err
}

// clientKeyrings returns the keyrings next to the cluster file that are valid only for this lab's monitors.
func (l *Lab) clientKeyrings() (files []string) {
	mons, err := auth.ReadKeyring(realtime.KeyringOf(l.ClusterFile(), auth.MonName))
	if err != nil {
		return nil
	}
	own, ok := mons.Entry(auth.MonName)
	if !ok {
		return nil
	}
	isForeign := func(e auth.Entry) bool { return !slices.Equal(e.Cluster, []auth.ClusterPublic{own.Signer.Public()}) }
	for _, file := range matching(l.dir, "*.keyring") {
		ring, err := auth.ReadKeyring(file)
		if err == nil && len(ring.Entries) > 0 && !slices.ContainsFunc(ring.Entries, isForeign) {
			files = append(files, file)
		}
	}
	return files
}

// matching returns the paths of the entries of dir whose names match a pattern. Unlike filepath.Glob, it does not treat
// dir as a pattern.
func matching(dir, pattern string) (paths []string) {
	entries, _ := os.ReadDir(dir) // a missing directory has no entries
	for _, e := range entries {
		if ok, _ := filepath.Match(pattern, e.Name()); ok {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths
}

// fsidLine finds the cluster's id in the file that identifies a daemon's store.
var fsidLine = regexp.MustCompile(`(?m)^fsid ([0-9a-f-]{36})$`)

// checkErasable returns an error if a daemon's directory is in use, or is not this lab's to erase.
func (s *state) checkErasable(d *Daemon) error {
	switch text, _ := os.ReadFile(d.identityFile()); { // without the file, no other cluster can claim the directory
	case !d.hasExited():
		return fmt.Errorf("%s: %s is still running", filepath.Dir(d.Folder), d.Name)
	case !strings.HasPrefix(d.Name, string(d.Kind)) || filepath.Base(d.Name) != d.Name:
		return fmt.Errorf("lab.json: %q is not the name of a daemon", d.Name)
	case d.isLocked():
		return fmt.Errorf("%s is in use by a process that the lab did not start: stop it first", d.Folder)
	case fsidLine.Match(text) && !strings.Contains(string(text), s.FSID):
		return fmt.Errorf("%s holds a store of another cluster (%s), so nothing was erased: move it away, or remove it "+
			"with rm -r", d.Folder, fsidLine.Find(text))
	}
	return nil
}
