//go:build !windows

package localfile

import (
	"io/fs"
	"os"
)

func renameOver(from, to string, _ fs.FileInfo) error { return os.Rename(from, to) }
