package objectcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"zeph/internal/cli/localfile"
	"zeph/pkg/client"
)

// speller finds the directory entries that paths refer to. Different bytes can name one file, because a file system may
// ignore case, Unicode normalization or trailing dots, or have short names. The rules vary, even between directories, so
// a speller asks the file system instead of applying any.
//
// It reads each directory once, and is not safe for concurrent use.
type speller struct {
	root  string
	lstat func(string) (fs.FileInfo, error) // lstatUncached, except in tests
	dirs  map[string]*entries               // by relative path
}

// entries is the content of a directory.
type entries struct {
	names   []string                       // sorted
	byState map[contentState][]fs.FileInfo // nil until a name is found that is not among names
}

func newSpeller(root string) *speller { return &speller{root, lstatUncached, map[string]*entries{}} }

// lstatUncached is os.Lstat without the kernel's attribute cache. Where each spelling has its own inode, it is also
// cached separately, so after a write two names of one file would seem to have different times.
func lstatUncached(path string) (fs.FileInfo, error) {
	refreshAttributes(path)
	return os.Lstat(path)
}

// isAbsent reports whether the error of a local file operation proves that a path does not exist. Never pass it an
// error that may come from the cluster; see missingFileError.
func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// spell returns a relative path with each element as its directory lists it. Elements that do not exist are unchanged.
func (s *speller) spell(rel string) (string, error) {
	at, rest := "", strings.Split(rel, "/")
	for ; len(rest) > 0; rest = rest[1:] {
		entry, err := s.entry(at, rest[0])
		if isAbsent(err) {
			break
		} else if err != nil {
			return "", localfile.Error(client.QuoteName(localPath(s.root, rel)), localfile.Cause(err))
		}
		at = path.Join(at, entry)
	}
	return path.Join(at, path.Join(rest...)), nil
}

// entry returns the entry of a directory that a name refers to.
func (s *speller) entry(dir, name string) (string, error) {
	in := s.dirs[dir]
	if in != nil {
		if _, listed := slices.BinarySearch(in.names, name); listed {
			return name, nil
		}
	}
	info, err := s.lstat(localPath(s.root, path.Join(dir, name)))
	if err != nil {
		return "", err
	}
	if in == nil {
		list, err := os.ReadDir(localPath(s.root, dir))
		if err != nil {
			return "", err
		}
		s.dirs[dir] = &entries{}
		for _, e := range list {
			s.dirs[dir].names = append(s.dirs[dir].names, e.Name())
		}
		return s.entry(dir, name)
	}
	if in.byState == nil {
		in.byState = map[contentState][]fs.FileInfo{}
		for _, other := range in.names {
			if e, err := s.lstat(localPath(s.root, path.Join(dir, other))); err == nil {
				in.byState[stateOf(e)] = append(in.byState[stateOf(e)], e)
			}
		}
	}
	// The entry is among those with the same size and time. Inode numbers only narrow that down, because hard links
	// share one, and many FUSE and network file systems invent one for each spelling.
	found := narrow(in.byState[stateOf(info)], func(e fs.FileInfo) bool { return os.SameFile(e, info) })
	found = narrow(found, func(e fs.FileInfo) bool {
		return strings.EqualFold(strings.TrimRight(e.Name(), ". "), strings.TrimRight(name, ". "))
	})
	if len(found) != 1 {
		return "", fmt.Errorf("cannot tell which entry of its directory %s refers to; rename or remove that entry", client.QuoteName(name))
	}
	return found[0].Name(), nil
}

// narrow returns the candidates that match, or all of them if none does.
func narrow(all []fs.FileInfo, match func(fs.FileInfo) bool) []fs.FileInfo {
	if some := slices.DeleteFunc(slices.Clone(all), func(e fs.FileInfo) bool { return !match(e) }); len(some) > 0 {
		return some
	}
	return all
}

// localPath returns the path of a file under a directory. It is never "-", which would mean stdin.
func localPath(root, rel string) string {
	if p := filepath.Join(root, filepath.FromSlash(rel)); p != "-" {
		return p
	}
	return "./-"
}

// sameFileError returns the error for an object whose file also belongs to another object.
func sameFileError(name, other string) error {
	return fmt.Errorf("object %s: it maps to the same file as %s: get it separately", client.QuoteName(name), client.QuoteName(other))
}
