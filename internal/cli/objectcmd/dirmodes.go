package objectcmd

import (
	"io/fs"
	"os"
	"path"
	"sync"

	"zeph/internal/disk/filestat"
)

// dirModes finds the permissions that the directories of a tree, including its root, deny to the files below them.
// Pools have no directories, so an upload takes those bits from each file's mode instead. It is safe for concurrent
// use.
type dirModes struct {
	root  string
	known sync.Map // the result of denied, by directory
}

// deniedBy returns the bits of the group, of other users or of both, if a directory does not let them enter and list
// it. A directory that they cannot list hides its files from them, which the directory of a download would not.
func deniedBy(dir fs.FileMode) (denied fs.FileMode) {
	if dir&0o050 != 0o050 {
		denied |= 0o070
	}
	if dir&0o005 != 0o005 {
		denied |= 0o007
	}
	return denied
}

// denied returns the bits that a directory, or one above it in the tree, denies. dir is relative, with slashes.
func (d *dirModes) denied(dir string) (fs.FileMode, error) {
	if denied, ok := d.known.Load(dir); ok {
		return denied.(fs.FileMode), nil
	}
	var above fs.FileMode
	info, err := os.Lstat(localPath(d.root, dir))
	switch {
	case err != nil:
	case !info.IsDir(): // the target of a link can be reached without passing the directories above the link
		info, err = os.Stat(localPath(d.root, dir))
	case dir != ".":
		above, err = d.denied(path.Dir(dir))
	}
	if err != nil {
		return 0, err
	}
	denied := above | deniedBy(info.Mode())
	d.known.Store(dir, denied)
	return denied, nil
}

// statOf returns what an upload records of the file at rel. If one of its directories has vanished since the file was
// opened, the file counts as private.
func (d *dirModes) statOf(rel string, f fileRecord) filestat.Stat {
	denied, err := d.denied(path.Dir(rel))
	if err != nil {
		denied = 0o077
	}
	stat := statOfFile(f)
	stat.Mode &^= denied
	return stat
}

// shielded returns the bits of the existing file at rel that have no effect, because its directories deny them. A
// download keeps these, so that it changes no mode in the tree that was uploaded.
func (d *dirModes) shielded(rel string) fs.FileMode {
	denied, err := d.denied(path.Dir(rel))
	if err != nil || denied == 0 {
		return 0
	}
	info, err := os.Lstat(localPath(d.root, rel))
	if err != nil || !info.Mode().IsRegular() {
		return 0
	}
	return info.Mode() & denied
}
