package objectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"zeph/internal/cli/app"
	"zeph/internal/cli/localfile"
	"zeph/internal/disk/blocking"
	"zeph/internal/disk/durable"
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

var errDirMoved = errors.New("its directory was moved or removed during the download; repeat the command")

// destination writes the files of a recursive download. It is safe for concurrent use.
type destination struct {
	root     string // the directory that the user has named
	parallel int    // the maximum number of concurrent downloads
	syncs    *durable.Group

	// Each download holds this for reading, or for writing if it must run alone.
	turn sync.RWMutex

	// Held from the check of a file to its replacement, so that two objects that name one new file cannot both pass.
	mu    sync.Mutex
	dirty map[string]bool     // directories with entries that are not yet durable
	inUse map[string]*usedDir // directories of the downloads in progress

	// The root as the first download found it; nil until then. It stays open if possible, so that no other directory can
	// get its inode number.
	first fs.FileInfo
	pin   *os.File

	hasFixedModes atomic.Bool // the mode or time of some file could not be set
}

// usedDir is a directory that stays open while files are being downloaded into it.
type usedDir struct {
	*localfile.Dir
	path  string
	users int // guarded by destination.mu
}

func newDestination(root string, parallel int) *destination {
	return &destination{
		root: root, parallel: parallel, syncs: durable.NewGroup(parallel),
		dirty: map[string]bool{}, inUse: map[string]*usedDir{},
	}
}

// download is the download of one file.
type download struct {
	object, to string
	shielded   func() fs.FileMode // returns the bits that the file keeps despite a stored mode; see dirModes
	check      func() error       // returns an error unless what is at to may be replaced
	// If not nil, it is called with the complete temporary file.
	finish func(path string, object *client.State) error
}

// maxRepeated is the most that a download may have written and still be repeated on a full disk. It is what the other
// downloads may have taken, if they are small; a file that is too large for the disk should not be fetched twice.
const maxRepeated = largeInFlight * client.PieceSize

// fetch downloads a file. Its name is durable only after sync. If the disk is full, it tries again alone, because the
// other downloads' temporary files may have taken the space, and free it when they replace their old files.
func (d *destination) fetch(ctx context.Context, p client.Pool, f download, bar *app.Progress) (client.Info, error) {
	d.turn.RLock()
	info, written, err := d.fetchOnce(ctx, p, f, d.syncs, bar)
	d.turn.RUnlock()
	isFull := errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
	if !isFull || d.parallel == 1 || written > maxRepeated {
		return info, err
	}
	d.turn.Lock()
	defer d.turn.Unlock()
	info, _, err = d.fetchOnce(ctx, p, f, durable.NewGroup(1), bar) // there is no other file to wait for
	return info, err
}

// fetchOnce also returns how many bytes it has written.
func (d *destination) fetchOnce(ctx context.Context, p client.Pool, f download, syncs *durable.Group,
	bar *app.Progress) (client.Info, int, error) {
	var dir *usedDir
	defer func() { d.leave(dir) }()
	sink := &fileSink{to: f.to, bar: bar, open: func(limit fs.FileMode) (_ *localfile.Output, err error) {
		if err := f.check(); err != nil {
			return nil, err
		}
		d.leave(dir) // the object has been replaced, and the download starts over
		if dir, err = d.enter(filepath.Dir(f.to)); err != nil {
			return nil, err
		}
		return dir.Create(filepath.Base(f.to), limit)
	}}
	limit := func(stored filestat.Stat) fs.FileMode {
		if !stored.HasMode {
			return stored.Limit()
		}
		return stored.Limit() | f.shielded()
	}
	info, err := fetch(ctx, p, f.object, sink, limit, func(out *localfile.Output, object *client.State) error {
		err := out.Commit(syncs, func(rename func() error) error { return d.publish(f, out, object, rename) })
		if isAbsent(err) {
			d.mu.Lock()
			defer d.mu.Unlock()
			if !dir.IsInPlace() {
				return cmp.Or(d.checkRoot(), errDirMoved)
			}
		}
		return err
	})
	if err != nil {
		bar.Add(-sink.written)
	}
	return info, sink.written, err
}

// publish gives a durable temporary file its name.
func (d *destination) publish(f download, out *localfile.Output, object *client.State, rename func() error) error {
	if out.HasFixedMode() {
		d.hasFixedModes.Store(true)
	}
	if f.finish != nil {
		if err := blocking.Call(func() error { return f.finish(out.Name(), object) }); err != nil {
			return err
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := f.check(); err != nil {
		return err
	}
	d.dirty[filepath.Dir(out.Name())] = true
	return rename()
}

// enter returns the directory that is at a path now, and creates it if there is none. The caller must call leave.
func (d *destination) enter(path string) (*usedDir, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	dir := d.inUse[path]
	if dir == nil || !dir.IsInPlace() {
		if err := d.makeDir(path); err != nil {
			return nil, err
		}
		opened, err := localfile.OpenDir(path)
		if err != nil {
			return nil, err
		}
		dir = &usedDir{Dir: opened, path: path}
		d.inUse[path] = dir
	}
	dir.users++
	return dir, nil
}

// leave closes a directory after its last download. dir may be nil.
func (d *destination) leave(dir *usedDir) {
	if dir == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	dir.users--
	if dir.users > 0 {
		return
	}
	dir.Close()
	if d.inUse[dir.path] == dir {
		delete(d.inUse, dir.path)
	}
}

// checkRoot returns an error if the root is no longer the directory that has received files. Other programs may take
// anything out of it, such as finished subdirectories. The caller must hold mu.
func (d *destination) checkRoot() error {
	if d.first == nil {
		return nil
	}
	if now, err := os.Stat(d.root); err != nil || !os.SameFile(now, d.first) {
		return stopError{fmt.Errorf("%s was moved, removed or replaced during the download; repeat the command",
			client.QuoteName(d.root))}
	}
	return nil
}

func (d *destination) close() {
	if d.pin != nil {
		d.pin.Close()
	}
}

// makeDir creates a directory and its parents. The caller must hold mu.
func (d *destination) makeDir(dir string) error {
	if err := d.checkRoot(); err != nil {
		return err
	}
	for at := dir; at != filepath.Dir(at); at = filepath.Dir(at) {
		if _, err := os.Stat(at); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		d.dirty[filepath.Dir(at)] = true
	}
	err := os.MkdirAll(dir, 0o777)
	if err == nil && d.first == nil {
		d.pin, _ = os.Open(d.root) // it may be writable without being readable
		d.first, err = os.Stat(d.root)
	}
	return err
}

// sync makes the names of the downloads so far durable, even after Ctrl-C. It fails if the root is gone.
func (d *destination) sync() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.checkRoot(); err != nil {
		return err
	}
	defer clear(d.dirty)
	return forAllParallel(context.Background(), d.parallel, maps.Keys(d.dirty), func(_ context.Context, dir string) error {
		if err := localfile.SyncDir(d.syncs, dir); err != nil && !isAbsent(err) {
			return localfile.Error(client.QuoteName(dir), localfile.Cause(err))
		}
		return nil
	})
}
