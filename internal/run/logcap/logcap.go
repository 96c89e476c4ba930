// Package logcap limits the size of the file to which a lab sends a process's stderr. A lab has no supervisor that
// could rotate the file, so each process trims its own.
package logcap

import (
	"bytes"
	"context"
	"io"
	"os"
	"time"
)

// Env is the environment variable that holds the file's path. It does not start with ZEPH_, because the daemons of
// older releases warn about such variables.
const Env = "ZEPHLAB_LOG"

const (
	limit      = 16 << 20 // bytes; a longer file is cut to its newest half
	checkEvery = time.Second
	notice     = "(older lines were dropped to limit the size of this log)\n"
)

// Watch keeps the file within the limit until ctx is done. It returns at once if Env is not set.
func Watch(ctx context.Context) {
	path := os.Getenv(Env)
	if path == "" {
		return
	}
	ticks := time.NewTicker(checkEvery)
	defer ticks.Stop()
	for {
		_ = trim(os.Stderr, path, limit) // an error could only be written to the same log
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return
		}
	}
}

// trim drops the oldest lines of a log that is longer than limit, unless path names another file. The log must be open
// for appending. Trimming in place needs no free space, but loses what is written between the read and the truncation.
// The truncation comes last, so that a crash or a failed write leaves the newest lines in the file.
func trim(log *os.File, path string, limit int64) error {
	info, err := log.Stat()
	if err != nil || info.Size() <= limit {
		return err
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0) // writes through log can only append
	if err != nil {
		return err
	}
	defer file.Close()
	if named, err := file.Stat(); err != nil || !os.SameFile(info, named) {
		return err
	}
	newest, err := io.ReadAll(io.NewSectionReader(file, info.Size()-limit/2, limit))
	if err != nil {
		return err
	}
	_, lines, _ := bytes.Cut(newest, []byte("\n"))
	kept := append([]byte(notice), lines...)
	if _, err := file.WriteAt(kept, 0); err != nil {
		return err
	}
	return file.Truncate(int64(len(kept)))
}
