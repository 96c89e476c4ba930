//go:build !unix

package objectcmd

import (
	"io/fs"
	"os"
	"time"
)

func inodeOf(fs.FileInfo) (device, links uint64) { return 0, 1 }

func changeTime(*os.File) time.Time { return time.Time{} }

func umask() fs.FileMode { return 0 }
