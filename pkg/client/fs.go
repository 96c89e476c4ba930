package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"path"
	"strings"
	"time"
)

// FS returns a read-only file system with the objects in the pool's namespace. It also implements fs.StatFS,
// fs.ReadFileFS and fs.ReadDirFS, and its regular files are of type *File. ctx applies to all of its operations.
//
// Slashes in object names separate directories, and a directory exists as long as it contains an object. Two kinds of
// objects are omitted from directory listings:
//
//   - An object whose name is not a valid path (see fs.ValidPath), such as "/a", "a/" or "a//b". Use Pool.Open for it.
//   - An object below a name that is itself an object. If both "a" and "a/b" exist, then "a" is a file, and "a/b" can
//     only be opened by its full path.
//
// Opening a file takes one request. Reading a directory is much more expensive: a pool has no directory index and is
// listed in hash order, so the whole namespace must be listed, and fs.WalkDir does that once per directory. Opening a
// directory or a nonexistent name also lists the namespace, until it finds an object below that name. To visit every
// object in a large pool, use List instead.
func (p Pool) FS(ctx context.Context) fs.FS { return &poolFS{ctx, p} }

// poolFS implements Pool.FS.
type poolFS struct {
	ctx context.Context
	p   Pool
}

var (
	errIsDir  = errors.New("is a directory")
	errNotDir = errors.New("not a directory")

	// errBadPath also matches fs.ErrNotExist, so that an HTTP server responds with 404 instead of 500.
	errBadPath = fmt.Errorf("%w: %w: the path is not valid, so the %w", ErrName, fs.ErrInvalid, fs.ErrNotExist)
)

// isObjectPath reports whether name is valid both as an object name and as the path of a file.
func isObjectPath(name string) bool {
	return name != "." && fs.ValidPath(name) && checkName(name) == nil
}

// resolve determines whether name is a file or a directory. It first calls asFile, which tries to access the object
// with that name. If asFile returns ErrNotFound, resolve treats name as a directory if any object exists under it.
func (s *poolFS) resolve(name string, asFile func() error) (isDir bool, err error) {
	if name == "." {
		return true, nil
	}
	if !isObjectPath(name) {
		return false, errBadPath
	}
	if err := asFile(); !errors.Is(err, ErrNotFound) {
		return false, err
	}
	for _, err := range s.below(name) {
		return err == nil, err
	}
	return false, ErrNotFound
}

// below iterates over the objects at any depth below dir. For each object, it yields the immediate child of dir that is
// either the object itself or the subdirectory containing it.
func (s *poolFS) below(dir string) iter.Seq2[dirEntry, error] {
	prefix := dir + "/"
	if dir == "." {
		prefix = ""
	}
	return func(yield func(dirEntry, error) bool) {
		for info, err := range s.p.List(s.ctx, ListOptions{Prefix: prefix}) {
			if info.Name == "" {
				yield(dirEntry{}, err)
				return
			}
			if !isObjectPath(info.Name) {
				continue
			}
			entry := dirEntry{fileInfo{info: info}, err}
			if child, _, deeper := strings.Cut(info.Name[len(prefix):], "/"); deeper {
				entry = dirEntry{fileInfo: dirInfo(prefix + child)}
			}
			if !yield(entry, nil) {
				return
			}
		}
	}
}

// entries returns a directory's entries, sorted by name.
func (s *poolFS) entries(dir string) ([]fs.DirEntry, error) {
	byName := map[string]dirEntry{}
	for entry, err := range s.below(dir) {
		if err != nil {
			return nil, pathError("readdir", dir, err)
		}
		if _, seen := byName[entry.Name()]; !seen || !entry.IsDir() { // a file hides a directory with the same name
			byName[entry.Name()] = entry
		}
	}
	list := make([]fs.DirEntry, 0, len(byName))
	for _, name := range sortedKeys(byName) {
		list = append(list, byName[name])
	}
	return list, nil
}

