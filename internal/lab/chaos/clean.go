package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"zeph/internal/disk/durable"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/text/shell"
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
	mark string // see markOf
	keep bool
}

// markOf returns the path of an empty file that ties a run's directory to its file in the registry, whose name is
// random. The directory's path does not identify it, because the user may have removed it and used the path again.
func markOf(dir, registered string) string {
	return filepath.Join(dir, "."+filepath.Base(registered))
}

// createDir creates a new run's directory, with a copy of the scenario.
func createDir(p Plan) error {
	if err := os.MkdirAll(filepath.Dir(p.Folder), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(p.Folder, 0o755); err != nil {
		if errors.Is(err, os.ErrExist) {
			return fmt.Errorf("%s already exists: a run needs a new directory", p.Folder)
		}
		return err
	}
	return os.WriteFile(filepath.Join(p.Folder, record.ScenarioFile), p.Text, 0o644)
}

// register cleans up after earlier runs, and then creates the new run's directory and registers it.
func register(p Plan) (*registration, error) {
	if err := createDir(p); err != nil {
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
	o.mark = markOf(p.Folder, o.path)
	err = errors.Join(lock(f), write(f, p.Target+"\n"+p.Folder+"\n"), f.Sync(), durable.WriteFile(o.mark, nil, 0o644))
	if err = errors.Join(err, durable.Rename(f.Name(), o.path)); err != nil {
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
		os.Remove(o.mark)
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
	dirs := []string{}
	var errs []error
	for _, path := range entries {
		directory, err := cleanOne(ctx, path)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", path, err))
		} else if directory != "" {
			dirs = append(dirs, directory)
		}
	}
	return dirs, errors.Join(errs...)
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
	target, directory, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
	cluster := filepath.Join(directory, "cluster")
	if _, err := os.Stat(cluster); errors.Is(err, os.ErrNotExist) {
		if _, err := os.Stat(markOf(directory, path)); err != nil && target != "compose" {
			return "", os.Remove(path) // the run's directory, which contained the cluster, is already gone
		}
	} else if _, err := os.Stat(markOf(directory, path)); errors.Is(err, os.ErrNotExist) {
		return "", errors.Join(os.Remove(path), fmt.Errorf("%s is kept, because nothing shows that it belongs to the "+
			"run that was killed; to remove it: %s", cluster, removalCommand(target, cluster)))
	} else if err != nil {
		return "", err
	}
	t, err := targets.Open(target, targets.Options{Folder: directory, Progress: func(string, ...any) {}})
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, downTimeout)
	defer cancel()
	if logs := filepath.Join(directory, record.LogsFolder); os.MkdirAll(logs, 0o755) == nil {
		_ = t.Logs(ctx, logs) // best effort: the daemons may have written no logs
	}
	if err := t.Down(ctx); err != nil {
		return "", err
	}
	return directory, errors.Join(os.RemoveAll(cluster), os.Remove(path), os.RemoveAll(markOf(directory, path)))
}

// removalCommand returns the command that removes a target's cluster, given its directory.
func removalCommand(target, dir string) string {
	if target == "compose" {
		return "docker compose -p PROJECT down -v, with the project in " + filepath.Join(dir, "compose.json")
	}
	return "zeph lab down --rm --dir " + shell.Quote(dir)
}
