package live

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"zeph/internal/disk/durable"
	"zeph/internal/lab/deployment"
	"zeph/internal/run/runninglab"
	"zeph/pkg/osdmap"
)

// changes is the content of a journal: which cluster a run uses, and what it has changed there and not yet undone.
type changes struct {
	Folder  string              `json:"folder"` // the run's directory
	FSID    string              `json:"fsid"`
	Created osdmap.UnixMilli    `json:"created_ms"` // tells apart clusters that were created with the same fsid
	Client  clientSource        `json:"client"`
	Lab     *deployment.Lab     `json:"lab,omitempty"`
	Compose *deployment.Compose `json:"compose,omitempty"`

	Faults  []*faultChange  `json:"faults,omitempty"`
	Flags   []*flagChange   `json:"flags,omitempty"`
	Weights []*weightChange `json:"weights,omitempty"`
	Pools   []*ownPool      `json:"pools,omitempty"`
}

// journal is the file FSID.json, which exists from a run's first change until its last one has been undone. The process
// that uses it holds a lock on FSID.lock, so an unlocked journal was left by a run that crashed or could not clean up.
type journal struct {
	path string
	lock *os.File

	mu sync.Mutex // guards the lists in changes, and their elements
	changes
}

var errLocked = errors.New("another chaos run is using this cluster: wait until it has finished")

func journalDir() (string, error) {
	dir, err := runninglab.StateDir()
	return filepath.Join(dir, "chaos", "undo"), err
}

// lockJournal locks a cluster's journal without reading it.
func lockJournal(fsid string) (*journal, error) {
	dir, err := journalDir()
	if err != nil {
		return nil, err
	}
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	for name := filepath.Join(dir, fsid+".lock"); ; {
		f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
		if err != nil {
			return nil, err
		}
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil && isFileAt(f, name) {
			return &journal{path: filepath.Join(dir, fsid+".json"), lock: f}, nil
		}
		f.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, errLocked
		}
		if err != nil {
			return nil, fmt.Errorf("lock %s: %w", name, err)
		}
		// The previous holder removed the file after we had opened it.
	}
}

func isFileAt(f *os.File, name string) bool {
	opened, errOpened := f.Stat()
	named, errNamed := os.Stat(name)
	return errOpened == nil && errNamed == nil && os.SameFile(opened, named)
}

func (j *journal) unlock() {
	os.Remove(j.lock.Name())
	j.lock.Close()
}

// update edits the journal and syncs it. If it fails, the caller must not make the change that it wanted to record.
func (j *journal) update(edit func()) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	edit()
	text, err := json.MarshalIndent(j.changes, "", "  ")
	if err == nil {
		err = durable.WriteFile(j.path, append(text, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write the journal: %w", err)
	}
	return nil
}

// note is update for an edit that records progress. A full disk must not prevent an undo, and repeating an undo is
// harmless, so note ignores errors.
func (j *journal) note(edit func()) { _ = j.update(edit) }

// parseChanges parses a journal. It rejects unknown keys, which would be changes that only a later release can undo.
func parseChanges(text []byte) (changes, error) {
	var c changes
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&c); err != nil {
		return c, err
	}
	if (c.Lab == nil) == (c.Compose == nil) {
		return c, errors.New("expected either a lab or a Compose project")
	}
	if hasNil(c.Faults) || hasNil(c.Flags) || hasNil(c.Weights) || hasNil(c.Pools) {
		return c, errors.New("an entry is null")
	}
	return c, nil
}

func hasNil[T any](list []*T) bool { return slices.Contains(list, nil) }

// without returns a copy of a list without the given entry.
func without[T any](list []*T, entry *T) []*T {
	return slices.DeleteFunc(slices.Clone(list), func(e *T) bool { return e == entry })
}

// undoLeftovers undoes what an earlier run has left in the journal, and returns that run's directory, or "" if there
// is no journal.
func (j *journal) undoLeftovers(ctx context.Context) (directory string, err error) {
	text, err := os.ReadFile(j.path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	left, err := parseChanges(text)
	if err != nil {
		return "", fmt.Errorf("%s: %w; undo what it lists by hand, and then delete it", j.path, err)
	}
	c := &Cluster{journal: &journal{path: j.path, changes: left}, Deployment: left.Lab}
	if left.Compose != nil { // the run's helper has already ended the faults of the gates
		c.Deployment = left.Compose
	} else {
		_ = left.Lab.List().Renew(nil, 0) // they expire anyway
	}
	defer c.Deployment.Close()
	defer c.disconnect()
	if err := c.Down(ctx); err != nil {
		return "", fmt.Errorf("undo the run in %s: %w; make sure that %v is running and try again, or delete %s to give up",
			left.Folder, err, c.Deployment, j.path)
	}
	return left.Folder, nil
}

// HasJournal reports whether one of this user's runs, which may be in progress, has changes that are not undone yet.
func HasJournal() bool {
	dir, err := journalDir()
	if err != nil {
		return false
	}
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return strings.HasSuffix(e.Name(), ".json") })
}

// Clean undoes the changes of runs that crashed or could not clean up, and returns their directories.
func Clean(ctx context.Context) ([]string, error) {
	dir, err := journalDir()
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	errs := []error{err}
	var dirs []string
	for _, e := range entries {
		fsid, isJournal := strings.CutSuffix(e.Name(), ".json")
		if !isJournal {
			continue
		}
		directory, err := cleanOne(ctx, fsid)
		if directory != "" {
			dirs = append(dirs, directory)
		}
		errs = append(errs, err)
	}
	return dirs, errors.Join(errs...)
}

func cleanOne(ctx context.Context, fsid string) (directory string, err error) {
	j, err := lockJournal(fsid)
	if errors.Is(err, errLocked) {
		return "", nil // the run is still in progress
	}
	if err != nil {
		return "", err
	}
	defer j.unlock()
	ctx, cancel := context.WithTimeout(ctx, DownTimeout)
	defer cancel()
	return j.undoLeftovers(ctx)
}
