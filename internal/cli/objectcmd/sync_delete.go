package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"zeph/internal/cli/cmdline"
	"zeph/internal/disk/blocking"
	"zeph/pkg/client"
	"zeph/pkg/store"
)

// A listing only nominates what --delete removes. Each removal asks the source again, by name, and applies only to the
// version that was listed.

var errNotRegular = errors.New("it, or one of its directories, is now a symbolic link or a special file")

// look returns the regular file or directory that is at a relative path now, or nil if there is none. It follows no
// symbolic link below the root.
func (s *syncer) look(rel string) (info fs.FileInfo, err error) {
	at := ""
	for name := range strings.SplitSeq(rel, "/") {
		at = path.Join(at, name)
		if info, err = lstat(s.local(at)); info == nil {
			return nil, err
		} else if !info.IsDir() && !info.Mode().IsRegular() {
			return nil, errNotRegular
		}
	}
	return info, nil
}

// removeObject removes an object that has no file.
func (s *syncer) removeObject(ctx context.Context, p *filePair) (syncAction, error) {
	if err := s.checkNoFile(ctx, p); err != nil || s.result.DryRun {
		return deleted, err
	}
	if err := removeListed(ctx, s.p, p.object, p.version); !errors.Is(err, client.ErrNotFound) {
		return deleted, err
	}
	return deleted, nil
}

// checkNoFile returns an error unless the source is shown to have no file for an object. If the object's name refers to
// a file that is listed in another spelling, it may have been renamed, or the directory may be unable to hold both. So
// the object may go only if that file, which has been uploaded, has the same content.
func (s *syncer) checkNoFile(ctx context.Context, p *filePair) error {
	rel, err := fileFor(p.object, s.remote.name)
	if errors.Is(err, errWindowsName) { // it could not be downloaded, so a missing file does not mean a deleted one
		return cmdline.WithAdvice(fmt.Errorf("%w, so it was kept", err),
			"to skip such objects, use --exclude; to remove one: zeph rm POOL/NAME")
	} else if err != nil {
		return nil // no file can have this name
	}
	twin := &filePair{path: filepath.ToSlash(rel), object: p.object}
	info, err := blocking.Get(func() (fs.FileInfo, error) { return s.look(twin.path) })
	if err != nil {
		return s.fileError(twin, err)
	}
	if err := blocking.Call(s.top.check); err != nil {
		return err
	}
	if info == nil || info.IsDir() {
		return nil
	}
	twin.file = recordOf(info)
	if s.uploaded()[twin.file.state()] {
		object, err := s.p.State(ctx, p.object)
		if errors.Is(err, client.ErrNotFound) {
			return nil
		} else if err != nil {
			return err
		}
		if same, err := s.sameContent(ctx, twin, object, s.checksum); same || err != nil {
			return err
		}
	}
	t := target{s.remote.pool, p.object}.shown()
	return cmdline.WithAdvice(fmt.Errorf("%s was kept, because %s exists: it is new, or it is another object's file in a different spelling",
		t, client.QuoteName(s.local(twin.path))), "to remove such an object: zeph rm POOL/NAME")
}

// statesOf returns the states of the files of some pairs.
func statesOf(pairs []*filePair) map[contentState]bool {
	states := make(map[contentState]bool)
	for _, p := range pairs {
		states[p.file.state()] = true
	}
	return states
}

// removeFile removes a file that has no object, and any directories that this leaves empty.
func (s *syncer) removeFile(ctx context.Context, p *filePair) (syncAction, error) {
	if s.result.DryRun {
		return deleted, nil
	}
	if len(p.object) <= store.MaxName {
		if _, err := s.p.Stat(ctx, p.object); err == nil {
			return unchanged, s.fileError(p, errors.New("it was kept, because its object was created after the listing; repeat the command"))
		} else if !errors.Is(err, client.ErrNotFound) {
			return unchanged, err
		}
	}
	return blocking.Get(func() (syncAction, error) { return s.unlink(p) })
}

// unlink is the part of removeFile that changes the directory.
func (s *syncer) unlink(p *filePair) (syncAction, error) {
	err := s.checkListed(p)
	if err == nil {
		err = os.Remove(s.local(p.path))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return unchanged, s.fileError(p, err)
	}
	for dir := path.Dir(p.path); dir != "." && syscall.Rmdir(s.local(dir)) == nil; {
		dir = path.Dir(dir)
	}
	return deleted, nil
}

// checkListed returns an error if a pair's file has been written since it was listed.
func (s *syncer) checkListed(p *filePair) error {
	now, err := s.look(p.path)
	switch {
	case err != nil:
		return err
	case now != nil && now.IsDir():
		return syscall.EISDIR
	}
	return stillIs(now, p.file)
}

// respell gives files and directories the spelling of their objects, so that a rename that changes only case reaches the
// mirror. Some file systems keep the old spelling, which does no harm, so errors are ignored.
func (s *syncer) respell(pairs []*filePair) {
	eachElement := func(do func(at, want string)) {
		for _, p := range pairs {
			rel, _ := fileFor(p.object, s.remote.name)
			for at, want := p.path, filepath.ToSlash(rel); at != "."; at, want = path.Dir(at), path.Dir(want) {
				do(at, path.Base(want))
			}
		}
	}
	spellings := make(map[string]string) // by path, for those that an object spells differently
	eachElement(func(at, want string) {
		if want != path.Base(at) {
			spellings[at] = want
		}
	})
	if len(spellings) == 0 {
		return
	}
	eachElement(func(at, want string) {
		if spellings[at] != want { // the objects below a directory disagree
			delete(spellings, at)
		}
	})
	names := newSpeller(s.root)
	// Find all entries first, because a rename changes the time of its directory.
	maps.DeleteFunc(spellings, func(at, name string) bool {
		entry, _ := names.spell(path.Join(path.Dir(at), name))
		return entry != at
	})
	for _, at := range slices.Backward(slices.Sorted(maps.Keys(spellings))) {
		// Unlike this, os.Rename rejects a directory that exists under the new name.
		_ = syscall.Rename(s.local(at), s.local(path.Join(path.Dir(at), spellings[at])))
	}
}
