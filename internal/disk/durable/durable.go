// Package durable replaces files so that a power failure leaves either the complete old content or the complete new
// content.
//
// A rename alone is not enough, because the file system may persist the new name before the new data, leaving an empty
// file after a power failure. So this package syncs the file before the rename, and the directory after it.
package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"zeph/internal/disk/filesystem"
)

// Suffix is appended to the name of a replacement file until it is complete. Such a file may remain after a power
// failure, and the next WriteFile to the same path overwrites it.
const Suffix = ".new"

// WriteFile replaces the file at path with data. Once it returns nil, a power failure cannot undo the change. Readers
// see either the old content or the new content. Concurrent calls for the same path are not allowed.
func WriteFile(path string, data []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(path+Suffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path+Suffix)) // remove the incomplete file, as the disk may be full
	}
	return Rename(path+Suffix, path)
}

// Create writes a new file. It returns fs.ErrExist if the file exists. A power failure leaves either the complete file
// or no file.
func Create(path string, data []byte, mode fs.FileMode) error {
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*"+Suffix)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(data)
	if err = errors.Join(err, filesystem.Permissions.Explain(path, f.Chmod(mode)), f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Link(f.Name(), path); err != nil {
		return filesystem.HardLinks.Explain(path, err)
	}
	return SyncDir(filepath.Dir(path))
}

// Rename moves a file whose content is already synced, and syncs the old and new directories.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	if err := SyncDir(filepath.Dir(to)); err != nil || filepath.Dir(from) == filepath.Dir(to) {
		return err
	}
	return SyncDir(filepath.Dir(from))
}

// Symlink creates a symbolic link to target, and syncs its directory. It returns fs.ErrExist if path exists.
func Symlink(target, path string) error {
	if err := os.Symlink(target, path); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// ErrNoDirSync is matched by the error of a file system that cannot sync directories, as some network shares cannot.
// WriteFile, Create, Rename and Symlink have then made their change, but a power failure may undo it.
var ErrNoDirSync = errors.New("the file system cannot sync directories")

// SyncDir makes a directory's entries durable after files have been created, renamed or removed in it. Windows does not
// allow that for every directory, and SyncDir then leaves it to the file system's journal.
func SyncDir(dir string) error { return syncDir(dir, (*os.File).Sync) }

// MkdirAll is like os.MkdirAll, but makes the new directory entries durable. It also syncs the entry of an existing
// directory, because another process may have just created it without a sync.
func MkdirAll(dir string, mode fs.FileMode) error {
	dir = filepath.Clean(dir)
	parent := filepath.Dir(dir)
	if isDir(dir) {
		// Ignore permission errors, because the parent may belong to another user and be unreadable.
		if err := SyncDir(parent); !errors.Is(err, fs.ErrPermission) {
			return err
		}
		return nil
	}
	if parent != dir {
		if err := MkdirAll(parent, mode); err != nil {
			return err
		}
	}
	if err := os.Mkdir(dir, mode); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return SyncDir(parent)
}

// MkdirPrivate is like MkdirAll for a directory that only its owner may enter, even among the members of its group. Its
// missing parents get the usual mode, and an existing directory keeps its mode.
func MkdirPrivate(dir string) error {
	if parent := filepath.Dir(filepath.Clean(dir)); !isDir(parent) {
		if err := MkdirAll(parent, 0o755); err != nil {
			return err
		}
	}
	return MkdirAll(dir, 0o700)
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
