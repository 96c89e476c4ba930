package localfile

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Dir is a directory that receives many files, so its path is resolved only once. Files are still created and renamed
// by path, and not through the open directory, so that none is delivered into a directory that has been moved away.
type Dir struct {
	given    string
	resolved string // without symbolic links
	info     fs.FileInfo
	// Keeps the directory's inode number from being reused, and finds its temporary files after a move. It is nil if
	// the directory is not readable.
	open *os.Root
}

// OpenDir opens an existing directory.
func OpenDir(path string) (_ *Dir, err error) {
	d := &Dir{given: path}
	if d.resolved, err = filepath.EvalSymlinks(path); err != nil {
		return nil, err
	}
	d.open, _ = os.OpenRoot(d.resolved + string(filepath.Separator)) // the slash rejects a FIFO, which would block
	if d.info, err = os.Stat(d.resolved); err != nil {
		d.Close()
		return nil, err
	}
	return d, nil
}

// IsInPlace reports whether the directory's path still leads to it.
func (d *Dir) IsInPlace() bool {
	now, err := os.Stat(d.given)
	return err == nil && os.SameFile(now, d.info)
}

// Create is like CreateWithin, for a file in the directory. Finish or discard the file before closing the directory.
func (d *Dir) Create(name string, limit fs.FileMode) (*Output, error) {
	at, old, open, err := FollowLinksIn(d.resolved, name)
	if err != nil {
		return nil, err
	}
	o, err := createAt(at, old, open, limit)
	if err == nil && filepath.Dir(at) == d.resolved {
		o.dir = d.open
	}
	return o, err
}

// Close closes the directory.
func (d *Dir) Close() {
	if d.open != nil {
		d.open.Close()
	}
}
