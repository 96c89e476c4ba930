package objectcmd

import (
	"crypto/rand"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"zeph/internal/cli/app"
	"zeph/internal/cli/localfile"
	"zeph/internal/disk/filestat"
	"zeph/pkg/client"
)

// statOfFile returns what an object records of a file.
func statOfFile(f fileRecord) filestat.Stat {
	mode := f.mode.Perm()
	if onWindows { // every writable file shows 0666, which on another system would let all users write it
		mode &^= 0o022
	}
	return filestat.Stat{Mode: mode, Modified: f.modified(), HasMode: true, IsCurrent: true}
}

// statOfObject returns what an object has recorded of its file. Unless that is current, the time is the object's own.
func statOfObject(object *client.State) filestat.Stat {
	stat := filestat.Parse(object.Xattrs, object.Sum)
	if !stat.IsCurrent {
		stat.Modified = object.Modified
	}
	return stat
}

// attrOf returns the PutOptions.SumXattrs that records a file's mode and time together with its data.
func attrOf(stat filestat.Stat) func(sum string) map[string][]byte {
	return func(sum string) map[string][]byte { return map[string][]byte{filestat.Attr: stat.Encode(sum)} }
}

// attrIfPrivate is like attrOf, but records nothing for an ordinary file, which would only make its put slower.
func attrIfPrivate(stat filestat.Stat) func(sum string) map[string][]byte {
	if !stat.IsPrivate() {
		return nil
	}
	return attrOf(stat)
}

// modeSupport finds out which file systems store permissions. Others, such as FAT, show the same made-up ones for every
// file. It is safe for concurrent use.
type modeSupport struct {
	listed map[uint64]modeBits // of the files of the sync, by device

	mu    sync.Mutex
	known map[uint64]bool // by device
}

// modeBits are the permission bits that are set in some file, and those that are clear in some file.
type modeBits struct{ set, clear fs.FileMode }

func (b modeBits) with(mode fs.FileMode) modeBits { return modeBits{b.set | mode, b.clear | ^mode} }

// note records the mode of a listed file. It must not be called concurrently with any method.
func (m *modeSupport) note(f fileRecord) {
	if m.listed == nil {
		m.listed = map[uint64]modeBits{}
	}
	m.listed[f.device] = m.listed[f.device].with(f.mode)
}

// stores reports whether the file system of a file is shown to store permissions.
func (m *modeSupport) stores(path string, f fileRecord) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	stores, ok := m.known[f.device]
	if ok {
		return stores
	}
	stores, err := probeModes(filepath.Dir(path))
	if err != nil { // in a read-only directory, two files must differ in more than FAT's read-only flag
		bits := m.listed[f.device].with(f.mode)
		stores = bits.set&bits.clear&0o555 != 0
	}
	if m.known == nil {
		m.known = map[uint64]bool{}
	}
	m.known[f.device] = stores
	return stores
}

// probeModes reports whether a temporary file in a directory keeps the permissions that it is given. Where it can, it
// uses an unnamed file, which leaves the directory unchanged.
func probeModes(dir string) (bool, error) {
	f, err := os.OpenFile(dir, os.O_WRONLY|unnamedFile, 0o600)
	if err == nil {
		defer f.Close()
	} else {
		out, err := localfile.Create(filepath.Join(dir, rand.Text()))
		if err != nil {
			return false, err
		}
		defer out.Discard()
		f = out.File
	}
	const unusual = 0o641
	if f.Chmod(unusual) != nil {
		return false, nil
	}
	info, err := f.Stat()
	return err == nil && info.Mode().Perm() == unusual, err
}

// warnOfFixedModes tells the user that files were delivered without their permissions or times.
func warnOfFixedModes(a *app.App, bar *app.Progress, path string) {
	bar.Clear()
	a.Warn("%s: its file system does not allow setting permissions or times, so only the data was written",
		client.QuoteName(path))
}

// finishFile finishes a command's only output file, and warns if its mode could not be set.
func finishFile(a *app.App, bar *app.Progress, f *localfile.Output, path string) error {
	err := f.Finish()
	if err == nil && f.HasFixedMode() {
		warnOfFixedModes(a, bar, path)
	}
	return err
}
