package runninglab

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"zeph/internal/disk/durable"
)

// A registry is a directory with one file for each lab that the user has started and not removed. The file contains the
// path of the lab's directory. Whether a lab is running is determined from its processes.

// Registries returns the user's registries. One, $XDG_RUNTIME_DIR/zeph/labs, belongs to the login session. The other is
// in the user's state directory and outlives the session. A lab is registered in both, because programs started by cron
// or systemd run outside the login session and often do not have the session's environment variables.
func Registries() []string {
	var all []string
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		all = append(all, filepath.Join(dir, "zeph", "labs"))
	} else if dir := fmt.Sprintf("/run/user/%d", os.Getuid()); isDir(dir) { // systemd creates it for a login session
		all = append(all, filepath.Join(dir, "zeph", "labs"))
	}
	if dir, err := StateDir(); err == nil {
		all = append(all, filepath.Join(dir, "labs"))
	}
	return all
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// StateDir returns the directory for files that should outlive the user's processes and sessions.
func StateDir() (string, error) {
	if dir := os.Getenv("XDG_STATE_HOME"); dir != "" {
		return filepath.Join(dir, "zeph"), nil
	}
	home, err := os.UserHomeDir()
	if err != nil { // $HOME is not set
		u, err := user.Current()
		if err != nil || u.HomeDir == "" {
			return "", fmt.Errorf("user %d has no home directory: set HOME or XDG_STATE_HOME", os.Getuid())
		}
		home = u.HomeDir
	}
	return filepath.Join(home, ".local", "state", "zeph"), nil
}

// FolderHash returns a short hash of a directory's path.
func FolderHash(dir string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(dir)))[:16] }

// Register adds a lab to every writable registry. It returns an error if no registry is writable. It also drops the
// labs whose directories were deleted, so that the registries do not grow.
func Register(dir string) error {
	others, _ := registered() // a failure only postpones that
	for _, other := range others {
		// A lab registers before it writes lab.json, so only a missing directory shows that it is gone.
		if _, err := os.Stat(other); errors.Is(err, fs.ErrNotExist) {
			Unregister(other)
		}
	}
	err := errors.New("this user has neither a home directory nor a login session")
	registered := false
	for _, reg := range Registries() {
		if err = addToRegistry(reg, dir); err == nil {
			registered = true
		}
	}
	if registered {
		return nil
	}
	return err
}

// isRemoved reports whether dir no longer holds a lab.
func isRemoved(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "lab.json"))
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

func addToRegistry(reg, dir string) error {
	if err := durable.MkdirAll(reg, 0o700); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(reg, FolderHash(dir)), []byte(dir+"\n"), 0o644)
}

// Unregister removes a lab from all registries.
func Unregister(dir string) error {
	var errs []error
	for _, reg := range Registries() {
		path := filepath.Join(reg, FolderHash(dir))
		err := os.Remove(path)
		if _, missing := os.Lstat(path); missing == nil { // ignore the error if the file does not exist
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// registered returns the directories of all registered labs, sorted by FolderHash.
func registered() ([]string, error) {
	dirs := make(map[string]string) // lab directories, keyed by FolderHash
	for _, reg := range Registries() {
		entries, err := os.ReadDir(reg)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.ENOTDIR) {
			return nil, err
		}
		for _, e := range entries {
			if text, err := os.ReadFile(filepath.Join(reg, e.Name())); err == nil {
				dirs[e.Name()] = strings.TrimSpace(string(text))
			}
		}
	}
	var sorted []string
	for _, hash := range slices.Sorted(maps.Keys(dirs)) {
		sorted = append(sorted, dirs[hash])
	}
	return sorted, nil
}
