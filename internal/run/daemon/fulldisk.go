package daemon

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"zeph/internal/disk/diskspace"
	"zeph/internal/disk/durable"
	"zeph/pkg/store"
)

const (
	// how often the ballast (see Supervise) is resized; on a full disk, writes may wait this long
	ballastEvery = 500 * time.Millisecond
	restartPause = time.Second
	fullBelow    = 1 << 20  // the disk is logged as full when free bytes drop below this
	freeAbove    = 32 << 20 // the disk is logged as having space again when free bytes exceed this
)

// Supervise calls run, which opens the data directory and runs the daemon. If run fails because the disk is full,
// Supervise retries it so that the daemon recovers automatically, unless the error matches one of the errors in final.
// Supervise also logs when the disk fills up. On a copy-on-write file system it manages the ballast: filler files that
// reserve disk space and are released when the disk is full. With --profile-time, it records profiles on SIGUSR1.
func (c *Common) Supervise(ctx context.Context, log *slog.Logger, run func() error, final ...error) error {
	ctx, cancel := context.WithCancel(ctx)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer cancel()
	watch.Go(func() { c.watchSpace(ctx, log) })
	if c.profileTime > 0 {
		signals := make(chan os.Signal, 1)
		signal.Notify(signals, profileSignal)
		defer signal.Stop(signals)
		watch.Go(func() { c.profileOnSignal(ctx, signals, log) })
	}
	for logged := ""; ; {
		err := run()
		if !isForLackOfSpace(err, final) {
			return err
		}
		if err.Error() != logged {
			logged = err.Error()
			log.Warn("the disk is full; restarting until the daemon can serve again", "data", c.Data, "err", err)
		}
		select {
		case <-time.After(restartPause):
		case <-ctx.Done():
			return nil
		}
	}
}

// isForLackOfSpace reports whether err means that the daemon stopped on a full disk and may reopen its directory.
func isForLackOfSpace(err error, final []error) bool {
	if errors.Is(err, ErrFolderGone) || slices.ContainsFunc(final, func(f error) bool { return errors.Is(err, f) }) {
		return false
	}
	return errors.Is(err, store.ErrFull) || diskspace.Caused(err)
}

// watchSpace monitors the free space of the disk until ctx is done.
func (c *Common) watchSpace(ctx context.Context, log *slog.Logger) {
	every, cow := checkDirEvery, diskspace.CopyOnWrite(c.Data)
	if cow != "" {
		every = ballastEvery
		log.Warn("the file system cannot reserve space for overwrites: if another process fills the disk, "+
			"deletes work only while the ballast lasts, and then wait for space", "file_system", cow, "data", c.Data)
	}
	for full := false; sleepUntilNext(ctx, every); {
		free, err := durable.FreeSpace(c.Data)
		if err != nil {
			continue // CheckFolder reports a missing directory
		}
		switch {
		case !full && free < fullBelow:
			full = true
			log.Warn("the disk is full: the daemon continues on its reserved space; free some space", "data", c.Data)
		case full && free > freeAbove:
			full = false
			log.Info("the disk has free space again", "data", c.Data)
		}
		if cow != "" && c.CheckFolder() == nil {
			c.adjustBallast(free, log)
		}
	}
}

func (c *Common) adjustBallast(free uint64, log *slog.Logger) {
	if _, err := os.Stat(filepath.Join(c.Data, "pid")); err != nil {
		// Without a pid file, no daemon has ever run in this directory. The path may be wrong, so do not create ballast
		// files in it.
		return
	}
	if err := diskspace.BallastOf(c.Data).Adjust(free); err != nil {
		log.Debug("cannot adjust the ballast", "err", err)
	}
}

// writeAnnouncements writes any files still pending from Announce. On a full disk it overwrites them in place; if that
// fails too, they stay pending.
func (c *Common) writeAnnouncements() error {
	// Write the files in name order, which puts the pid file last. Scripts treat the pid file as the signal that the
	// other files are ready.
	for _, name := range slices.Sorted(maps.Keys(c.announcements)) {
		path, text := filepath.Join(c.Data, name), c.announcements[name]
		err := durable.WriteFile(path, text, c.fileMode())
		if diskspace.IsFull(err) {
			err = diskspace.Overwrite(path, text, c.fileMode())
		}
		if err == nil {
			delete(c.announcements, name)
		} else if !diskspace.IsFull(err) {
			return err
		}
	}
	return nil
}

// reusable returns an endpoint to listen on in place of the given one. Listening on an inherited socket consumes its
// descriptor, so reusable keeps a duplicate, which lets the daemon listen again if it restarts within the same process.
func (c *Common) reusable(endpoint string) string {
	number, inherited := strings.CutPrefix(endpoint, Inherited)
	fd, err := strconv.Atoi(number)
	if !inherited || err != nil {
		return endpoint
	}
	if spare, ok := c.spareSockets[endpoint]; ok {
		fd = spare
	}
	spare, err := dup(fd)
	if err != nil {
		return endpoint // the attempt to listen will report any problem
	}
	if c.spareSockets == nil {
		c.spareSockets = make(map[string]int)
	}
	c.spareSockets[endpoint] = spare
	return Inherited + strconv.Itoa(fd)
}
