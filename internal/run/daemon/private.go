package daemon

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
)

// otherUsers is the mask of permission bits for "other" users, who are neither the owner nor in the group.
const otherUsers fs.FileMode = 0o007

// MakePrivate denies other users access to the data directory and its contents, including files written by older
// releases. It does nothing unless the daemon has a keyring, because its purpose is to stop local users from bypassing
// authentication by reading the files directly. Group access is kept, for backups.
func (c *Common) MakePrivate(log *slog.Logger) {
	if _, err := os.Stat(c.KeyringPath()); err != nil {
		return
	}
	c.private = true
	if err := makePrivate(c.Data); err != nil {
		log.Warn("other users may be able to read the data directory: run chmod -R o-rwx on it", "data", c.Data, "err", err)
	}
}

// makePrivate removes other users' permissions from dir and its contents. It does not follow symbolic links in the
// directory, because their targets may be shared.
func makePrivate(dir string) error {
	var errs []error
	_ = fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if path == "lost+found" && d.IsDir() {
			return fs.SkipDir
		}
		if err == nil && d.Type()&fs.ModeSymlink == 0 {
			err = closeToOthers(filepath.Join(dir, path))
		}
		if !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
		return nil
	})
	return errors.Join(errs...)
}

func closeToOthers(path string) error {
	info, err := os.Stat(path)
	if err != nil || info.Mode()&otherUsers == 0 {
		return err
	}
	return os.Chmod(path, info.Mode()&^otherUsers)
}

// fileMode returns the permissions for a new file in the data directory.
func (c *Common) fileMode() fs.FileMode {
	if c.private {
		return 0o644 &^ otherUsers
	}
	return 0o644
}