// Open implements fs.FS.
func (s *poolFS) Open(name string) (fs.File, error) {
	var f *File
	isDir, err := s.resolve(name, func() (err error) {
		f, err = s.p.open(s.ctx, name)
		return err
	})
	switch {
	case err != nil:
		return nil, pathError("open", name, err)
	case isDir:
		return &dirFile{fs: s, name: name}, nil
	}
	return f, nil
}

// Stat implements fs.StatFS.
func (s *poolFS) Stat(name string) (fs.FileInfo, error) {
	info, err := s.stat(name)
	if err != nil {
		return nil, pathError("stat", name, err)
	}
	return info, nil
}

func (s *poolFS) stat(name string) (fileInfo, error) {
	var info Info
	isDir, err := s.resolve(name, func() (err error) {
		info, err = s.p.Stat(s.ctx, name)
		return err
	})
	if isDir {
		return dirInfo(name), nil
	}
	return fileInfo{info: info}, err
}

// ReadFile implements fs.ReadFileFS. Like Get, it starts over if the object is replaced during the read.
func (s *poolFS) ReadFile(name string) ([]byte, error) {
	var data []byte
	isDir, err := s.resolve(name, func() (err error) {
		data, _, err = s.p.Get(s.ctx, name)
		return err
	})
	if isDir {
		err = errIsDir
	}
	if err != nil {
		return nil, pathError("read", name, err)
	}
	return data, nil
}

// ReadDir implements fs.ReadDirFS.
func (s *poolFS) ReadDir(name string) ([]fs.DirEntry, error) {
	info, err := s.stat(name)
	if err == nil && !info.isDir {
		err = errNotDir
	}
	if err != nil {
		return nil, pathError("readdir", name, err)
	}
	return s.entries(name)
}

func pathError(op, name string, err error) error { return &fs.PathError{Op: op, Path: name, Err: err} }

// dirFile is an open directory. It implements fs.ReadDirFile.
type dirFile struct {
	fs   *poolFS
	name string
	rest []fs.DirEntry // entries that have not been returned yet; nil until the first ReadDir
}

func (d *dirFile) Stat() (fs.FileInfo, error) { return dirInfo(d.name), nil }
func (d *dirFile) Read([]byte) (int, error)   { return 0, pathError("read", d.name, errIsDir) }
func (d *dirFile) Close() error               { return nil }

func (d *dirFile) ReadDir(n int) (list []fs.DirEntry, err error) {
	if d.rest == nil {
		if d.rest, err = d.fs.entries(d.name); err != nil {
			return nil, err
		}
	}
	if n > 0 && len(d.rest) == 0 {
		return nil, io.EOF
	}
	if n <= 0 || n > len(d.rest) {
		n = len(d.rest)
	}
	list, d.rest = d.rest[:n:n], d.rest[n:]
	return list, nil
}

// fileInfo describes an object or a directory. It implements fs.FileInfo.
type fileInfo struct {
	info  Info // for a directory, only Name is set
	isDir bool
}

func dirInfo(name string) fileInfo { return fileInfo{Info{Name: name}, true} }

func (i fileInfo) Name() string       { return path.Base(i.info.Name) }
func (i fileInfo) Size() int64        { return int64(i.info.Size) }
func (i fileInfo) ModTime() time.Time { return i.info.Modified }
func (i fileInfo) IsDir() bool        { return i.isDir }
func (i fileInfo) Sys() any           { return i.info }
func (i fileInfo) String() string     { return fs.FormatFileInfo(i) }

func (i fileInfo) Mode() fs.FileMode {
	if i.isDir {
		return fs.ModeDir | 0o555
	}
	return 0o444
}

// dirEntry implements fs.DirEntry.
type dirEntry struct {
	fileInfo
	err error // set if the object's record is corrupt
}

func (e dirEntry) Type() fs.FileMode { return e.Mode().Type() }
func (e dirEntry) String() string    { return fs.FormatDirEntry(e) }

func (e dirEntry) Info() (fs.FileInfo, error) {
	if e.err != nil {
		return nil, e.err
	}
	return e.fileInfo, nil
}
