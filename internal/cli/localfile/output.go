package localfile

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"zeph/internal/disk/blocking"
	"zeph/internal/disk/durable"
	"zeph/internal/disk/private"
)

// Write writes a file atomically, by writing a temporary file and renaming it over the old one.
func Write(path string, content []byte) error {
	return replaceFile(path, content, fs.ModePerm, func(*Output) error { return nil })
}

// WriteSecret writes a file that only its owner may read, even if the file that it replaces was readable by others.
func WriteSecret(path string, content []byte) error {
	return replaceFile(path, content, OwnerOnly, func(f *Output) error {
		if !f.Replaces() {
			return nil
		}
		f.old = nil // prevents Finish from restoring the old file's mode
		return f.Chmod(OwnerOnly)
	})
}

// CheckWritable returns an error if writing a small file would fail now, for callers that are about to do something
// irreversible. It replaces an existing file with the same content, because only the rename reveals a mount point or
// another user's file in a sticky directory. It does not check a pipe, whose reader would see the end of its input.
func CheckWritable(path string) error {
	at, old, open, err := FollowLinks(path)
	switch {
	case err != nil:
		return Error(path, Cause(err))
	case old != nil && old.Mode()&fs.ModeNamedPipe != 0:
		return nil
	case old != nil && old.Mode().IsRegular() && !open:
		content, err := os.ReadFile(at)
		if err != nil {
			return Error(path, Cause(err))
		}
		return Write(path, content)
	}
	f, err := createAt(at, old, open, OwnerOnly)
	if err == nil {
		defer f.Discard()
		if f.Replaces() {
			_, err = f.Write([]byte{0}) // a full disk may still have room for an empty file
		}
	}
	if err != nil {
		return Error(path, Cause(err))
	}
	return nil
}

// replaceFile writes a file atomically, calling prepare before it writes the content.
func replaceFile(path string, content []byte, limit fs.FileMode, prepare func(*Output) error) error {
	f, err := CreateWithin(path, limit)
	if err == nil {
		defer f.Discard()
		err = prepare(f)
	}
	if err == nil {
		_, err = f.Write(content)
	}
	if err == nil {
		err = f.Finish()
	}
	if err != nil {
		return Error(path, Cause(err))
	}
	return nil
}

// Output is a file being written. The content goes to a temporary file in the same directory, which Finish renames over
// the old one. Pipes, devices and open file descriptors cannot be replaced, so they are written directly.
type Output struct {
	*os.File
	path  string      // the file that Finish replaces; empty if writing directly
	old   fs.FileInfo // the file being replaced; nil if there is none
	limit fs.FileMode // the permission bits that the file may have
	named bool        // whether Finish has renamed the temporary file to path
	dir   *os.Root    // the temporary file's directory, wherever it is moved; may be nil

	hasFixedMode bool // the file system did not allow setting the old file's mode, or one within limit
}

// Create starts writing a file. It follows symbolic links, so that the target is replaced and the links remain.
func Create(path string) (*Output, error) { return CreateWithin(path, fs.ModePerm) }

// CreateWithin is like Create, but neither the file nor its temporary file gets permissions beyond limit, even if the
// old file had them. If the file system does not allow that, the file is still written; see HasFixedMode.
func CreateWithin(path string, limit fs.FileMode) (*Output, error) {
	at, old, open, err := FollowLinks(path)
	if err != nil {
		return nil, err
	}
	return createAt(at, old, open, limit)
}

// createAt starts writing the file that FollowLinks has found.
func createAt(at string, old fs.FileInfo, open bool, limit fs.FileMode) (*Output, error) {
	switch {
	case old != nil && old.IsDir():
		return nil, syscall.EISDIR
	case open && old.Mode().IsRegular():
		// Append, so that output already written to this descriptor by other processes is preserved.
		f, err := os.OpenFile(at, os.O_WRONLY|os.O_APPEND, 0)
		if err == nil {
			private.Restrict(f, limit|0o700)
		}
		return &Output{File: f}, err
	case open, old != nil && !old.Mode().IsRegular():
		f, err := os.OpenFile(at, os.O_WRONLY, 0)
		return &Output{File: f}, err
	}
	mode := fs.FileMode(0o666) // before the umask
	if old != nil {
		mode = 0o600 // Finish sets the final mode
	}
	// O_NONBLOCK has no effect on a regular file, but saves the four system calls with which Go sets and clears it.
	f, err := os.OpenFile(besideName(at), os.O_WRONLY|os.O_CREATE|os.O_EXCL|syscall.O_NONBLOCK, mode&limit)
	o := &Output{File: f, path: at, old: old, limit: limit}
	if err != nil {
		return o, err
	}
	o.enforceLimit()
	if old == nil {
		return o, nil
	}
	// Find out now whether the mode was ignored, before the temporary file exposes any data.
	if err := o.checkReaders(); err != nil {
		if err := o.keepMode(); err != nil {
			o.Discard()
			return nil, err
		}
	}
	return o, nil
}

