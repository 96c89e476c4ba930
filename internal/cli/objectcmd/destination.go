package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"zeph/internal/cli/app"
	"zeph/internal/cli/localfile"
	"zeph/internal/disk/filestat"
	"zeph/pkg/client"
)

// contentState is what a write to a file, or its replacement, changes. It omits the inode number, which is not stable on
// every file system.
type contentState struct {
	kind           fs.FileMode
	size, modified int64 // in bytes, and in Unix nanoseconds
}

func stateOf(info fs.FileInfo) contentState { return recordOf(info).state() }

var errChangedLocally = errors.New("it was kept, because it was written after it was listed: by another program, or for an object " +
	"whose name differs only in what this file system ignores, such as case")

// stillIs returns an error unless a file is as it was listed. now is nil if there is no file.
func stillIs(now fs.FileInfo, listed fileRecord) error {
	if now != nil && (!listed.exists || stateOf(now) != listed.state()) {
		return errChangedLocally
	}
	return nil
}

// lstat is like os.Lstat, but returns nil if the file does not exist.
func lstat(path string) (fs.FileInfo, error) {
	info, err := os.Lstat(path)
	if isAbsent(err) {
		return nil, nil
	}
	return info, err
}

// destination writes the files of a recursive download. It is safe for concurrent use.
type destination struct {
	// Held from the check of a file to its replacement, so that two objects that name one new file cannot both pass.
	mu    sync.Mutex
	dirty map[string]bool // directories with entries that are not yet durable
	used  map[string]bool // directories with a downloaded file somewhere below them, which must still be there at the end

	hasFixedModes atomic.Bool // the mode or time of some file could not be set
}

// download is the download of one file.
type download struct {
	object, to string
	shielded   func() fs.FileMode // returns the bits that the file keeps despite a stored mode; see dirModes
	check      func() error       // returns an error unless what is at to may be replaced
	// If not nil, it is called with the complete temporary file.
	finish func(path string, object *client.State) error
}

// fetch downloads a file. It is durable only after sync.
func (d *destination) fetch(ctx context.Context, p client.Pool, f download, bar *app.Progress) (client.Info, error) {
	d.mu.Lock()
	err := f.check()
	if err == nil {
		err = d.makeDir(filepath.Dir(f.to))
	}
	d.mu.Unlock()
	if errors.As(err, new(stopError)) {
		return client.Info{}, err
	} else if err != nil {
		return client.Info{}, localfile.Error(client.QuoteName(f.to), localfile.Cause(err))
	}
	limit := func(stored filestat.Stat) fs.FileMode {
		if !stored.HasMode {
			return stored.Limit()
		}
		return stored.Limit() | f.shielded()
	}
	return fetch(ctx, p, f.object, f.to, bar, limit, func(out *localfile.Output, object *client.State) error {
		return out.Commit(func(rename func() error) error {
			if out.HasFixedMode() {
				d.hasFixedModes.Store(true)
			}
			if f.finish != nil {
				if err := f.finish(out.Name(), object); err != nil {
					return err
				}
			}
			d.mu.Lock()
			defer d.mu.Unlock()
			if err := f.check(); err != nil {
				return err
			}
			d.touch(filepath.Dir(out.Name()))
			if err := rename(); err != nil {
				return err
			}
			d.use(filepath.Dir(f.to))
			return nil
		})
	})
}

// use records that a directory has received a file.
func (d *destination) use(dir string) {
	if d.used == nil {
		d.used = map[string]bool{}
	}
	for ; !d.used[dir]; dir = filepath.Dir(dir) {
		d.used[dir] = true
	}
}

func lostDirError(dir string) error {
	return stopError{fmt.Errorf("%s was moved or removed, with files that had been downloaded; repeat the command",
		client.QuoteName(dir))}
}

func (d *destination) touch(dir string) {
	if d.dirty == nil {
		d.dirty = map[string]bool{}
	}
	d.dirty[dir] = true
}

// makeDir creates a directory and its parents. The caller must hold mu.
func (d *destination) makeDir(dir string) error {
	for at := dir; at != filepath.Dir(at); at = filepath.Dir(at) {
		if _, err := os.Stat(at); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		if d.used[at] {
			return lostDirError(at)
		}
		d.touch(filepath.Dir(at))
	}
	return os.MkdirAll(dir, 0o777)
}

// sync makes the downloads so far durable, with one sync for each directory. It fails if any of those is gone.
func (d *destination) sync() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, dir := range slices.Sorted(maps.Keys(d.used)) {
		if _, err := os.Stat(dir); isAbsent(err) {
			return lostDirError(dir)
		}
	}
	for dir := range d.dirty {
		if err := localfile.SyncDir(dir); err != nil && !isAbsent(err) {
			return localfile.Error(client.QuoteName(dir), localfile.Cause(err))
		}
	}
	clear(d.dirty)
	return nil
}
