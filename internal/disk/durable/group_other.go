//go:build !linux

package durable

import (
	"errors"
	"io/fs"
	"os"
)

// Only Linux can sync one file system and wait for the result, so elsewhere a Group syncs each file.

func canSyncFileSystem(*os.File) bool { return false }
func deviceOf(fs.FileInfo) uint64     { return 0 }
func syncFileSystem(*os.File) error   { return errors.ErrUnsupported }
func writeError(f *os.File) error     { return f.Sync() }
func dirtyBytes() (int64, bool)       { return 0, false }
