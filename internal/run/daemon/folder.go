package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"zeph/internal/core"
	"zeph/internal/run/realtime"
)

// ErrFolderGone stops a daemon whose data directory was removed, renamed or replaced, or whose file system was
// unmounted. The process could still write to its open files, but it would not find them after a restart, so
// acknowledged writes would be lost.
var ErrFolderGone = errors.New("it is no longer the file that this daemon has open, so new writes would be gone at the next start")

// checkDirEvery is how often a daemon checks its directory.
const checkDirEvery = 3 * time.Second

// holding guards Common.openFiles, and keeps CheckFolder from running while Replace swaps a file.
var holding sync.Mutex

// Hold records which files in the data directory the daemon has open, so that CheckFolder can verify that they are
// still at their paths.
func (c *Common) Hold(files ...string) error {
	holding.Lock()
	defer holding.Unlock()
	return c.hold(files)
}

// Replace runs a function that replaces files passed to Hold, and records the new files. If the directory is already
// gone, it returns ErrFolderGone without running the function.
func (c *Common) Replace(replace func() error) error {
	holding.Lock()
	defer holding.Unlock()
	if err := c.checkFolder(); err != nil {
		return err
	}
	var files []string
	for _, info := range c.openFiles {
		files = append(files, info.Name())
	}
	if err := replace(); err != nil {
		return err
	}
	return c.hold(files)
}

func (c *Common) hold(files []string) error {
	c.openFiles = nil
	for _, name := range files {
		info, err := os.Stat(filepath.Join(c.Data, name))
		if err != nil {
			return err
		}
		c.openFiles = append(c.openFiles, info)
	}
	return nil
}

// Serve runs a core until ctx is done or something fails. If CheckFolder returns ErrFolderGone while the core is
// running, Serve stops the core and returns that error.
func (c *Common) Serve(ctx context.Context, w *realtime.World, machine core.Core) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer cancel(nil)
	watch.Go(func() { cancel(c.watchDir(ctx)) })
	err := w.Run(ctx, machine)
	if why := context.Cause(ctx); errors.Is(why, ErrFolderGone) {
		return errors.Join(why, err)
	}
	if err != nil { // the store may have failed first, and may have taken a missing directory for a full disk
		if gone := c.CheckFolder(); gone != nil {
			return errors.Join(gone, err)
		}
	}
	return err
}

// watchDir checks the directory periodically. It returns the error from CheckFolder, or nil once ctx is done.
func (c *Common) watchDir(ctx context.Context) error {
	for sleepUntilNext(ctx, checkDirEvery) {
		if err := c.CheckFolder(); err != nil {
			return err
		}
		_ = c.writeAnnouncements() // on failure, the next iteration retries
	}
	return nil
}

// sleepUntilNext sleeps until the clock reaches the next multiple of the given interval, and returns false if ctx is
// done first. Aligning the deadlines lets all periodic tasks share one wakeup, which matters because a wakeup costs
// more than the tasks themselves.
func sleepUntilNext(ctx context.Context, every time.Duration) bool {
	now := time.Now()
	timer := time.NewTimer(now.Truncate(every).Add(every).Sub(now))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// CheckFolder returns ErrFolderGone if the directory at Data is no longer the one that the daemon is using. In that
// case the daemon must not write anything to that path.
func (c *Common) CheckFolder() error {
	holding.Lock()
	defer holding.Unlock()
	return c.checkFolder()
}

func (c *Common) checkFolder() error {
	for _, was := range c.openFiles {
		path := filepath.Join(c.Data, was.Name())
		now, err := os.Stat(path)
		gone := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
		replaced := err == nil && !os.SameFile(was, now)
		// Other errors may be temporary. If they persist, the store will also hit them and stop the daemon.
		if gone || replaced {
			return fmt.Errorf("%s: %w", path, ErrFolderGone)
		}
	}
	return nil
}
