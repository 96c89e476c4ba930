package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"zeph/pkg/chaos/record"
	"zeph/pkg/chaos/targets"
	"zeph/pkg/durable"
	"zeph/pkg/lab"
)

// registryDir returns the path of the registry, a directory under the user's state directory with one file per
// unfinished run. Each file records the run's target and directory, and is locked by the process that executes the run.
// An unlocked file therefore belongs to a process that was killed.

func registryDir() (string, error) {
	dir, err := lab.DefaultDir()
	return filepath.Join(filepath.Dir(dir), "chaos", "running"), err
}

// DefaultDir returns the default parent directory for runs.
func DefaultDir() (string, error) {
	dir, err := lab.DefaultDir()
	return filepath.Join(filepath.Dir(dir), "chaos", "runs"), err
}

// registration is a run's file in the registry.
type registration struct {
	file *os.File
	path string
	keep bool
}

// register cleans up after earlier runs, and then creates the new run's directory and registers it.
func register(p Plan) (*registration, error) {
	if err := os.MkdirAll(filepath.Dir(p.Folder), 0o755); err != nil {
		return nil, err
	}
	if err := os.Mkdir(p.Folder, 0o755); err != nil {
		if errors.Is(err, os.ErrExist) {
			return nil, fmt.Errorf("%s already exists: a run needs a new directory", p.Folder)
		}
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(p.Folder, record.ScenarioFile), p.Text, 0o644); err != nil {
		return nil, err
	}
	if _, err := Clean(context.Background()); err != nil {
		// not fatal: leftovers do not affect this run, which has its own cluster
		p.Progress("clean up after an earlier run: %v", err)
	}
	dir, err := registryDir()
	if err != nil {
		return nil, err
	}
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	// the dot prefix hides the file from Clean in other processes until we have locked it
	f, err := os.CreateTemp(dir, ".new-*")
	if err != nil {
		return nil, err
	}
	o := &registration{file: f, path: filepath.Join(dir, "run-"+strings.TrimPrefix(filepath.Base(f.Name()), ".new-"))}
	if err := errors.Join(lock(f), write(f, p.Target+"\n"+p.Folder+"\n"), f.Sync(), durable.Rename(f.Name(), o.path)); err != nil {
		f.Close()
		return nil, err
	}
	return o, nil
}

func write(f *os.File, text string) error { _, err := f.WriteString(text); return err }

func lock(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }

func (o *registration) close() {
	if !o.keep {
		os.Remove(o.path)
	}
	o.file.Close()
}

// Clean tears down the clusters of runs whose process was killed, including daemons, packet filter rules and data. It
// keeps the recorded histories of those runs, and returns their directories.
func Clean(ctx context.Context) ([]string, error) {
	dir, err := registryDir()
	if err != nil {
		return nil, err
	}
	entries, err := filepath.Glob(filepath.Join(dir, "run-*"))
	if err != nil {
		return nil, err
	}
	folders := []string{}
	var errs []error
	for _, path := range entries {
		folder, err := cleanOne(ctx, path)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", path, err))
		} else if folder != "" {
			folders = append(folders, folder)
		}
	}
	return folders, errors.Join(errs...)
}

func cleanOne(ctx context.Context, path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", nil // the run has just finished
	}
	defer f.Close()
	if lock(f) != nil {
		return "", nil // the run is still in progress
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", nil
	}
	target, folder, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
	if _, err := os.Stat(folder); errors.Is(err, os.ErrNotExist) && target != "compose" {
		return "", os.Remove(path) // the run's directory, which contained the cluster, is already gone
	}
	t, err := targets.Open(target, targets.Options{Folder: folder, Progress: func(string, ...any) {}})
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, downTimeout)
	defer cancel()
	if logs := filepath.Join(folder, record.LogsFolder); os.MkdirAll(logs, 0o755) == nil {
		_ = t.Logs(ctx, logs) // best effort: the daemons may have written no logs
	}
	if err := t.Down(ctx); err != nil {
		return "", err
	}
	return folder, errors.Join(os.RemoveAll(filepath.Join(folder, "cluster")), os.Remove(path))
}