// besideName returns a temporary file name in the same directory as path. The name is derived from path's base name,
// truncated if necessary.
func besideName(path string) string {
	dir, name := filepath.Split(path)
	name = strings.ToValidUTF8(name[:min(len(name), 80)], "")
	return filepath.Join(dir, temporaryName("."+name+"."+rand.Text()[:10]))
}

// temporaryName appends a checksum to a name, so that IsTemporary does not mistake a user's file for a temporary one.
func temporaryName(stem string) string {
	return fmt.Sprintf("%s.%08x.tmp", stem, crc32.ChecksumIEEE([]byte(stem)))
}

// IsTemporary reports whether a file name belongs to an Output's temporary file, which a killed process leaves behind.
func IsTemporary(name string) bool {
	stem := len(name) - len(".01234567.tmp")
	return stem > 0 && name[0] == '.' && name == temporaryName(name[:stem])
}

// Replaces reports whether the output goes to a temporary file that Finish renames into place, rather than directly to
// the destination.
func (o *Output) Replaces() bool { return o.path != "" }

// Finish gives the temporary file the old file's mode and owner, and durably renames it over the old file.
func (o *Output) Finish() error {
	alone := durable.NewGroup(1)
	if err := o.Commit(alone, func(rename func() error) error { return rename() }); err != nil || !o.Replaces() {
		return err
	}
	return SyncDir(alone, filepath.Dir(o.path))
}

// Commit is like Finish, but syncs the temporary file with the others of a group. It leaves the rename to publish, which
// it calls once the file is durable, and the sync of the directory to the caller.
func (o *Output) Commit(syncs *durable.Group, publish func(rename func() error) error) error {
	if !o.Replaces() {
		return o.Close()
	}
	var err error
	if o.old != nil {
		err = blocking.Call(func() error {
			keepOwner(o.File, o.old)
			return o.keepMode()
		})
	}
	if err = errors.Join(err, unlessUnsupported(syncs.Sync(o.File)), blocking.Call(o.Close)); err != nil {
		return err
	}
	return publish(func() error {
		err := renameOver(o.Name(), o.path, o.old)
		if link := (*os.LinkError)(nil); errors.As(err, &link) {
			return link.Err // drop the temporary file's name, which means nothing to users
		}
		o.named = true
		return err
	})
}

// SyncDir makes a directory's entries durable, unless its file system or its permissions do not allow that.
func SyncDir(syncs *durable.Group, dir string) error {
	if err := syncs.SyncDir(dir); !errors.Is(err, fs.ErrPermission) {
		return unlessUnsupported(err)
	}
	return nil
}

// unlessUnsupported returns the error of a sync, or nil if the file system has no such operation.
func unlessUnsupported(err error) error {
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) {
		return nil
	}
	return err
}

// Discard closes the file and removes the temporary file, unless Finish has already renamed it.
func (o *Output) Discard() {
	o.Close()
	if !o.Replaces() || o.named {
		return
	}
	if os.Remove(o.Name()) != nil && o.dir != nil {
		o.dir.Remove(filepath.Base(o.Name()))
	}
}

// maxLinks is the maximum number of symbolic links to follow, as in Linux.
const maxLinks = 40

// FollowLinks resolves symbolic links. It returns the final path and that file's info, which is nil if the file does
// not exist. open is true if the path refers to an open file descriptor, such as /dev/stdout, which must not be
// replaced.
func FollowLinks(path string) (at string, info fs.FileInfo, open bool, err error) {
	return followLinks(path, "", descriptorsDir)
}

// FollowLinksIn is like FollowLinks, for an entry of a directory whose own path has no symbolic links.
func FollowLinksIn(dir, name string) (at string, info fs.FileInfo, open bool, err error) {
	return followLinks(filepath.Join(dir, name), dir, descriptorsDir)
}

// descriptorsDir lists a process's open files. On macOS, its entries look like those files themselves. On Linux, it leads
// into /proc.
const descriptorsDir = "/dev/fd"

// followLinks implements FollowLinks. resolved is the directory of path without symbolic links, or "" if it is unknown.
func followLinks(path, resolved, descriptors string) (at string, info fs.FileInfo, open bool, err error) {
	for range maxLinks {
		dir, name := filepath.Split(path)
		if resolved != "" {
			dir, resolved = resolved, ""
		} else if dir, err = filepath.EvalSymlinks(cmp.Or(dir, ".")); err != nil {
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
			return at, info, dir == descriptors, nil
		case strings.HasPrefix(dir, "/proc/"): // a link in /proc may point to a non-path such as pipe:[123]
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
