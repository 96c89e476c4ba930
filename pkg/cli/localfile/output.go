package localfile

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"zeph/pkg/durable"
)

// Write writes a file. Readers never see a part of the new content, because it goes to another file first, which then replaces
// the old one.
func Write(path string, content []byte) error {
	return replaceFile(path, content, func(*Output) error { return nil })
}

// WriteSecret writes a file that only its owner may read, even if others could read the one that it replaces.
func WriteSecret(path string, content []byte) error {
	return replaceFile(path, content, func(f *Output) error {
		if !f.Replaces() {
			return nil
		}
		f.old = nil // otherwise finish would restore its mode
		return f.Chmod(0o600)
	})
}

// replaceFile writes a file. It calls prepare before it writes the content.
func replaceFile(path string, content []byte, prepare func(*Output) error) error {
	f, err := Create(path)
	if err == nil {
		defer f.Discard()
		err = prepare(f)
	}
	if err == nil {
		_, err = f.Write(content)
	}
	if err == nil && f.Replaces() {
		err = f.Sync()
	}
	if err == nil {
		err = f.Finish()
	}
	if err == nil && f.Replaces() {
		err = durable.SyncDir(filepath.Dir(f.path))
	}
	if err != nil {
		return Error(path, Cause(err))
	}
	return nil
}

// Output is a file that is being written. The new content goes to another file in the same folder, and finish replaces the old
// file by it. A pipe, a device or an open file of a process cannot be replaced, and is written directly.
type Output struct {
	*os.File
	path  string      // the file that finish replaces; "": the file is written directly
	old   fs.FileInfo // of the file that is replaced; nil if it is new
	named bool        // finish has replaced the file
}

// Create starts to write a file. It follows symbolic links, so that the links stay and their targets are replaced.
func Create(path string) (*Output, error) {
	at, old, open, err := FollowLinks(path)
	switch {
	case err != nil:
		return nil, err
	case old != nil && old.IsDir():
		return nil, syscall.EISDIR
	case open && old.Mode().IsRegular():
		f, err := os.OpenFile(at, os.O_WRONLY|os.O_APPEND, 0) // other programs may have written to it before
		return &Output{File: f}, err
	case open, old != nil && !old.Mode().IsRegular():
		f, err := os.OpenFile(at, os.O_WRONLY, 0)
		return &Output{File: f}, err
	}
	mode := fs.FileMode(0o666) // less the umask
	if old != nil {
		mode = 0o600 // finish sets the final mode
	}
	f, err := os.OpenFile(besideName(at), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	return &Output{File: f, path: at, old: old}, err
}

// besideName returns a new name in the folder of a file. It begins with the file's name, which is shortened if it is long.
func besideName(path string) string {
	dir, name := filepath.Split(path)
	name = strings.ToValidUTF8(name[:min(len(name), 80)], "")
	return filepath.Join(dir, "."+name+"."+rand.Text()[:10]+".tmp")
}

// Replaces reports whether finish replaces a file.
func (o *Output) Replaces() bool { return o.path != "" }

// Finish closes the file, gives it the mode and owner of the file that it replaces, and replaces that file.
func (o *Output) Finish() error {
	if !o.Replaces() {
		return o.Close()
	}
	var err error
	if o.old != nil {
		keepOwner(o.File, o.old)
		err = o.Chmod(o.old.Mode().Perm())
	}
	if err = errors.Join(err, o.Close()); err != nil {
		return err
	}
	err = os.Rename(o.Name(), o.path)
	if link := (*os.LinkError)(nil); errors.As(err, &link) {
		return link.Err // link would name the temporary file, which users do not know
	}
	o.named = true
	return err
}

// Discard closes the file. If finish has not replaced the old file, discard removes the new one.
func (o *Output) Discard() {
	o.Close()
	if o.Replaces() && !o.named {
		os.Remove(o.Name())
	}
}

// maxLinks is the largest number of symbolic links that are followed, as in Linux.
const maxLinks = 40

// FollowLinks follows symbolic links. It returns the path at their end, and the file there, or nil if there is none. If the
// path is an open file of a process, such as /dev/stdout, open is true, and the file must not be replaced.
func FollowLinks(path string) (at string, info fs.FileInfo, open bool, err error) {
	for range maxLinks {
		dir, name := filepath.Split(path)
		if dir == "" {
			dir = "."
		}
		if dir, err = filepath.EvalSymlinks(dir); err != nil {
			return "", nil, false, err
		}
		at = filepath.Join(dir, name)
		info, err = os.Lstat(at)
		switch {
		case errors.Is(err, fs.ErrNotExist) && name != "":
			return at, nil, false, nil
		case err != nil:
			return "", nil, false, err
		case name == "" && !info.IsDir():
			return "", nil, false, syscall.ENOTDIR
		case info.Mode()&fs.ModeSymlink == 0:
			return at, info, false, nil
		case strings.HasPrefix(dir, "/proc/"): // the text of a link to an open file may not be a path, such as pipe:[123]
			info, err = os.Stat(at)
			return at, info, true, err
		}
		to, err := os.Readlink(at)
		if err != nil {
			return "", nil, false, err
		}
		if !filepath.IsAbs(to) {
			to = dir + "/" + to
		}
		path = to
	}
	return "", nil, false, syscall.ELOOP
}
