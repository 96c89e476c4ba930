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

	"zeph/pkg/core"
	"zeph/pkg/world"
)

// ErrFolderGone ends a daemon whose folder was removed, renamed or replaced, or whose file system
// was unmounted. The process could still write to its open files. But writes that it acknowledged
// would be lost at its next start.
var ErrFolderGone = errors.New("it is not the file that this daemon has open, so the next start would not find what is written now")

// checkFolderEvery is how often a daemon checks its folder.
const checkFolderEvery = 3 * time.Second

// Hold records files in the data folder that the daemon has open. CheckFolder then checks that they
// are still at their paths.
func (c *Common) Hold(files ...string) error {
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

// Serve runs a core until ctx ends or something fails. If CheckFolder returns ErrFolderGone in the
// meantime, the core is stopped, and Serve returns that error.
func (c *Common) Serve(ctx context.Context, w *world.World, machine core.Core) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer cancel(nil)
	watch.Go(func() { cancel(c.watchFolder(ctx)) })
	err := w.Run(ctx, machine)
	if why := context.Cause(ctx); errors.Is(why, ErrFolderGone) {
		return errors.Join(why, err)
	}
	return err
}

// watchFolder checks the folder regularly. It returns the error of CheckFolder, or nil when ctx
// ends.
func (c *Common) watchFolder(ctx context.Context) error {
	for sleepUntilNext(ctx, checkFolderEvery) {
		if err := c.CheckFolder(); err != nil {
			return err
		}
		_ = c.writeAnnouncements() // the next round tries again
	}
	return nil
}

// sleepUntilNext waits until the clock shows the next multiple of a duration. So this process wakes up once for all its periodic
// work, which costs more than the work. It returns false if ctx ends before that.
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

// CheckFolder returns ErrFolderGone if the folder at the path Data is no longer the one that the
// daemon uses. Then the daemon must not write anything at that path.
func (c *Common) CheckFolder() error {
	for _, was := range c.openFiles {
		path := filepath.Join(c.Data, was.Name())
		now, err := os.Stat(path)
		gone := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
		// Other errors may be temporary. If they are not, the store gets them, too, and ends the daemon.
		if gone || err == nil && !os.SameFile(was, now) {
			return fmt.Errorf("%s: %w", path, ErrFolderGone)
		}
	}
	return nil
}
