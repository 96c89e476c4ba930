//go:build !linux && !darwin

package objectcmd

import (
	"io/fs"
	"os"
	"time"
)

// hasChangeTimes is false, so every file is read. On Windows, programs can set the change time, or keep it from
// advancing.
func hasChangeTimes(*os.File) bool { return false }

func inodeAndChangeTime(fs.FileInfo) (uint64, time.Time) { return 0, time.Time{} }
