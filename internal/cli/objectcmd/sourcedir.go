package objectcmd

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"zeph/internal/cli/localfile"
	"zeph/pkg/client"
)

// sourceDir is the directory that an upload reads. A file that is missing from it counts as removed only while the
// directory itself is still there.
type sourceDir struct {
	*os.File             // an open directory keeps its inode number, even on file systems that invent them
	path     string      // as the user gave it
	opened   fs.FileInfo // the directory when it was opened
}

func openSourceDir(path string) (*sourceDir, error) {
	dir, err := os.Open(path + string(filepath.Separator))
	if err != nil {
		return nil, localfile.Error(client.QuoteName(path), localfile.Cause(err))
	}
	info, err := dir.Stat()
	if err != nil {
		dir.Close()
		return nil, localfile.Error(client.QuoteName(path), localfile.Cause(err))
	}
	return &sourceDir{dir, path, info}, nil
}

// check returns an error that stops an upload, unless the path still leads to the directory that was opened.
func (d *sourceDir) check() error {
	if now, err := os.Stat(d.path); err != nil || !os.SameFile(now, d.opened) {
		return stopError{fmt.Errorf("%s was moved, replaced or unmounted, so nothing more is uploaded or deleted",
			client.QuoteName(d.path))}
	}
	return nil
}
