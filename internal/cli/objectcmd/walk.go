package objectcmd

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/localfile"
	"zeph/pkg/client"
)

// filePair is one path below a directory, and what the directory and the pool have under it. A command holds one for each
// of perhaps millions of files, so every field counts; see TestMemoryPerFile.
type filePair struct {
	path    string         // relative, with slashes, and spelled as the directory lists it
	object  string         // the object's name
	size    uint64         // the object's size
	version client.Version // the object's version when it was listed
	file    fileRecord
	listed  bool       // the object exists
	action  syncAction // what a sync has done
}

// newPair returns a pair without a file or a listed object. Its path is usually the end of the object's name, and then
// shares that string's memory.
func newPair(rel, object string) *filePair {
	if strings.HasSuffix(object, rel) {
		rel = object[len(object)-len(rel):]
	}
	return &filePair{path: rel, object: object}
}

// listedPair returns the pair for a listed object. It copies the name, which would keep its whole page in memory.
func listedPair(rel string, info *client.Info) *filePair {
	p := newPair(rel, strings.Clone(info.Name))
	p.setListed(info)
	return p
}

func (p *filePair) setListed(info *client.Info) {
	p.listed, p.size, p.version = true, info.Size, info.Version
}

func sortPairs(pairs []*filePair) {
	slices.SortFunc(pairs, func(a, b *filePair) int { return strings.Compare(a.path, b.path) })
}

// findPair returns the pair with a path, or nil. The pairs must be sorted.
func findPair(pairs []*filePair, rel string) *filePair {
	at, found := slices.BinarySearchFunc(pairs, rel, func(p *filePair, rel string) int { return strings.Compare(p.path, rel) })
	if !found {
		return nil
	}
	return pairs[at]
}

// fileRecord is what a transfer needs of a file's fs.FileInfo, in a fifth of the memory. The zero value means that there
// is no file.
type fileRecord struct {
	size     int64
	device   uint64
	seconds  int64 // the modification time
	nanos    int32
	mode     fs.FileMode
	exists   bool
	hasLinks bool // the file has other names
}

// recordOf returns the record of a file. info is nil if there is no file.
func recordOf(info fs.FileInfo) fileRecord {
	if info == nil {
		return fileRecord{}
	}
	device, links := inodeOf(info)
	modified := info.ModTime()
	return fileRecord{
		size: info.Size(), device: device, seconds: modified.Unix(), nanos: int32(modified.Nanosecond()),
		mode: info.Mode(), exists: true, hasLinks: links > 1,
	}
}

func (f fileRecord) modified() time.Time { return time.Unix(f.seconds, int64(f.nanos)) }

func (f fileRecord) state() contentState {
	return contentState{f.mode.Type(), f.size, f.modified().UnixNano()}
}

// tree is what walk finds under a directory.
type tree struct {
	files     []*filePair
	skipped   []string // the files that are not regular
	vanished  []string // the directories that were removed before they could be read, with slashes
	emptyDirs int
}

// walk lists the regular files under a directory, sorted by path. It skips all other file types, including symbolic
// links, which could point outside the directory. Unreadable files and directories are recorded as failures, unless they
// are excluded.
func walk(root, prefix string, exclude patterns, fails *failures) (tree, error) {
	var found tree
	fail := func(rel string, err error) error {
		return fails.add(localfile.Error(client.QuoteName(localPath(root, rel)), localfile.Cause(err)))
	}
	for dirs := []string{""}; len(dirs) > 0; {
		dir := dirs[len(dirs)-1]
		dirs = dirs[:len(dirs)-1]
		isEmpty := true
		err := readEntries(localPath(root, dir), func(d fs.DirEntry) error {
			isEmpty = false
			switch rel := path.Join(dir, d.Name()); {
			case d.IsDir() && !exclude.match(rel+"/"):
				dirs = append(dirs, rel)
			case d.IsDir() || exclude.match(rel):
			case !d.Type().IsRegular():
				found.skipped = append(found.skipped, filepath.FromSlash(rel))
			default:
				info, err := d.Info()
				if errors.Is(err, fs.ErrNotExist) {
					return nil // the file was removed during the walk
				} else if err != nil {
					return fail(rel, err)
				}
				p := newPair(rel, prefix+escapeName(rel))
				p.file, found.files = recordOf(info), append(found.files, p)
			}
			return nil
		})
		if err == nil && isEmpty {
			found.emptyDirs++
		}
		if isAbsent(err) && dir != "" {
			found.vanished = append(found.vanished, dir)
			continue
		}
		if err != nil && dir != "" {
			err = fail(dir, err)
		}
		if err != nil {
			return tree{}, err
		}
	}
	sortPairs(found.files)
	slices.Sort(found.skipped)
	return found, nil
}

// readEntries calls visit for each entry of a directory, in no particular order. Unlike os.ReadDir, it does not hold
// them all in memory.
func readEntries(dir string, visit func(fs.DirEntry) error) error {
	f, err := os.Open(dir + string(filepath.Separator)) // the slash rejects a FIFO, which would block
	if err != nil {
		return err
	}
	defer f.Close()
	for {
		entries, err := f.ReadDir(1024)
		for _, d := range entries {
			if err := visit(d); err != nil {
				return err
			}
		}
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// withoutTemporary removes the temporary files of downloads from the files to upload, and warns about each.
func withoutTemporary(a *app.App, root string, files []*filePair) []*filePair {
	return slices.DeleteFunc(files, func(f *filePair) bool {
		if !localfile.IsTemporary(path.Base(f.path)) {
			return false
		}
		a.Warn("%s: skipped: an unfinished download; remove it unless that is still running", client.QuoteName(localPath(root, f.path)))
		return true
	})
}
