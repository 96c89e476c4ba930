package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"zeph/internal/disk/diskspace"
	"zeph/internal/disk/durable"
	"zeph/internal/disk/filesystem"
)

// lockDir locks the directory for this process. The kernel releases the lock when the process exits, even after a
// crash.
func lockDir(dir string) (*os.File, error) {
	file, err := os.OpenFile(filepath.Join(dir, lockName), os.O_RDWR|os.O_CREATE, fileMode)
	if err != nil {
		return nil, err
	}
	err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if err == nil {
		err = writePID(file)
	} else if errors.Is(err, syscall.EWOULDBLOCK) {
		err = fmt.Errorf("directory %s%s: %w", dir, holder(file), ErrInUse)
	} else {
		err = filesystem.Locks.Explain(file.Name(), err)
	}
	if err != nil {
		_ = file.Close()
		return nil, err
	}
	return file, nil
}

// lockForReading takes a shared lock on a stopped store's directory without modifying it. It returns nil if there is no
// lock file, which means that no process has ever opened the store.
func lockForReading(dir string) (*os.File, error) {
	file, err := os.Open(filepath.Join(dir, lockName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	err = syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = fmt.Errorf("directory %s%s: %w", dir, holder(file), ErrInUse)
	}
	if err != nil {
		_ = file.Close()
		return nil, err
	}
	return file, nil
}

// unlock releases the lock immediately. Closing the file would not be enough, because a child process that has forked
// but not yet called exec shares the descriptor and would keep the lock held.
func unlock(file *os.File) error {
	return errors.Join(syscall.Flock(int(file.Fd()), syscall.LOCK_UN), file.Close())
}

// writePID writes the process id to the lock file, overwriting it in place so that no new disk block is needed. The pid
// is only used in an error message, so a full disk is not treated as an error.
func writePID(file *os.File) error {
	n, err := fmt.Fprintln(file, os.Getpid())
	if err = errors.Join(err, file.Truncate(int64(n))); diskspace.IsFull(err) {
		return nil
	}
	return err
}

// holder returns the lock holder's pid, formatted for an error message. The pid is stale if the holder is only a
// reader, because lockForReading does not update the file.
func holder(file *os.File) string {
	var text [20]byte
	n, _ := file.ReadAt(text[:], 0)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text[:n])))
	if err != nil || errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
		return ""
	}
	return fmt.Sprint(", process ", pid)
}

// Move renames a store's directory, provided that no process has it open.
func Move(from, to string) error {
	lock, err := lockDir(from)
	if err != nil {
		return err
	}
	return errors.Join(durable.Rename(from, to), unlock(lock))
}
